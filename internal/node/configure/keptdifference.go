package configure

import (
	"net/netip"
	"reflect"
	"slices"

	"github.com/strongroom/strongroom/internal/catalogue/settings"
	"github.com/strongroom/strongroom/internal/node"
	"github.com/strongroom/strongroom/internal/node/source"
)

// grantsNothing reports whether the file differs from the source's only in ways that give nobody access: by further
// revocations, and as [grantsNoMore] allows.
func (e examiner) grantsNothing(k kept) bool {
	base, other, valid := e.parseBoth(k)
	if !valid || base.Operator == nil || other.Operator == nil {
		return false
	}
	isLifted := func(serial string) bool { return !slices.Contains(other.Operator.Revoked, serial) }
	return !slices.ContainsFunc(base.Operator.Revoked, isLifted) && grantsNoMore(other, base)
}

func (e examiner) parseBoth(k kept) (ofSource, ofKept *node.Config, valid bool) {
	ofSource, sourceErr := parse(e.image, e.found)
	ofKept, keptErr := parse(e.image, source.Document{Source: e.found.Source, Content: k.Content})
	return ofSource, ofKept, sourceErr == nil && keptErr == nil
}

// grantsNoMore reports whether c differs from limit only by admitting fewer addresses, in the timeouts of Raft, in
// [harmlessSettings], and in revocations. Both need an operator block, and are unusable afterwards.
func grantsNoMore(c, limit *node.Config) bool {
	if c.Firewall.PublicAPI && !limit.Firewall.PublicAPI {
		return false
	}
	allowed := inboundLists(limit)
	for i, list := range inboundLists(c) {
		if !covers(*allowed[i], *list) {
			return false
		}
		*list = *allowed[i]
	}
	c.Firewall.PublicAPI = limit.Firewall.PublicAPI
	c.Raft.PerformanceMultiplier = limit.Raft.PerformanceMultiplier
	c.Operator.Revoked = limit.Operator.Revoked
	c.Server = essenceOf(c.Server)
	limit.Server = essenceOf(limit.Server)
	return reflect.DeepEqual(c, limit)
}

// inboundLists leaves out egress and the receivers of logs: a planted file could silence a serving node by them.
func inboundLists(c *node.Config) []*node.Networks {
	f := &c.Firewall
	return []*node.Networks{&f.APIClients, &f.LoadBalancers, &f.ClusterPeers, &f.Monitoring, &f.ACMEServers, &c.Operator.Clients}
}

// covers reports whether each inner network lies within an outer one.
func covers(outer, inner node.Networks) bool {
	candidates := outer.Prefixes()
	for _, network := range inner.Prefixes() {
		contains := func(p netip.Prefix) bool { return p.Bits() <= network.Bits() && p.Contains(network.Addr()) }
		if !slices.ContainsFunc(candidates, contains) {
			return false
		}
	}
	return true
}

// harmlessSettings are the settings of the server block that decide neither who may do what, nor where data goes.
var harmlessSettings = []string{"ui", "log_level", "log_format", "cache_size", "disable_cache"}

// essenceOf strips a server block of its harmless settings and its line numbers. It returns nil if nothing remains.
func essenceOf(s *node.Server) *node.Server {
	top := s.Top()
	if top == nil {
		return nil
	}
	isHarmless := func(v *settings.Value) bool { return slices.Contains(harmlessSettings, v.Name) }
	top.Values = append([]*settings.Value{}, slices.DeleteFunc(top.Values, isHarmless)...)
	if len(top.Values) == 0 && len(top.Blocks) == 0 {
		return nil
	}
	forgetLines(top)
	return &node.Server{Settings: top}
}

func forgetLines(b *settings.Block) {
	b.Line = 0
	for _, v := range b.Values {
		v.Line = 0
	}
	for _, inner := range b.Blocks {
		forgetLines(inner)
	}
}
