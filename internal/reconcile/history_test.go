package reconcile

import (
	"context"
	"errors"
	"os"
	"os/exec"
	"strings"
	"testing"
	"testing/synctest"

	"github.com/strongroom/strongroom/internal/base/commandline"
	"github.com/strongroom/strongroom/internal/cluster/quorum/quorumtest"
	"github.com/strongroom/strongroom/internal/clusterdir"
	"github.com/strongroom/strongroom/internal/testkit/must"
)

// team is a cluster whose first version alice has applied, and bob has pulled.
type team struct {
	*testing.T
	cluster    *quorumtest.Cluster
	view       clusterdir.View
	alice, bob *up
}

const (
	firstVersion = "every = 6\nclients = [1]"
	moreOften    = "every = 4\nclients = [1]"
	moreClients  = "every = 6\nclients = [1, 2]"
	bothChanges  = "every = 4\nclients = [1, 2]"
)

func withTeam(t *testing.T, test func(*team)) {
	synctest.Test(t, func(t *testing.T) {
		s := &team{T: t, cluster: quorumtest.New("a", "b", "c"), view: viewOf("active", "standby", "standby"), alice: newUp(t, "alice")}
		s.alice.write(t, "keys/readers/carol.pub", "carol")
		s.alice.write(t, ".gitignore", "/out/")
		must.NoError(t, s.reload(s.alice, firstVersion))
		s.bob = s.clone("bob")
		test(s)
	})
}

func (s *team) clone(name string) *up {
	u := newUp(s.T, name)
	must.NoError(s, os.RemoveAll(string(u.Dir)))
	must.NoError(s, os.CopyFS(string(u.Dir), os.DirFS(string(s.alice.Dir))))
	must.NoError(s, os.RemoveAll(u.Dir.Path(clusterdir.OutDir)))
	return u
}

func (s *team) observe(u *up) *planner {
	u.unsealer.view = s.view
	f := u.plannerFor(s.view)
	f.version = must.Get(u.readVersion())
	f.record = must.Get(u.Dir.Record())
	f.reverts, f.stale = f.checkFresh(s.Context(), u.Run, u.reverts)
	return f
}

// run is an up with one step, or an idle one if step is nil.
func (s *team) run(u *up, kind Kind, step func(context.Context) error) error {
	u.open(s.T, s.cluster)
	defer u.closeLease()
	defer func() { u.Options = clusterdir.Options{} }()
	u.reverts = false
	if step != nil {
		p := &plan{observation: s.observe(u).observation, actions: actions(kind, clusterdir.Step{Do: step})}
		if err := u.do(s.Context(), p, 0); err != nil {
			return err
		}
	}
	last := u.plan(s.observe(u))
	if last.blocked != nil {
		return last.blocked
	}
	return u.recordUnchanged(s.Context(), last)
}

func (s *team) reload(u *up, content string) error { return s.reloadOn(u, content, len(s.view.Nodes)) }

// reloadOn fails after some nodes.
func (s *team) reloadOn(u *up, content string, count int) error {
	u.write(s.T, "rack.hcl", content)
	return s.run(u, kindReload, func(context.Context) error {
		for _, n := range s.view.Nodes[:count] {
			n.Status.ConfigDigest = content
		}
		if count < len(s.view.Nodes) {
			return errors.New("taken back")
		}
		return nil
	})
}

func (s *team) removeCarol() {
	must.NoError(s, os.Remove(s.alice.Dir.Path("keys/readers/carol.pub")))
	must.NoError(s, s.run(s.alice, kindAccess, named("Remove")[0].Do))
}

// lockWithEarlierRelease drops the fields that cbeeee6f does not know.
func (s *team) lockWithEarlierRelease() {
	l := must.Get(newLease(s.Context(), s.cluster, func() {}))
	e := l.get()
	must.NoError(s, l.key.Write(s.Context(), entry{Revision: e.Revision, Digests: e.Digests, Author: e.Author, Time: e.Time}))
}

// git runs in alice's copy.
func (s *team) git(lines ...string) {
	for _, line := range lines {
		git := exec.Command("git", strings.Fields("-c user.name=alice -c user.email=alice@example.net "+line)...)
		git.Dir = string(s.alice.Dir)
		git.Env = []string{"GIT_CONFIG_NOSYSTEM=1"}
		if output, err := git.CombinedOutput(); err != nil {
			s.Fatalf("git %s: %s", line, output)
		}
	}
}

func (s *team) requirePlan(u *up, want string) {
	s.Helper()
	f := s.observe(u)
	f.due.OtherConfig = s.view.Nodes
	text := u.plan(f).shown().Text
	clusterVouches := u.lease != nil
	if !strings.Contains(text, want) || strings.Contains(text, "readers/carol.pub") == clusterVouches {
		s.Errorf("the plan must contain %q, and the unchanged keys only without a login:\n%s", want, text)
	}
}

func TestChangeThatNoNodeHasKeptOutdatesNobody(t *testing.T) {
	withTeam(t, func(s *team) {
		requireError(s.T, s.reloadOn(s.alice, moreOften, 0), "taken back")
		must.NoError(s, s.reload(s.bob, moreClients))
		requireError(s.T, s.reload(s.alice, moreOften), "- clients[] = 2")
	})
}

func TestChangeThatOneNodeHasKeptCountsUntilItIsTakenBack(t *testing.T) {
	withTeam(t, func(s *team) {
		requireError(s.T, s.reloadOn(s.alice, moreOften, 1), "taken back")
		s.requirePlan(s.alice, "+ every = 4")
		s.bob.Options.NoBackup = true
		requireError(s.T, s.reload(s.bob, moreClients), "--no-backup --allow-outdated")
		must.NoError(s, s.reload(s.alice, firstVersion))
		must.NoError(s, s.reload(s.bob, moreClients))
	})
}

func TestCopyThatContainsAChangeNeedsNoRecordOfIt(t *testing.T) {
	withTeam(t, func(s *team) {
		must.NoError(s, s.reload(s.alice, moreOften))
		must.NoError(s, s.reload(s.bob, bothChanges))
	})
}

func TestCopyThatHasMissedTheRemovalOfAPersonIsRefused(t *testing.T) {
	withTeam(t, func(s *team) {
		s.removeCarol()
		requireError(s.T, s.run(s.bob, "", nil), "is outdated")
		requireError(s.T, s.reload(s.bob, firstVersion), "+ readers/carol.pub")
		s.lockWithEarlierRelease()
		requireError(s.T, s.reload(s.bob, firstVersion), "is outdated")
	})
}

func TestIdleRunRestoresTheHistoryAndLeavesTheRecordAlone(t *testing.T) {
	withTeam(t, func(s *team) {
		s.git("init", "add .", "commit -m first")
		s.lockWithEarlierRelease()
		must.NoError(s, s.run(s.alice, "", nil))
		s.git("diff --exit-code")
		if !s.alice.history().IsFinished() {
			s.Error("the cluster does not know the settings")
		}
	})
}

// backUp returns the entry as a backup would contain it.
func (s *team) backUp() entry { return must.Get(newLease(s.Context(), s.cluster, func() {})).get() }

func (s *team) rollBack(backup entry) {
	current := must.Get(newLease(s.Context(), s.cluster, func() {}))
	must.NoError(s, current.key.Write(s.Context(), backup))
}

func TestIdleRunAfterARollBackOutdatesTheOlderCopiesAgain(t *testing.T) {
	for name, runner := range map[string]string{"a scheduled backup": "", "a backup that up took under its lock": "an earlier run"} {
		t.Run(name, func(t *testing.T) {
			withTeam(t, func(s *team) {
				backup := s.backUp()
				backup.Runner = runner
				s.removeCarol()
				s.rollBack(backup)

				must.NoError(s, s.run(s.alice, "", nil))

				requireError(s.T, s.reload(s.bob, firstVersion), "+ readers/carol.pub")
			})
		})
	}
}

func TestRollBackKeepsGuardingWhatWasAddedAndRemovedSinceTheBackup(t *testing.T) {
	withTeam(t, func(s *team) {
		backup := s.backUp()
		must.NoError(s, s.reload(s.alice, moreClients))
		outdated := s.clone("dave")
		must.NoError(s, s.reload(s.alice, firstVersion))
		s.rollBack(backup)

		must.NoError(s, s.run(s.alice, "", nil))

		requireError(s.T, s.reload(outdated, moreClients), "is outdated")
		must.NoError(s, s.reload(s.alice, moreOften))
	})
}

func TestGitTellsARevertFromAnOldCheckout(t *testing.T) {
	for commands, isOutdated := range map[string]bool{
		"checkout .": false,
		"commit -am second; revert --no-edit HEAD": false,
		"commit -am second; rm up.state":           false,
		"commit -am second; checkout HEAD~":        true,
		"commit -am second; reset --hard HEAD~":    true,
	} {
		withTeam(t, func(s *team) {
			s.git("init", "add .", "commit -m first")
			behind := s.clone("bob")
			must.NoError(s, s.reload(s.alice, moreOften))
			requireError(s.T, s.reload(behind, firstVersion), "is outdated")
			s.git(strings.Split(commands, ";")...)
			if err := s.reload(s.alice, firstVersion); isOutdated != (err != nil) {
				s.Errorf("after %s: %v", commands, err)
			}
		})
	}
}

func TestCommitThatALostWorkspaceHasAppliedCanBeChanged(t *testing.T) {
	withTeam(t, func(s *team) {
		s.alice.write(s.T, "rack.hcl", moreOften)
		s.git("init", "add .", "commit -m first")
		must.NoError(s, s.reload(s.clone("ci"), moreOften))
		must.NoError(s, s.reload(s.alice, "every = 2"))
	})
}

func TestRevertOfPeopleRequiresTheFlag(t *testing.T) {
	withTeam(t, func(s *team) {
		s.git("init", "add .", "commit -m first")
		s.removeCarol()
		s.git("commit -am second", "revert --no-edit HEAD")
		requireError(s.T, s.reload(s.alice, firstVersion), "--allow-outdated")
	})
}

func TestPlanWithoutALoginShowsTheChangesOrAllSettings(t *testing.T) {
	withTeam(t, func(s *team) {
		s.bob.write(s.T, "rack.hcl", moreOften)
		s.requirePlan(s.bob, "- every = 6\n    + every = 4\n")
		must.NoError(s, os.Remove(s.bob.Dir.Path(clusterdir.RecordFile)))
		s.requirePlan(s.bob, "clients[] = 1\n    every = 4\n")
	})
}

func TestKeyThatIsAddedDuringTheQuestionGetsNothing(t *testing.T) {
	u := newUp(t, "alice")
	p := &plan{observation: observation{version: must.Get(u.readVersion())}}
	u.write(t, "keys/backup.pub", "another")
	requireError(t, u.carryOut(t.Context(), p), "has changed since the plan")
}

func TestSecondPlanOfARunShowsOnlyFurtherChanges(t *testing.T) {
	withTeam(t, func(s *team) {
		var shown string
		s.bob.Confirm = func(p commandline.Plan) error {
			shown = p.Text
			return nil
		}
		for _, content := range []string{moreOften, bothChanges} {
			s.bob.write(s.T, "rack.hcl", content)
			must.NoError(s, s.bob.approve(s.Context(), s.bob.plan(s.observe(s.bob))))
		}
		if !strings.HasSuffix(shown, "plan:\n  rack.hcl\n    + clients[] = 2\n") {
			s.Errorf("got\n%s", shown)
		}
	})
}
