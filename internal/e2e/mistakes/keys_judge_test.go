package mistakes

import (
	"fmt"
	"slices"

	"filippo.io/age"

	"github.com/strongroom/strongroom/internal/cluster"
	"github.com/strongroom/strongroom/internal/cluster/keyshares"
	"github.com/strongroom/strongroom/internal/testkit/must"
)

// open decrypts an envelope with its owner's key.
func (s *keyScene) open(e keyshares.Envelope) string {
	secret, known := s.opened.Load(e.ID())
	if !known {
		owner := s.people[slices.IndexFunc(s.people, func(p person) bool { return p.name == e.Owner() })]
		secret = string(must.Get(e.Decrypt([]age.Identity{owner.key})))
		s.opened.Store(e.ID(), secret)
	}
	return secret.(string)
}

func (s *keyScene) secretsIn(f keyshares.Folder) (all []string) {
	for _, e := range must.Get(f.List()) {
		all = append(all, s.open(e))
	}
	return all
}

// saved returns the secrets on their owners' computers.
func (s *keyScene) saved() (all []string) {
	for _, p := range s.people {
		all = append(all, s.secretsIn(p.folder)...)
	}
	return all
}

// kept returns the secrets on the members' disks.
func (s *keyScene) kept() (all []string) {
	for _, i := range s.members() {
		all = append(all, s.secretsIn(keyshares.Kept(s.model.machines[i].root))...)
	}
	return all
}

func (s *keyScene) ceremony(id string) (c ceremony) {
	s.model.change(func() { c = *s.keys.ceremonies[id] })
	return c
}

// current returns the running ceremony, whose id is empty if there is none.
func (s *keyScene) current() (c ceremony) {
	s.model.change(func() {
		for _, i := range s.members() {
			if running := s.model.machines[i].conducts(s.purpose); running != nil {
				c = *running
			}
		}
	})
	return c
}

func (s *keyScene) requireSeen(isTrue bool, format string, args ...any) {
	if !isTrue {
		s.t.Errorf("untrue success: it is not true that %s", fmt.Sprintf(format, args...))
	}
}

// judgeShares requires all shares that have ever been valid, because a member or a backup may need them. Enough shares of
// a rekey must also survive the loss of the node that has made them.
func (s *keyScene) judgeShares() {
	saved := s.saved()
	reachable := append(s.kept(), saved...)
	s.model.change(func() {
		for _, set := range s.keys.sets {
			wasValid := set.rekey == "" || s.keys.ceremonies[set.rekey].finished
			if set.cluster != "ours" || !wasValid {
				continue
			}
			if n := set.countIn(reachable); n < len(set.shares) {
				s.model.lapse("lost share: only %d of the %d shares of %s can be reached", n, len(set.shares), set.digest())
			}
			if n := set.countIn(saved); set.rekey != "" && n < set.threshold {
				s.model.lapse("unproven: the shares of %s are valid, and the holders have only %d", set.digest(), n)
			}
		}
	})
	for _, lapse := range s.Lapses() {
		s.t.Error(lapse)
	}
	if s.t.Failed() {
		s.t.FailNow()
	}
}

func (s *shareSet) countIn(secrets []string) (n int) {
	for _, share := range s.shares {
		if slices.Contains(secrets, share) {
			n++
		}
	}
	return n
}

// requireRefusal has a person try to use a share, of which nothing must reach a node.
func (s *keyScene) requireRefusal(p person, why string) {
	received := func() int { return look(s.model, 0, func(*machine) int { return s.keys.received }) }
	before := received()
	anySealed := len(s.inCondition(cluster.AwaitsKeys)) > 0
	if p.does(s.t.Context(), "unseal with "+why, person.unseal) == nil && anySealed {
		s.t.Errorf("untrue success: unseal with %s", why)
	}
	usesNewShare := p.given != nil && s.current().made != nil // A proof ignores --share.
	if !usesNewShare && p.does(s.t.Context(), "approve with "+why, person.approve) == nil {
		s.t.Errorf("untrue success: approve with %s", why)
	}
	if received() != before {
		s.t.Errorf("not refused: a node has got something in spite of %s", why)
	}
}
