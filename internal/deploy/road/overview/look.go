package overview

import (
	"context"
	"strings"
	"time"

	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/catalogue/control"
	"github.com/strongroom/strongroom/internal/deploy/road"
	"github.com/strongroom/strongroom/internal/deploy/road/backups"
	"github.com/strongroom/strongroom/internal/deploy/road/keys"
	"github.com/strongroom/strongroom/internal/image/scan"
)

// survey fills in a report.
type survey struct {
	*Report
	run  *road.Run
	view road.View
}

// Look changes nothing. A part that it cannot determine becomes a task, so that the other parts are still shown.
func Look(ctx context.Context, r *road.Run, feeds scan.Options) (*Report, error) {
	v, err := r.Observe(ctx)
	if err != nil {
		return nil, err
	}
	return summarize(ctx, r, v, feeds), ctx.Err()
}

func summarize(ctx context.Context, r *road.Run, v road.View, feeds scan.Options) *Report {
	cluster := r.Site.Cluster()
	s := &survey{run: r, view: v, Report: &Report{
		Schema: Schema, Time: time.Now().UTC(), Cluster: cluster.Name, Address: v.Address(cluster),
		Nodes: []Node{}, Expiry: []Ending{}, Tasks: []road.Task{}, Directory: Comparison{Differences: []string{}},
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

func (s *survey) lookAtBackups(ctx context.Context) {
	state, err := backups.Look(ctx, s.run, s.view)
	if err != nil {
		s.cannot("The backups cannot be checked", err)
	}
	s.Backup = Backup{Taken: state.Taken, Rehearsed: state.Rehearsed, StayedSealed: state.StayedSealed}
	if !s.isMoving() { // No node takes a backup while an old server is active.
		s.Tasks = append(s.Tasks, state.Tasks...)
	}
}

func (s *survey) ask(text string, commands ...string) {
	s.Tasks = append(s.Tasks, road.Task{Text: text, Commands: commands})
}

func (s *survey) cannot(what string, err error) {
	problem, hint := hints.Split(err.Error())
	text := what + ": " + problem + "."
	if hint != "" {
		text += " Remedy: " + hint
	}
	s.ask(strings.Join(strings.Fields(text), " "))
}

func (s *survey) up(flags ...string) string { return s.run.Dir.Command("up", flags...) }

func list(nodes []road.Node) string { return strings.Join(road.Names(nodes), ", ") }
