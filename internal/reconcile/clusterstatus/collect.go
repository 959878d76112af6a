package clusterstatus

import (
	"context"
	"strings"
	"time"

	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/catalogue/control"
	"github.com/strongroom/strongroom/internal/clusterdir"
	"github.com/strongroom/strongroom/internal/clusterdir/backups"
	"github.com/strongroom/strongroom/internal/clusterdir/keys"
	"github.com/strongroom/strongroom/internal/image/scan"
)

// collector fills in a report.
type collector struct {
	*Report
	run  *clusterdir.Run
	view clusterdir.View
}

// Collect changes nothing. A part that it cannot determine becomes a task, so that the other parts are still shown.
func Collect(ctx context.Context, r *clusterdir.Run, feeds scan.Options) (*Report, error) {
	v, err := r.Observe(ctx)
	if err != nil {
		return nil, err
	}
	return summarize(ctx, r, v, feeds), ctx.Err()
}

func summarize(ctx context.Context, r *clusterdir.Run, v clusterdir.View, feeds scan.Options) *Report {
	cluster := r.Provider.Cluster()
	s := &collector{run: r, view: v, Report: &Report{
		Schema: Schema, Time: time.Now().UTC(), Cluster: cluster.Name, Address: v.Address(cluster),
		Nodes: []Node{}, Expiry: []Ending{}, Tasks: []clusterdir.Task{}, Directory: Comparison{Differences: []string{}},
	}}
	if cluster.InContainers {
		s.Warning = control.ContainerWarning
	}
	s.lookAtNodes()
	s.lookAtEndDates()
	s.Tasks = append(s.Tasks, keys.Tasks(r.Dir)...)
	s.lookAtBackups(ctx)
	s.compare(ctx)
	s.scan(ctx, feeds)
	return s.Report
}

func (s *collector) lookAtBackups(ctx context.Context) {
	state, err := backups.GetState(ctx, s.run, s.view)
	if err != nil {
		s.cannot("The backups cannot be checked", err)
	}
	s.Backup = Backup{Taken: state.Taken, Rehearsed: state.Rehearsed, StayedSealed: state.StayedSealed}
	if !s.isMoving() { // No node takes a backup while an old server is active.
		s.Tasks = append(s.Tasks, state.Tasks...)
	}
}

func (s *collector) ask(text string, commands ...string) {
	s.Tasks = append(s.Tasks, clusterdir.Task{Text: text, Commands: commands})
}

func (s *collector) cannot(what string, err error) {
	problem, hint := hints.Split(err.Error())
	text := what + ": " + problem + "."
	if hint != "" {
		text += " Remedy: " + hint
	}
	s.ask(strings.Join(strings.Fields(text), " "))
}

func (s *collector) up(flags ...string) string { return s.run.Dir.Command("up", flags...) }

func list(nodes []clusterdir.Node) string { return strings.Join(clusterdir.Names(nodes), ", ") }
