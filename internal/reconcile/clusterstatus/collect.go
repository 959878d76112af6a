package clusterstatus

import (
	"context"
	"strings"
	"sync"
	"time"

	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/catalogue/control"
	"github.com/strongroom/strongroom/internal/clusterdir"
	"github.com/strongroom/strongroom/internal/clusterdir/shares"
	"github.com/strongroom/strongroom/internal/clusterdir/worktree"
	"github.com/strongroom/strongroom/internal/image/scan"
	"github.com/strongroom/strongroom/internal/platform"
	"github.com/strongroom/strongroom/internal/reconcile/comparison"
)

// collector fills in a report.
type collector struct {
	*Report
	run   *clusterdir.Run
	view  clusterdir.View
	due   func() comparison.Result // waits for the comparison
	clone cloner
}

type cloner func(context.Context, clusterdir.Directory) *worktree.Clone

// Collect changes nothing, except that the nodes record a key holder's proof. A part that it cannot determine becomes a
// task, so that the other parts are still shown.
func Collect(ctx context.Context, r *clusterdir.Run, feeds scan.Options) (*Report, error) {
	v, err := comparison.Observe(ctx, r.Observe)
	if err != nil {
		return nil, err
	}
	return summarize(ctx, r, v, feeds, worktree.FreshClone), ctx.Err()
}

func summarize(ctx context.Context, r *clusterdir.Run, v clusterdir.View, feeds scan.Options, clone cloner) *Report {
	cluster := r.Provider.Cluster()
	c := &collector{run: r, view: v, clone: clone, Report: &Report{
		Schema: Schema, Time: time.Now().UTC(), Cluster: cluster.Name, Address: v.Address(cluster),
		Nodes: []Node{}, Expiry: []Ending{}, Tasks: []clusterdir.Task{}, Directory: Comparison{Differences: []string{}},
	}}
	if cluster.InContainers {
		c.Warning = control.ContainerWarning
	}
	c.checkOwnKeys()
	c.checkTeardown()
	if c.State == Destroyed {
		c.listExpiry()
		c.checkRecovery(ctx, shares.Read(r, v))
		c.checkAudit(ctx)
		c.adviseAfterTeardown()
		return c.Report
	}
	proofs := shares.Prove(ctx, r, v)
	c.due = inBackground(func() comparison.Result { return comparison.Of(ctx, r, v) })
	c.checkOverdue(ctx)
	c.checkGroup(ctx)
	c.checkNodes(ctx)
	c.checkBlocked()
	c.collectWarnings()
	c.checkExpiry()
	c.Tasks = append(c.Tasks, proofs.Tasks()...)
	c.adviseAuditRestart(proofs.Evidence(proofs.Required).Enough())
	c.checkRecovery(ctx, proofs)
	c.checkAudit(ctx)
	c.offerRestore()
	c.reportDifferences(ctx)
	c.reportRemovals()
	c.reportEarlierKeys()
	c.reportProvisioners()
	c.scan(ctx, feeds)
	c.requireTaskForGaps()
	return c.Report
}

func (c *collector) reportRemovals() {
	tasks, err := platform.RemovalTasks(c.run)
	if err != nil {
		c.cannot("The removed machines cannot be checked", err)
	}
	c.Tasks = append(c.Tasks, tasks...)
}

// inBackground starts work, and returns a function that waits for its result.
func inBackground[T any](work func() T) func() T {
	result := sync.OnceValue(work)
	go result()
	return result
}

func (c *collector) ask(text string, commands ...string) {
	c.Tasks = append(c.Tasks, clusterdir.Task{Text: text, Commands: commands})
}

func (c *collector) cannot(what string, err error, commands ...string) {
	problem, hint := hints.Line(err), hints.Of(err)
	text := what + ": " + problem + "."
	if hint != "" {
		text += " Remedy: " + hint
	}
	c.ask(strings.Join(strings.Fields(text), " "), commands...)
}

func (c *collector) up(flags ...string) string { return c.run.Dir.Command("up", flags...) }
