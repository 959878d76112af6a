package configure

import (
	"reflect"
	"slices"

	"github.com/strongroom/strongroom/internal/catalogue/settings"
	"github.com/strongroom/strongroom/internal/node"
	"github.com/strongroom/strongroom/internal/node/source"
)

// grantsNothing reports whether the file differs from the source's only in ways that give nobody access: in comments,
// in the timeouts of Raft, in [harmlessSettings], and by further revocations.
func (o Options) grantsNothing(k kept, found source.Document) bool {
	base, invalid := o.parse(found)
	if invalid != nil {
		return false
	}
	other, invalid := o.parse(source.Document{Source: found.Source, Content: k.Content})
	if invalid != nil || base.Operator == nil || other.Operator == nil {
		return false
	}
	isLifted := func(serial string) bool { return !slices.Contains(other.Operator.Revoked, serial) }
	if slices.ContainsFunc(base.Operator.Revoked, isLifted) {
		return false
	}
	base.Server, other.Server = essenceOf(base.Server), essenceOf(other.Server)
	other.Raft.PerformanceMultiplier = base.Raft.PerformanceMultiplier
	other.Operator.Revoked = base.Operator.Revoked
	return reflect.DeepEqual(base, other)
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
