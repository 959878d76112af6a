package drill

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"time"

	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/base/wait"
	"github.com/strongroom/strongroom/internal/clusterdir"
)

const (
	// patience is for what has to succeed in a cluster that is whole, also on emulated processors.
	patience   = 5 * time.Minute
	leastNodes = 3
)

// Session carries out one command of a drill for an admin of a directory. The tracker remembers the drill between them.
type Session struct {
	run      *clusterdir.Run
	machines Machines
	tracker  Tracker
	logouts  []func()

	// requireWhole sets these.
	view  clusterdir.View
	admin Endpoint
}

// NewSession returns a session that the caller closes.
func NewSession(r *clusterdir.Run, machines Machines, tracker Tracker) *Session {
	return &Session{run: r, machines: machines, tracker: tracker}
}

// command and startOver are quoted for a sentence.
func (s *Session) command(flags ...string) string {
	return "`" + s.run.Dir.Command("lab drill", flags...) + "`"
}

func (s *Session) startOver() string {
	return "abandon it with `" + s.run.Dir.Command("lab kill") + "`"
}

// Stage breaks a cluster that is whole, and returns what the trainee has to know.
func (s *Session) Stage(ctx context.Context, name string) (string, error) {
	d, err := Find(name)
	if err != nil {
		return "", err
	}
	if s.run.Provider.Cluster().Size < leastNodes {
		return "", hints.With(errors.New("a drill needs at least three nodes"), "add machines to the directory, and run "+s.run.Dir.Command("up"))
	}
	r, err := s.tracker.LoadDrill(ctx)
	switch {
	case err != nil:
		return "", err
	case r.Drill == name && r.Story != "":
		return s.briefing(d, r.Story), nil // the command was interrupted, or its output is lost
	case r.Drill != "":
		return "", hints.With(fmt.Errorf("the drill %s is under way", r.Drill),
			fmt.Sprintf("finish it with %s, or %s", s.command("--finish"), s.startOver()))
	}
	if err := s.prepare(ctx, &r); err != nil {
		return "", fmt.Errorf("prepare the drill, which has broken nothing yet: %w", err)
	}
	r.Drill = name
	if err := s.tracker.SaveDrill(ctx, r); err != nil {
		return "", err
	}
	r.Story, err = d.stage(s, ctx)
	if err != nil {
		return "", fmt.Errorf("stage the drill: %w", err)
	}
	if err := s.tracker.SaveDrill(ctx, r); err != nil {
		return "", err
	}
	return s.briefing(d, r.Story), nil
}

func (s *Session) briefing(d Drill, story string) string {
	var b strings.Builder
	fmt.Fprintf(&b, "%s\n\nFollow %s for the directory %s.\n", story, d.Procedure(), s.run.Dir)
	for _, step := range d.Steps {
		fmt.Fprintf(&b, "%s %s.\n", s.command("--do", step.Name), step.Does)
	}
	fmt.Fprintf(&b, "%s checks the cluster and every acknowledged write, and ends the drill.\n", s.command("--finish"))
	return b.String()
}

// current returns the drill that is under way, with its record.
func (s *Session) current(ctx context.Context) (Drill, Record, error) {
	r, err := s.tracker.LoadDrill(ctx)
	if err != nil {
		return Drill{}, r, err
	}
	if r.Drill == "" {
		return Drill{}, r, hints.With(errors.New("no drill is under way"), "`imagebuild lab drill` lists them")
	}
	d, err := Find(r.Drill)
	return d, r, err
}

// Do carries out a step of the drill that is under way.
func (s *Session) Do(ctx context.Context, name string) error {
	d, r, err := s.current(ctx)
	if err != nil {
		return err
	}
	var names []string
	for _, step := range d.Steps {
		if step.Name == name {
			return step.do(s, ctx)
		}
		names = append(names, step.Name)
	}
	known := "it needs none"
	if len(names) > 0 {
		known = "its steps are " + list(names)
	}
	return fmt.Errorf("the drill %s has no step %q: %s", r.Drill, name, known)
}

// Check ends the drill if the cluster is whole and has every acknowledged write.
func (s *Session) Check(ctx context.Context) (string, error) {
	d, r, err := s.current(ctx)
	if err != nil {
		return "", err
	}
	err = s.requireWhole(ctx)
	if err == nil && d.check != nil {
		err = d.check(s)
	}
	if err != nil {
		return "", hints.With(fmt.Errorf("the drill is not over: %w", err), "see "+d.Procedure())
	}
	lost, err := r.lostWrites(ctx, s.admin.api)
	if err != nil {
		return "", err
	}
	if len(lost) > 0 {
		return "", hints.With(fmt.Errorf("the drill has failed: %d of %d acknowledged writes are lost, beginning with %s/writes/%d",
			len(lost), len(r.Acknowledged), engine, lost[0]), s.startOver())
	}
	if err := s.tracker.SaveDrill(ctx, Record{Acknowledged: r.Acknowledged}); err != nil {
		return "", err
	}
	return fmt.Sprintf("The drill is over. All %d nodes are healthy voters, the logins work, and all %d acknowledged writes are there.\n",
		len(s.admin.Hosts), len(r.Acknowledged)), nil
}

func retry(ctx context.Context, try func(context.Context) error) error {
	ctx, cancel := context.WithTimeout(ctx, patience)
	defer cancel()
	return wait.Until(ctx, 500*time.Millisecond, try)
}
