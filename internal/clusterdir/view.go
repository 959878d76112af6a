package clusterdir

import (
	"cmp"
	"context"
	"net"
	"net/url"
	"slices"
	"strings"
	"time"

	"github.com/strongroom/strongroom/internal/agent/operator"
	"github.com/strongroom/strongroom/internal/cluster/leftout"
	"github.com/strongroom/strongroom/internal/operate/nodeclient"
)

// View is the cluster at one moment.
type View struct {
	// Time is when the observation began.
	Time     time.Time
	Location Location
	// Session is nil if the location has no nodes.
	Session *nodeclient.Session
	// Nodes are those of the location, and the members that they name.
	Nodes []Node
	// Recoveries merges the records of the nodes, of this computer and of the directory.
	Recoveries leftout.Record
	// Relocations are the machines whose change of address has not finished.
	Relocations []Relocation
}

// Node is a machine that is a member, or is to become one.
type Node struct {
	*nodeclient.Node
	Name string // of its machine, or else its host
	// Destination is its machine's address in the inventory, during a [Relocation]. It is empty otherwise.
	Destination string
	// Status is nil if Err says why the node could not be asked.
	Status *operator.NodeStatus
	Err    error
}

// Connect opens this person's session, which then also knows the directory's record of recoveries, and the addresses
// that machines may still have.
func (r *Run) Connect(location Location) (*nodeclient.Session, error) {
	session, err := r.Access.Connect(r.Provider.Cluster(), location.including(r.placements(location)))
	if err != nil {
		return nil, err
	}
	record, _ := r.Dir.Record() // up and status report a damaged file. The nodes have their own records.
	session.LearnRecoveries(record.Recoveries)
	session.UseNames(r.Names, location.Names)
	return session, nil
}

// askNodes sends one status request to each node.
func (r *Run) askNodes(ctx context.Context) (View, error) {
	location, err := r.Provider.Locate(ctx, r)
	if err != nil {
		return View{}, err
	}
	v := View{Location: location}
	machines := r.placements(location)
	if len(location.Nodes) == 0 {
		v.relocate(machines, r.Options.Replace)
		return v, nil
	}
	v.Session, err = r.Connect(location)
	if err != nil {
		return View{}, err
	}
	defer v.Session.Close()
	for address, ticket := range location.Tickets {
		nodes, err := v.Session.Nodes(address)
		if err != nil {
			return View{}, err
		}
		nodes[0].ExpectTicket(ticket)
	}
	outcomes, err := v.Session.Members(ctx)
	if err != nil {
		return View{}, err
	}
	v.Recoveries = v.Session.Recoveries()
	for _, o := range outcomes {
		n := Node{Node: o.Node, Err: o.Err}
		n.Name = cmp.Or(location.Names[n.Address], location.Names[n.Host()], n.Host())
		if o.Err == nil {
			n.Status = &o.Result
		}
		v.Nodes = append(v.Nodes, n)
	}
	v.relocate(machines, r.Options.Replace)
	return v, ctx.Err()
}

// Host returns the node's address without its port.
func (n Node) Host() string {
	host, _, _ := net.SplitHostPort(n.Address)
	return host
}

// InventoryAddress returns the address of the node's machine block.
func (n Node) InventoryAddress() string { return cmp.Or(n.Destination, n.Host()) }

// Answers reports whether the node has sent its status.
func (n Node) Answers() bool { return n.Status != nil }

// Serves reports whether the node's server is unsealed and knows an active node.
func (n Node) Serves() bool { return n.IsActive() || n.Is(operator.ServerStandby) }

// IsActive reports whether the node's server leads the cluster.
func (n Node) IsActive() bool { return n.Is(operator.ServerActive) }

// Is reports whether the node's server is in a state, such as [operator.ServerActive].
func (n Node) Is(state string) bool { return n.Answers() && n.Status.Server.State == state }

// AwaitsHolders reports whether the node's server waits for key shares.
func (n Node) AwaitsHolders() bool { return n.Answers() && n.Status.Server.Unseal != nil }

// NeedsEnrolment reports whether the node's image could unseal its server, and lacks the shares for that.
func (n Node) NeedsEnrolment() bool {
	return n.Answers() && n.Status.SelfUnseal != nil && n.Status.SelfUnseal.NeedsEnrolment()
}

// RootHash identifies the image that the node runs. It is empty if that is unknown.
func (n Node) RootHash() string {
	if !n.Answers() {
		return ""
	}
	if slots := n.Status.Slots; slots != nil && slots.Running != "" {
		return slots.Running
	}
	return n.Status.Image.RootHash
}

// Serves reports whether any node serves.
func (v View) Serves() bool { return slices.ContainsFunc(v.Nodes, Node.Serves) }

// IsEstablished reports whether the cluster serves, and has finished its bootstrap.
func (v View) IsEstablished() bool {
	return v.Serves() && !slices.ContainsFunc(v.Nodes, Node.Bootstraps)
}

// Select returns the nodes that match.
func (v View) Select(matches func(Node) bool) []Node {
	return slices.DeleteFunc(slices.Clone(v.Nodes), func(n Node) bool { return !matches(n) })
}

// NodeAt returns a node that does not answer if the view has none at the host.
func (v View) NodeAt(host string) Node {
	for _, n := range v.Nodes {
		if n.Host() == host {
			return n
		}
	}
	return Node{}
}

// Members returns the members as a leader has just confirmed them, or nil.
func (v View) Members() []operator.Member {
	for _, n := range v.Select(Node.Answers) {
		if members := n.Status.Members; members != nil && members.Current {
			return members.List
		}
	}
	return nil
}

// isAmong reports whether a list of members contains the node, which must answer.
func (n Node) isAmong(members []operator.Member) bool {
	return slices.ContainsFunc(members, func(m operator.Member) bool { return m.NodeID == n.Status.NodeID })
}

// Names returns the names of nodes.
func Names(nodes []Node) []string {
	var names []string
	for _, n := range nodes {
		names = append(names, n.Name)
	}
	return names
}

// List names nodes for a sentence.
func List(nodes []Node) string { return strings.Join(Names(nodes), ", ") }

// Clients returns the clients of nodes.
func Clients(nodes []Node) []*nodeclient.Node {
	var clients []*nodeclient.Node
	for _, n := range nodes {
		clients = append(clients, n.Node)
	}
	return clients
}

// Statuses returns the answers of nodes, for an operation that would otherwise ask them again.
func Statuses(nodes []Node) []nodeclient.Outcome[operator.NodeStatus] {
	var statuses []nodeclient.Outcome[operator.NodeStatus]
	for _, n := range nodes {
		o := nodeclient.Outcome[operator.NodeStatus]{Node: n.Node, Err: n.Err}
		if n.Answers() {
			o.Result = *n.Status
		}
		statuses = append(statuses, o)
	}
	return statuses
}

// Address returns the URL under which clients reach the cluster.
func (v View) Address(c Cluster) string {
	port := "8200"
	for _, n := range v.Select(Node.Answers) {
		if own, err := url.Parse(n.Status.APIAddr); err == nil && own.Host != "" {
			port = cmp.Or(own.Port(), "443")
		}
	}
	return cmp.Or(v.Location.Entrance("", port), "https://"+net.JoinHostPort(c.Hostname, port))
}

// ClientURL returns [Cluster.ClientURL], or its entrance in a lab.
func (v View) ClientURL(c Cluster) string {
	own, err := url.Parse(c.ClientURL)
	if err != nil || c.ClientURL == "" {
		return c.ClientURL
	}
	return cmp.Or(v.Location.Entrance("", cmp.Or(own.Port(), "443")), c.ClientURL)
}
