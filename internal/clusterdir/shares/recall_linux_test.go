package shares

import (
	"slices"
	"testing"

	"github.com/strongroom/strongroom/internal/cluster/raftdata"
	"github.com/strongroom/strongroom/internal/testkit/must"
)

func TestFormerHoldersAreRecalledOnlyIfTheDataNeedsThem(t *testing.T) {
	s := newProvenSite(t)
	first := s.required
	replace := func(leaver, successor string) {
		s.remove("keys/holders/" + leaver + ".pub")
		s.newKey(successor)
		s.grant()
		s.makeShares(successor)
		s.fetch("alice", successor)
		s.up()
	}
	recalled := func(data raftdata.Keys) (names []string) {
		for _, p := range must.Get(s.state().neededFormerHolders(s.state().setFor(data))) {
			if p.Key == s.keys[p.Name].Recipient().String() {
				names = append(names, p.Name)
			}
		}
		return names
	}

	replace("carol", "dave")
	if got := recalled(first); got != nil {
		t.Errorf("alice and bob are enough, but %v are recalled", got)
	}
	replace("bob", "erin")
	if got := recalled(first); !slices.Equal(got, []string{"bob", "carol"}) {
		t.Errorf("%v are recalled, want bob and carol", got)
	}
	if got := recalled(s.required); got != nil {
		t.Errorf("%v are recalled for the present data", got)
	}
}
