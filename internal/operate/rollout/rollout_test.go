package rollout

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/strongroom/strongroom/internal/base/wait"
	"github.com/strongroom/strongroom/internal/catalogue/check"
	"github.com/strongroom/strongroom/internal/catalogue/control"
	"github.com/strongroom/strongroom/internal/cluster/quorum"
	"github.com/strongroom/strongroom/internal/cluster/quorum/quorumtest"
)

const allOfThree = "remove n3, replace n3, remove n2, replace n2, step down, remove n1, replace n1"

var longAgo = time.Date(1999, 12, 31, 23, 59, 30, 0, time.UTC) // half a minute before synctest's clock begins

// The oldest image goes first, and the active node last, after it has stepped down. A second run has nothing to do.
func TestRun(t *testing.T) {
	play(t, 3, func(t *testing.T, p *played) {
		p.expect(p.rollout(), "", allOfThree)
		if record := p.Key(RecordPath); p.fewest != 2 || record != "{}" {
			t.Errorf("the cluster had %d members at some moment, and the record is %s", p.fewest, record)
		}
		p.expect(p.rollout(), "", "")
		if !p.hasPrinted("node.hcl was not compared") {
			t.Errorf("%q", p.printed)
		}
	})
}

func TestRunSurvivesLostResponses(t *testing.T) {
	play(t, 3, func(t *testing.T, p *played) {
		writes := 0
		p.After = func(request string) error {
			_ = p.note(request)
			if writes++; writes%7 == 1 || strings.HasPrefix(request, "sys/") {
				return errors.New("the response was lost")
			}
			return nil
		}
		p.expect(p.rollout(), "", allOfThree)
	})
}

func TestAddLetsEachNewNodeJoinFirst(t *testing.T) {
	for size, want := range map[int]string{
		1: "add 2, step down, remove n1, destroy n1",
		3: "add 4, remove n3, destroy n3, add 4, remove n2, destroy n2, add 4, step down, remove n1, destroy n1",
	} {
		play(t, size, func(t *testing.T, p *played) {
			p.expect(p.addFirst(), "", want)
			if p.fewest != size || len(p.Servers) != size {
				t.Errorf("of %d members, %d were left at some moment, and %d at the end", size, p.fewest, len(p.Servers))
			}
		})
	}
}

// A dead member goes first, although its agent says nothing and the cluster tolerates no further failure. It needs no spare.
func TestDeadMemberFirst(t *testing.T) {
	for _, add := range []bool{false, true} {
		play(t, 3, func(t *testing.T, p *played) {
			p.Server("n2").Dies = longAgo
			delete(p.agents, "n2")
			p.edit("n3", func(n *Node) { n.Verdict = check.Fail })
			if add {
				p.expect(p.addFirst(), "", "remove n2, destroy n2, add 3, add 4, remove n3, destroy n3, add 4, step down, remove n1, destroy n1")
			} else {
				p.expect(p.rollout(), "", "remove n2, replace n2, remove n3, replace n3, step down, remove n1, replace n1")
			}
		})
	}
}

func TestNodeConfigReplacesOnlyOutdatedNodes(t *testing.T) {
	play(t, 3, func(t *testing.T, p *played) {
		for id, config := range map[string]string{"n1": "new", "n2": "old", "n3": ""} {
			p.edit(id, func(n *Node) { n.Root, n.Config = newRoot, config })
		}
		r := p.rollout()
		r.Target.Configs, p.next.Config = []string{"other", "new"}, "old"
		p.expect(r, "new1 has joined with another node.hcl", "remove n3, replace n3")
		p.next.Config = "new"
		p.expect(r, "", "remove n2, replace n2, remove new1, replace new1")
	})
}

func TestAllContinuesWhereItHasStopped(t *testing.T) {
	play(t, 3, func(t *testing.T, p *played) {
		for id := range p.agents {
			p.edit(id, func(n *Node) { n.Root = newRoot })
		}
		r := p.rollout()
		r.All, p.next = true, nil
		p.expect(r, "no new node has joined", "remove n3, replace n3")
		p.next = new(newNode)
		p.start()
		p.expect(r, "", "remove n2, replace n2, step down, remove n1, replace n1")
	})
}

func TestChangesNothing(t *testing.T) {
	isNew := func(n *Node) { n.Root = newRoot }
	for name, c := range map[string]struct {
		size  int
		spoil func(*played, *Rollout)
		want  string
	}{
		"a new node is down":       {5, func(p *played, _ *Rollout) { p.Server("n2").Dies = longAgo; p.edit("n2", isNew) }, "n2 is not healthy"},
		"a new node has just died": {5, func(p *played, _ *Rollout) { p.Server("n2").Dies = time.Now().Add(-1); p.edit("n2", isNew) }, "n2 is not healthy"},
		"a new node does not vote": {5, func(p *played, _ *Rollout) { p.Server("n2").NonVoter = true; p.edit("n2", isNew) }, "n2 is not a voter"},
		"no voter to spare":        {2, func(*played, *Rollout) {}, "the cluster cannot lose n2: its failure tolerance is 0"},
		"one node":                 {1, func(*played, *Rollout) {}, "n1 is the only member"},
		"a member is missing":      {2, func(_ *played, r *Rollout) { r.Size = 3 }, "the cluster has 2 of 3 members"},
		"an agent says nothing":    {3, func(p *played, _ *Rollout) { delete(p.agents, "n3") }, "n3: no route"},
		"the new image fails": {3, func(p *played, _ *Rollout) {
			p.edit("n3", func(n *Node) { n.Root, n.Verdict, n.Failed = newRoot, check.Fail, []string{"memory-swap-off"} })
		}, "n3 runs the new image and does not pass verification: memory-swap-off"},
		"an older server": {3, func(p *played, r *Rollout) { p.Server("n1").Version, r.Target.Release = "1.21.1", "v1.20.4" },
			"could not join: its server is release 1.20.4, which is older than 1.21.1 of the active node n1"},
		"the other server": {3, func(p *played, r *Rollout) {
			p.edit("n1", func(n *Node) { n.Profile.Server = "vault" })
			r.Target.Server = "openbao"
		}, "its server is openbao, and the cluster runs vault"},
		"another port": {3, func(p *played, r *Rollout) {
			p.edit("n1", func(n *Node) { n.Profile = control.Profile{Parameters: map[string]string{"cluster_port": "8201"}} })
			r.Target.Parameters = map[string]string{"cluster_port": "9201"}
		}, "its cluster_port is 9201, and the cluster uses 8201"},
		"an expired waiver": {3, func(_ *played, r *Rollout) { r.Target.Waivers = map[string]time.Time{"x": longAgo} }, "its waiver of x expired on 1999-12-31"},
	} {
		t.Run(name, func(t *testing.T) {
			play(t, c.size, func(t *testing.T, p *played) {
				r := p.rollout()
				c.spoil(p, r)
				p.expect(r, c.want, "")
				if record := p.Key(RecordPath); record != "{}" {
					t.Errorf("it has left the record %s", record)
				}
			})
		})
	}
}

func TestOlderPatchReleaseAndNewerStandbyAreAdmitted(t *testing.T) {
	c := Cluster{Members: []Member{{ID: "n1", Active: true, Release: "1.21.4"}, {ID: "n2", Release: "2.0.1"}}}
	if err := (Target{Release: "1.21.1"}).Admits(c); err != nil {
		t.Error(err)
	}
}

func TestOpenBaoThatCannotForwardToTheActiveNodeIsRefused(t *testing.T) {
	for _, c := range []struct {
		server, from, to string
		isRefused        bool
	}{
		{"openbao", "2.5.5", "2.6.0", true},
		{"openbao", "2.4.4", "2.6.2", true},
		{"openbao", "2.5.5", "2.6.3", false},
		{"openbao", "2.5.5", "2.7.0", false},
		{"openbao", "2.6.0", "2.6.2", false},
		{"openbao", "2.4.4", "2.5.5", false},
		{"vault", "2.5.5", "2.6.2", false},
	} {
		members := []Member{{ID: "n1", Active: true, Release: c.from}}
		if err := (Target{Server: c.server, Release: c.to}).Admits(Cluster{Members: members}); (err != nil) != c.isRefused {
			t.Errorf("%+v: %v", c, err)
		}
	}
}

// The first node that does not come up as it should is the last that is replaced.
func TestStops(t *testing.T) {
	joins := func(n Node) func(*played) error {
		return func(p *played) error { p.next = &n; p.start(); return nil }
	}
	atOldAddress := func(n Node) func(*played) error {
		return func(p *played) error { p.edit("n3", func(old *Node) { *old = n }); return nil }
	}
	for name, c := range map[string]struct {
		replace func(*played) error
		want    string
	}{
		"the command fails":   {func(*played) error { return errors.New("exit status 1") }, "n3 was removed from the cluster, but cannot be replaced: exit status 1"},
		"nobody comes":        {func(*played) error { return nil }, "replacement of n3: no new node has joined (timed out after 1m0s)"},
		"the old image":       {joins(Node{Root: oldRoot, Verdict: check.Pass}), "new1 has joined with the wrong image"},
		"it fails":            {joins(Node{Root: newRoot, Verdict: check.Fail, Failed: []string{"x"}}), "new1 runs the new image and does not pass verification: x"},
		"its agent is silent": {joins(Node{AgentError: errors.New("no route")}), "new1: no route"},
		"it never votes": {func(p *played) error { p.start(); p.Change(func() { p.Server("new1").NonVoter = true }); return nil },
			"new1 has joined, but is not a healthy voter yet"},
		"its gate stays closed": {atOldAddress(Node{Root: newRoot, Verdict: check.Fail, Failed: []string{"y"}}),
			"the node at n3 runs the new image and does not pass verification: y"},
		"it passes and does not join": {atOldAddress(newNode), "the node at n3 passes verification, but has not joined yet"},
	} {
		t.Run(name, func(t *testing.T) {
			play(t, 3, func(t *testing.T, p *played) {
				r := p.rollout()
				r.Replace = func(context.Context, Member) error { return c.replace(p) }
				p.expect(r, c.want, "remove n3")
			})
		})
	}
}

func TestActiveNodeThatComesBackIsNotAskedForEver(t *testing.T) {
	play(t, 3, func(t *testing.T, p *played) {
		p.edit("n2", func(n *Node) { n.Root = newRoot })
		p.edit("n3", func(n *Node) { n.Root = newRoot })
		p.After = func(request string) error { p.Active = "n1"; return p.note(request) }
		r := p.rollout()
		r.Timeout = time.Hour
		p.expect(r, "no other node has stayed active after 3 step-downs", "step down, step down, step down")
	})
}

func TestRolloutWaitsForANodeThatHoldsTheLock(t *testing.T) {
	play(t, 5, func(t *testing.T, p *played) {
		lock := quorum.Key[map[string]string]{API: p, Path: quorum.LockPath}
		if err := lock.Write(t.Context(), map[string]string{"holder": "n2"}); err != nil {
			t.Fatal(err)
		}
		r := p.rollout()
		r.Timeout = quorum.DefaultExpiry - time.Second
		p.expect(r, "n2 is leaving", "")

		// Nodes of earlier releases respect the lock only if its holder is a member.
		r.Timeout, p.next = time.Minute, nil
		p.expect(r, "no new node", "remove n5, replace n5")
		if held := p.Key(quorum.LockPath); !strings.HasPrefix(held, `{"holder":"n5","by":"rollout `) {
			t.Errorf("the lock is %s", held)
		}
	})
}

func TestCompareVersions(t *testing.T) {
	versions := []string{"2.0.0", "1.10.0", "nightly", "1.9.0", "1.10.0-rc1", ""}
	slices.SortFunc(versions, compareVersions)
	if got, want := fmt.Sprintf("%q", versions), `["" "nightly" "1.9.0" "1.10.0-rc1" "1.10.0" "2.0.0"]`; got != want {
		t.Errorf("%s; want %s", got, want)
	}
}

// inCloud is a cluster whose new machines have new addresses. Packets to the old ones are dropped.
type inCloud struct{ *played }

func (c inCloud) Node(ctx context.Context, host string) Node {
	n := c.played.Node(ctx, host)
	if n.AgentError != nil {
		_ = wait.Sleep(ctx, time.Minute)
	}
	return n
}

// On the simulated clock, a rollout takes no longer than its boots and its roll calls.
func TestRunHasNoPauses(t *testing.T) {
	play(t, 3, func(t *testing.T, p *played) {
		const boot, rollCall = 25 * time.Second, 10 * time.Second
		r := p.rollout()
		r.Cluster = inCloud{p}
		r.Replace = func(_ context.Context, m Member) error {
			p.destroy("replace", m)
			time.AfterFunc(boot, func() {
				p.Change(func() { p.Servers = append(p.Servers, quorumtest.Server{ID: m.ID + "b"}); p.agents[m.ID+"b"] = newNode })
			})
			return nil
		}
		started := time.Now()
		if p.expect(r, "", allOfThree); time.Since(started) > 3*(boot+rollCall) {
			t.Errorf("it took %s", time.Since(started))
		}
	})
}
