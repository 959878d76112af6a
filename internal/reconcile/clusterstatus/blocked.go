package clusterstatus

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/strongroom/strongroom/internal/agent/operator"
	"github.com/strongroom/strongroom/internal/clusterdir"
	"github.com/strongroom/strongroom/internal/clusterdir/derived"
	"github.com/strongroom/strongroom/internal/node"
)

// Blocked describes the server's connections that the nodes' firewalls have refused lately. They are no tasks, because the
// refusal may be just what people want.
type Blocked struct {
	Destinations []Destination `json:"destinations"`
	// Remedy allows all of them. Its commands include the text for the directory's files.
	Remedy []clusterdir.Task `json:"remedy"`
}

// Destination is where blocked connections were meant to go.
type Destination struct {
	Entry     string    `json:"entry"` // of egress
	Addresses []string  `json:"addresses"`
	Names     []string  `json:"names,omitempty"` // that were looked up for the addresses
	On        []string  `json:"on"`
	Last      time.Time `json:"last"`
}

func (c *collector) checkBlocked() {
	var blocked Blocked
	for _, n := range c.view.Select(clusterdir.Node.Answers) {
		for _, b := range n.Status.Blocked {
			b.Last = c.Time.Add(b.Last.Sub(n.Status.Time)) // The node's clock may be wrong.
			if b.Entry() != "" && !c.isToMember(b) {
				blocked.add(b, n.Name)
			}
		}
	}
	if len(blocked.Destinations) == 0 {
		return
	}
	slices.SortFunc(blocked.Destinations, func(a, b Destination) int { return strings.Compare(a.Entry, b.Entry) })
	blocked.Remedy = c.allow(blocked.Destinations)
	c.Blocked = &blocked
}

// isToMember finds the connections that belong in cluster_peers, and for which egress is no remedy.
func (c *collector) isToMember(b node.BlockedConnection) bool {
	return slices.ContainsFunc(c.view.Members(), func(m operator.Member) bool { return m.Host == b.To.Addr().String() })
}

func (all *Blocked) add(b node.BlockedConnection, on string) {
	i := slices.IndexFunc(all.Destinations, func(d Destination) bool { return d.Entry == b.Entry() })
	if i < 0 {
		i = len(all.Destinations)
		all.Destinations = append(all.Destinations, Destination{Entry: b.Entry()})
	}
	d := &all.Destinations[i]
	d.Addresses = union(d.Addresses, b.To.Addr().String())
	d.Names = union(d.Names, b.Names...)
	d.On = union(d.On, on)
	if b.Last.After(d.Last) {
		d.Last = b.Last
	}
}

func union(list []string, further ...string) []string {
	return slices.Compact(slices.Sorted(slices.Values(append(list, further...))))
}

func (c *collector) allow(destinations []Destination) []clusterdir.Task {
	if c.run.Dir.IsCopy() {
		return []clusterdir.Task{{Text: "That protects the original, because this is a copy for tests."}}
	}
	var entries []string
	for _, d := range destinations {
		entries = append(entries, d.Entry)
	}
	condition := "If the server should connect there, "
	if len(entries) > 1 {
		condition = "Leave out what the server should not connect to, and "
	}
	var steps []clusterdir.Task
	for _, stated := range derived.FactsOf(c.run).Egress {
		if edit, text := stated.Allow(entries); edit != "" {
			steps = append(steps, clusterdir.Task{Text: condition + edit + ":", Commands: []string{text}})
		}
	}
	apply := "Then an admin must apply the directory."
	if len(steps) == 0 {
		apply = "The directory allows this already, so an admin must apply it."
	}
	return append(steps, clusterdir.Task{Text: apply, Commands: []string{c.up()}})
}

// BlockedConnections returns a sentence for each destination, and then the remedy. The texts contain what nodes have sent.
func (r *Report) BlockedConnections() []clusterdir.Task {
	if r.Blocked == nil {
		return nil
	}
	var items []clusterdir.Task
	for _, d := range r.Blocked.Destinations {
		items = append(items, clusterdir.Task{Text: fmt.Sprintf("The firewall of %s has blocked the server's connection to %s, last %s.",
			strings.Join(d.On, ", "), d.describe(), r.age(d.Last))})
	}
	return append(items, r.Blocked.Remedy...)
}

// describe adds the addresses to a name, or the possible names to an address.
func (d Destination) describe() string {
	isShown := func(host string) bool { return host == node.Host("//"+d.Entry) }
	others := slices.DeleteFunc(slices.Concat(d.Addresses, d.Names), isShown)
	if len(others) == 0 {
		return d.Entry
	}
	return d.Entry + " (" + strings.Join(others, ", ") + ")"
}
