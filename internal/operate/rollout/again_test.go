package rollout

import (
	"context"
	"errors"
	"net/http"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/strongroom/strongroom/internal/vault"

	"github.com/strongroom/strongroom/internal/cluster/quorum"
)

func TestRunningAgainCostsNoFurtherMember(t *testing.T) {
	play(t, 5, func(t *testing.T, p *played) {
		p.next = nil
		p.expect(p.rollout(), "no new node has joined", "remove n5, replace n5")
		for range 3 {
			p.expect(p.rollout(), "the cluster has 4 of 5 members", "")
		}
		p.next = new(newNode)
		p.start()
		p.expect(p.rollout(), "", "remove n2, replace n2, remove n3, replace n3, remove n4, replace n4, step down, remove n1, replace n1")
	})
}

func TestRolloutDoesNotSucceedWhileAMemberIsMissing(t *testing.T) {
	play(t, 3, func(t *testing.T, p *played) {
		p.edit("n1", func(n *Node) { n.Root = newRoot })
		p.edit("n2", func(n *Node) { n.Root = newRoot })
		p.next = nil
		p.expect(p.rollout(), "no new node has joined", "remove n3, replace n3")
		p.expect(p.rollout(), "the cluster has 2 of 3 members", "")
		smaller := p.rollout()
		smaller.Size = 2
		p.expect(smaller, "", "")
	})
}

func TestSpareThatNeverJoinsCostsNoMember(t *testing.T) {
	play(t, 3, func(t *testing.T, p *played) {
		p.next = nil
		p.expect(p.addFirst(), "the added machine: no new node has joined", "add 4")
		p.expect(p.addFirst(), "the added machine: no new node has joined", "add 4")
		// Both come up late, and take the place of two old nodes.
		p.next = new(newNode)
		p.start()
		p.start()
		p.expect(p.addFirst(), "", "remove n3, destroy n3, remove n2, destroy n2, add 4, step down, remove n1, destroy n1")
	})
}

func TestClusterThatHasGrownSinceIsNotShrunk(t *testing.T) {
	play(t, 3, func(t *testing.T, p *played) {
		p.next = nil
		p.expect(p.rollout(), "no new node has joined", "remove n3, replace n3")
		p.next = new(newNode)
		for range 3 {
			p.start()
		}
		p.expect(p.addFirst(), "", "add 6, remove n2, destroy n2, add 6, step down, remove n1, destroy n1")
	})
}

func TestCommandThatFailedIsRunAgain(t *testing.T) {
	failing := func(p *played) *Rollout {
		r := p.rollout()
		r.Replace = func(context.Context, Member) error { return errors.New("exit status 1") }
		return r
	}
	play(t, 3, func(t *testing.T, p *played) {
		p.expect(failing(p), "cannot be replaced", "remove n3")
		p.expect(p.rollout(), "", strings.TrimPrefix(allOfThree, "remove n3, "))
	})
	// The command would destroy the successor that somebody has started at the same address.
	play(t, 3, func(t *testing.T, p *played) {
		p.expect(failing(p), "cannot be replaced", "remove n3")
		p.edit("n3", func(n *Node) { *n = newNode; n.NodeID = "successor" })
		p.expect(p.rollout(), "the node at n3 passes verification, but has not joined yet", "")
	})
}

// The machine that runs the rollout loses its power at each write in turn, so that nothing is cleaned up.
func TestRolloutCanBeCutOffAtEveryWrite(t *testing.T) {
	for _, add := range []bool{false, true} {
		for cut, finished := 1, false; !finished; cut++ {
			play(t, 3, func(t *testing.T, p *played) {
				rollout, floor := p.rollout, 2
				if add {
					rollout, floor = p.addFirst, 3
				}
				ctx, off := context.WithCancel(t.Context())
				defer off()
				writes := 0
				p.Before = func(string) error { return ctx.Err() }
				p.After = func(request string) error {
					if writes++; writes == cut {
						off()
					}
					return p.note(request)
				}
				finished = rollout().Apply(ctx) == nil && writes < cut
				p.Before, p.After = nil, p.note
				err := rollout().Apply(t.Context())
				if left := slices.ContainsFunc([]string{"n1", "n2", "n3"}, func(id string) bool { _, runs := p.agents[id]; return runs }); err != nil || left || p.started != 3 || p.fewest < floor {
					t.Errorf("add %t, cut at write %d: %v after %q", add, cut, err, p.log)
				}
			})
		}
	}
}

func TestTwoRolloutsAtOnceReplaceEachNodeOnce(t *testing.T) {
	play(t, 3, func(t *testing.T, p *played) {
		var both sync.WaitGroup
		for range 2 {
			r := p.rollout()
			r.Timeout = time.Hour
			r.Replace = func(_ context.Context, m Member) error {
				p.destroy("replace", m)
				time.Sleep(5 * time.Minute)
				p.start()
				return nil
			}
			both.Go(func() {
				if err := r.Apply(t.Context()); err != nil {
					t.Error(err)
				}
			})
		}
		both.Wait()
		if got := strings.Join(p.log, ", "); got != allOfThree || !p.hasPrinted("is running") {
			t.Errorf("%s\n%q", got, p.printed)
		}
	})
}

// Earlier releases documented a policy without the record and the lock, and did not need the engine.
func TestTokenWithoutAccessToTheKeys(t *testing.T) {
	for _, status := range []int{http.StatusForbidden, http.StatusNotFound} {
		play(t, 3, func(t *testing.T, p *played) {
			p.KeyStatus = status
			if p.expect(p.rollout(), "", allOfThree); !p.hasPrinted("warning: cannot read the lock") || !p.hasPrinted("warning: cannot read the record") {
				t.Errorf("%q", p.printed)
			}
		})
		play(t, 5, func(t *testing.T, p *played) {
			p.KeyStatus, p.next = status, nil
			p.expect(p.rollout(), "no new node has joined", "remove n5, replace n5")
			p.expect(p.rollout(), "the cluster has 4 members, an even number", "")
		})
	}
}

// recordRefused is a cluster that refuses the record once the rollout holds the lock, as if its token had just expired.
type recordRefused struct{ *played }

func (c recordRefused) Write(ctx context.Context, path string, body, out any) error {
	if strings.Contains(c.Key(quorum.LockPath), "holder") && strings.HasPrefix(path, "strongroom/") && path != quorum.LockPath {
		return &vault.ResponseError{Path: path, StatusCode: http.StatusForbidden, Errors: "permission denied"}
	}
	return c.played.Write(ctx, path, body, out)
}

func TestRefusedRecordIsNoReasonToGoWithoutTheLock(t *testing.T) {
	play(t, 3, func(t *testing.T, p *played) {
		r := p.rollout()
		r.Cluster = recordRefused{p}
		if p.expect(r, "permission denied", ""); p.hasPrinted("let no node retire") {
			t.Errorf("%q", p.printed)
		}
	})
}

func TestAddNeverAsksForFewerMachinesThanIntended(t *testing.T) {
	play(t, 3, func(t *testing.T, p *played) {
		r := p.addFirst()
		r.Size, p.next = 5, nil
		p.expect(r, "no new node has joined", "add 5")
	})
}
