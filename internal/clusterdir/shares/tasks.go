package shares

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/strongroom/strongroom/internal/base/agekey"
	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/cluster/keyshares"
	"github.com/strongroom/strongroom/internal/clusterdir"
)

// Tasks returns what people must do so that each holder has a proven share in the directory. It leaves the first fetch to
// [clusterdir.View.Tasks], and returns nothing while the cluster has more urgent problems.
func (s *State) Tasks() []clusterdir.Task {
	if n := s.leadingNode(); !n.IsActive() || n.Bootstraps() || s.view.Tear().Exists() {
		return nil
	}
	if s.problem != nil {
		reason, remedy := hints.Line(s.problem), hints.Of(s.problem)
		return []clusterdir.Task{task("The key shares cannot be checked: " + reason + ". Remedy: " + cmp.Or(remedy, "restore that file from version control"))}
	}
	tasks := s.disputes()
	if s.isRekeying() {
		tasks = append(tasks, s.approvalTask())
	}
	if owners := s.onlyOnNodes(); len(owners) > 0 { // The other tasks depend on those envelopes.
		text := fmt.Sprintf("The nodes keep encrypted key shares of %s that the directory lacks. An admin must copy them, and commit %s.", list(owners), Dir)
		return append(tasks, task(text, s.dir.Command("up")))
	}
	return slices.Concat(tasks, s.holderTasks(), s.rekeyTasks(), s.earlierKeyTasks())
}

func task(text string, commands ...string) clusterdir.Task {
	return clusterdir.Task{Text: text, Commands: commands}
}

// list names each person once.
func list(names []string) string {
	return strings.Join(slices.Compact(slices.Sorted(slices.Values(names))), ", ")
}

func (s *State) disputes() []clusterdir.Task {
	_, disputed := s.known.resolve()
	var tasks []clusterdir.Task
	for _, c := range disputed {
		text := fmt.Sprintf("%s contradicts another key share, and is not used. An admin must find out who has added it, and delete it if it is false.", c.File)
		tasks = append(tasks, task(text, hints.Quote("git", "-C", string(s.dir), "log", "--", Dir+"/"+c.FileName())))
	}
	return tasks
}

func (s *State) onlyOnNodes() []string {
	var owners []string
	for _, n := range s.view.Nodes {
		owners = slices.Concat(owners, s.unknownDeposits(n), s.unknownOutstanding(n))
	}
	for _, e := range s.known {
		if e.source == onNode && !s.isWritten(e.Copy) {
			owners = append(owners, e.Owner())
		}
	}
	return owners
}

func (s *State) holderTasks() []clusterdir.Task {
	all := s.present()
	if s.hasOnlyAdoptedShares(all) {
		return nil
	}
	var tasks []clusterdir.Task
	for _, h := range s.roster.Holders {
		switch condition, c := s.examine(all, h); condition {
		case unproven:
			if !slices.Contains(s.view.Unfetched(), c.Owner()) {
				tasks = append(tasks, s.proofTask(h.Name+" must prove that they can decrypt their key share. "+describeProof(c.Proof)))
			}
		case missing, unwritten:
			tasks = append(tasks, s.proofTask("The directory lacks the key share of "+h.Name+", who must hand it in from the computer that has fetched it."))
		case movedAway:
			tasks = append(tasks, s.proofTask(fmt.Sprintf("%s has moved their key share to the key %s, and an admin must put that key into %[1]s.pub. "+
				"If %[1]s still uses the directory's key, they must prove that instead.", h.Name, agekey.Short(c.Recipient))))
		}
	}
	return tasks
}

func describeProof(p keyshares.Proof) string {
	if p.Proven.IsZero() {
		return "No proof is recorded."
	}
	return "The last proof is from " + p.Proven.Format(time.DateOnly) + "."
}

func (s *State) proofTask(text string) clusterdir.Task {
	return task(text, s.dir.Command("unseal"))
}

// hasOnlyAdoptedShares reports whether the shares are from before the cluster had a directory.
func (s *State) hasOnlyAdoptedShares(all set) bool {
	return s.cluster.Adopted && len(all.roster().Holders) == 0
}
