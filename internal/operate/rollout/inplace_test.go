package rollout

import (
	"context"
	"errors"
	"slices"
	"testing"
	"time"

	"github.com/strongroom/strongroom/internal/agent/operator"
	"github.com/strongroom/strongroom/internal/catalogue/check"
	"github.com/strongroom/strongroom/internal/vault"
)

// playedSlots are the slots of the nodes of a played cluster.
type playedSlots struct {
	*played
	refuses, fallsBack, fails string // ids of members
	busyUntil, downUntil      time.Time
	staged                    []string
}

func (s *playedSlots) Check(_ context.Context, m Member) error {
	if time.Now().Before(s.busyUntil) {
		return operator.Errorf(operator.Busy, "wait", "another operation is changing this node")
	}
	if time.Now().Before(s.downUntil) {
		return errors.New("connection refused")
	}
	if m.ID == s.refuses {
		return errors.New("it refuses")
	}
	return nil
}

func (s *playedSlots) Stage(_ context.Context, m Member) error {
	s.Change(func() {
		if s.staged = append(s.staged, m.ID); !slices.Contains(s.log, "stage") {
			s.log = append(s.log, "stage")
		}
	})
	return nil
}

func (s *playedSlots) Upgrade(_ context.Context, m Member) error {
	s.Change(func() {
		for id, n := range s.agents {
			if n.Root != newRoot && !slices.Contains(s.staged, id) {
				s.t.Errorf("%s reboots before %s has the image", m.ID, id)
			}
		}
		s.log = append(s.log, "upgrade "+m.ID)
	})
	if m.ID == s.fallsBack {
		s.refuses = m.ID
		return errors.New("it has fallen back")
	}
	s.edit(m.Host, func(n *Node) {
		n.Root, n.AgentError = newRoot, nil
		if m.ID == s.fails {
			n.Verdict = check.Fail
		}
	})
	return nil
}

func (s *playedSlots) rollout() *Rollout {
	r := s.played.rollout()
	r.Replace, r.InPlace = nil, s
	return r
}

func TestInPlaceUpgradesTheActiveNodeLastAndRemovesNoMember(t *testing.T) {
	play(t, 5, func(_ *testing.T, p *played) {
		s := &playedSlots{played: p}
		p.expect(s.rollout(), "", "stage, upgrade n5, upgrade n2, upgrade n3, upgrade n4, upgrade n1")
		p.expect(s.rollout(), "", "")
	})
}

func TestInPlaceStopsAtTheFirstFallbackAlsoWhenItRunsAgain(t *testing.T) {
	play(t, 3, func(_ *testing.T, p *played) {
		s := &playedSlots{played: p, fallsBack: "n2"}
		p.expect(s.rollout(), "upgrade of n2: it has fallen back", "stage, upgrade n3, upgrade n2")
		p.expect(s.rollout(), "n2: it refuses", "")
		s.refuses, s.fallsBack = "", ""
		p.expect(s.rollout(), "", "stage, upgrade n2, upgrade n1")
	})
}

func TestInPlaceStopsAtANodeThatFailsAfterItsGate(t *testing.T) {
	play(t, 3, func(_ *testing.T, p *played) {
		s := &playedSlots{played: p, fails: "n3"}
		p.expect(s.rollout(), "n3 runs the new image and does not pass", "stage, upgrade n3")
		p.expect(s.rollout(), "n3 runs the new image and does not pass", "")
	})
}

func TestInPlaceWaitsForANodeThatAnEarlierRunHasRebooted(t *testing.T) {
	play(t, 5, func(_ *testing.T, p *played) {
		s := &playedSlots{played: p}
		delete(p.agents, "n5")
		p.expect(s.rollout(), "n5: no route", "")
		time.AfterFunc(30*time.Second, func() { p.edit("n5", func(n *Node) { *n = newNode }) })
		p.expect(s.rollout(), "", "stage, upgrade n2, upgrade n3, upgrade n4, upgrade n1")
	})
}

func TestInPlaceWaitsForTheOperationOfAnInterruptedRun(t *testing.T) {
	play(t, 3, func(_ *testing.T, p *played) {
		s := &playedSlots{played: p, busyUntil: time.Now().Add(30 * time.Second)}
		p.expect(s.rollout(), "", "stage, upgrade n3, upgrade n2, upgrade n1")
	})
}

func TestInPlaceWaitsForTheRebootThatEndsTheOperationOfAnInterruptedRun(t *testing.T) {
	play(t, 3, func(_ *testing.T, p *played) {
		s := &playedSlots{played: p, busyUntil: time.Now().Add(10 * time.Second), downUntil: time.Now().Add(30 * time.Second)}
		p.expect(s.rollout(), "", "stage, upgrade n3, upgrade n2, upgrade n1")
	})
}

func TestInPlaceWaitsForASealedNodeThatAutopilotStillCallsHealthy(t *testing.T) {
	play(t, 3, func(_ *testing.T, p *played) {
		p.seals = map[string]vault.SealStatus{"n3": {Sealed: true}}
		p.expect((&playedSlots{played: p}).rollout(), "n3 runs the image, and is sealed", "stage, upgrade n3")
	})
}

func TestInPlaceRefusesTheOnlyMember(t *testing.T) {
	play(t, 1, func(_ *testing.T, p *played) {
		p.expect((&playedSlots{played: p}).rollout(), "only member", "")
	})
}

func TestInPlaceWaitsForTheMachineThatAReplacingRolloutHasRemoved(t *testing.T) {
	play(t, 3, func(_ *testing.T, p *played) {
		replacing := p.rollout()
		replacing.Replace = func(context.Context, Member) error { return errors.New("no capacity") }
		p.expect(replacing, "no capacity", "remove n3")
		p.expect((&playedSlots{played: p}).rollout(), "the cluster has 2 of 3 members", "")
	})
}

func TestInPlaceReachesANodeThatAnEarlierRunHasLeftOnTrial(t *testing.T) {
	play(t, 3, func(_ *testing.T, p *played) {
		p.edit("n3", func(n *Node) { n.Root, n.AgentError = newRoot, errors.New("its server has not started") })
		s := &playedSlots{played: p, staged: []string{"n1", "n2"}}
		p.expect(s.rollout(), "", "upgrade n3, stage, upgrade n2, upgrade n1")
	})
}
