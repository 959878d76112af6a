package clusterdir

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/strongroom/strongroom/internal/agent/operator"
	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/operate/readiness"
)

// NotReadyReason says what keeps the node from being a verified member, or returns "".
func (n Node) NotReadyReason() string {
	if !n.Answers() {
		return "the node cannot be asked: " + hints.Line(n.Err)
	}
	if n.IsSealedOnPurpose() {
		return "the server is held, because it was sealed on purpose"
	}
	if unseal := n.Status.Server.Unseal; unseal != nil {
		return fmt.Sprintf("the server is sealed, and has %d of %d shares", unseal.Progress, unseal.Required)
	}
	if n.Bootstraps() {
		return "the bootstrap has not finished"
	}
	expected := readiness.Expectation{Address: n.Host(), Cluster: n.Status.Cluster, NeedsSignature: true, LogsIn: true,
		MayBeSpare: n.MayBeSpare()}
	return expected.NotReadyReason(n.Status)
}

// IsVerified reports whether the node is a verified member.
func (n Node) IsVerified() bool { return n.Answers() && n.NotReadyReason() == "" }

// MayBeSpare reports whether the node runs Vault Enterprise, which keeps spares without a vote.
func (n Node) MayBeSpare() bool {
	return n.Answers() && strings.Contains(n.Status.Server.Version, "+ent")
}

// Bootstraps reports whether the node has initialised its cluster, and is still setting it up.
func (n Node) Bootstraps() bool { return n.IsActive() && n.RunsBootstrap() }

// RunsBootstrap reports whether the node's bootstrap has begun, and has neither ended nor failed.
func (n Node) RunsBootstrap() bool {
	runs := func(u operator.UnitStatus) bool { return u.Name == operator.BootstrapUnit && u.State != "failed" }
	return n.Answers() && slices.ContainsFunc(n.Status.Units, runs)
}

// Unfetched returns the key holders whose shares are still on the nodes.
func (v View) Unfetched() []string {
	var owners []string
	for _, n := range v.Select(Node.Answers) {
		for _, kept := range n.Status.Shares.Outstanding {
			if kept.IsShare() && !slices.Contains(owners, kept.Owner) {
				owners = append(owners, kept.Owner)
			}
		}
	}
	slices.Sort(owners)
	return owners
}

// Tasks returns what the key holders have to do.
func (v View) Tasks(dir Directory) []Task {
	unseal := []string{dir.Command("unseal")}
	tasks := append(v.unlocks(dir), v.holdTasks(dir)...)
	for _, owner := range v.Unfetched() {
		tasks = append(tasks, Task{owner + " must fetch their key share, with their own copy of the directory.", unseal})
	}
	sealed := v.Select(func(n Node) bool { return n.AwaitsHolders() && !n.IsSealedOnPurpose() && !v.IsLeftOut(n) })
	missing := 0
	for _, n := range sealed {
		missing = max(missing, n.Status.Server.Unseal.Required-n.Status.Server.Unseal.Progress)
	}
	if len(sealed) > 0 {
		text := fmt.Sprintf("%d more of the key holders must unseal %s.", missing, List(sealed))
		tasks = append(tasks, Task{text, unseal})
	}
	for _, n := range v.Select(v.IsLeftOut) {
		tasks = append(tasks, v.leftOutTask(dir, n))
	}
	return append(tasks, v.enrolments(dir)...)
}

// WithGitTasks adds the tasks that publish the directory to others. They come first while a new machine waits for the key
// holders, whose copies may not describe it yet.
func (v View) WithGitTasks(others, git []Task) []Task {
	isNewAndSealed := func(n Node) bool { return n.AwaitsHolders() && !n.isAmong(v.Members()) }
	if v.Serves() && slices.ContainsFunc(v.Nodes, isNewAndSealed) {
		return slices.Concat(git, others)
	}
	return slices.Concat(others, git)
}

// enrolments returns a task for each reason that keeps nodes from unsealing themselves.
func (v View) enrolments(dir Directory) []Task {
	affected := map[string][]string{}
	for _, n := range v.Select(Node.NeedsEnrolment) {
		if !v.IsLeftOut(n) {
			obstacle := n.Status.SelfUnseal.Obstacle()
			affected[obstacle] = append(affected[obstacle], n.Name)
		}
	}
	var tasks []Task
	for _, obstacle := range slices.Sorted(maps.Keys(affected)) {
		text := fmt.Sprintf("Key holders must enrol %s. Such a node cannot unseal itself, because %s.", strings.Join(affected[obstacle], ", "), obstacle)
		tasks = append(tasks, Task{text, []string{dir.Command("unseal", "--remember")}})
	}
	return tasks
}
