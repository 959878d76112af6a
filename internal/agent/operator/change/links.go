package change

import (
	"cmp"
	"context"
	"crypto/x509"
	"net"
	"net/url"
	"strconv"
	"sync"

	"github.com/strongroom/strongroom/internal/agent/operator/link"
	"github.com/strongroom/strongroom/internal/agent/operator/messages"
	"github.com/strongroom/strongroom/internal/agent/operator/worker"
	"github.com/strongroom/strongroom/internal/base/certificates"
	"github.com/strongroom/strongroom/internal/cluster"
	"github.com/strongroom/strongroom/internal/cluster/raftdata"
	"github.com/strongroom/strongroom/internal/node"
)

// target is a server that this node opens new connections to.
type target struct {
	name       string
	api        link.Endpoint
	memberPort int    // see [node.Access]
	cluster    string // HOST:PORT
}

// memberTarget returns another member as this node finds it: at the host of its Raft address, with this node's API port.
func memberTarget(own node.Identity, p raftdata.Peer) target {
	host, _, _ := net.SplitHostPort(p.Address)
	_, port := hostAndPort(own.APIAddr)
	api := link.Endpoint{
		Address: net.JoinHostPort(host, port),
		CAs:     certificates.Pool([]byte(own.CA)),
		Names:   []string{cmp.Or(own.Join.ServerName, host)},
	}
	return target{name: "the member at " + host, api: api, memberPort: own.Access.MemberPort, cluster: p.Address}
}

// ownTarget returns this node at the addresses that it gives to the others when it becomes active.
func ownTarget(own node.Identity, cas *x509.CertPool) target {
	host, port := hostAndPort(own.APIAddr)
	api := link.Endpoint{Address: net.JoinHostPort(host, port), CAs: cas, Names: []string{host}}
	return target{name: "the node itself", api: api, memberPort: own.Access.MemberPort, cluster: cluster.RaftAddress(own.ClusterAddr)}
}

func hostAndPort(address string) (host, port string) {
	u, err := url.Parse(address)
	if err != nil {
		return "", "" // The connection fails, and says so.
	}
	return u.Hostname(), cmp.Or(u.Port(), "443")
}

// links connects to the API and the cluster port of all targets at once. The cluster port has certificates of the
// server's own, which only an unsealed server can check, and which no reload changes.
func (n *Node) links(ctx context.Context, targets ...target) []link.Link {
	links := make([]link.Link, 2*len(targets))
	var running sync.WaitGroup
	for i, t := range targets {
		api, raft := &links[2*i], &links[2*i+1]
		running.Go(func() {
			*api = n.connectToAPI(ctx, t)
			api.Name = "the API of " + t.name
		})
		running.Go(func() {
			*raft = n.connect(ctx, link.Endpoint{Address: t.cluster})
			raft.Name, raft.ClusterPort = "the cluster port of "+t.name, true
		})
	}
	running.Wait()
	return links
}

// connectToAPI uses the members' listener if the API ends the connection before the handshake, as one for proxies does.
func (n *Node) connectToAPI(ctx context.Context, t target) link.Link {
	direct := n.connect(ctx, t.api)
	turnedAway := direct.Stage == link.Connected && direct.Certificate == nil
	if !turnedAway || t.memberPort == 0 {
		return direct
	}
	host, _, _ := net.SplitHostPort(t.api.Address)
	t.api.Address = net.JoinHostPort(host, strconv.Itoa(t.memberPort))
	if other := n.connect(ctx, t.api); other.Stage >= direct.Stage {
		return other
	}
	return direct
}

func (n *Node) connect(ctx context.Context, e link.Endpoint) link.Link {
	if n.Connect != nil {
		return n.Connect(ctx, e)
	}
	return link.Connect(ctx, e)
}

// connectToMember is the operation connect. The list is empty if this node does not know the member.
func (n *Node) connectToMember(ctx context.Context, _ *worker.Call, p messages.ConnectParameters) ([]link.Link, error) {
	j, err := n.Joiner()
	if err != nil {
		return nil, refused(err)
	}
	data, err := n.inspect(ctx)
	if err != nil {
		return nil, refused(err)
	}
	var targets []target
	for _, member := range data.Members {
		if member.ID == p.Member {
			targets = append(targets, memberTarget(j.Identity, member))
		}
	}
	return n.links(ctx, targets...), nil
}
