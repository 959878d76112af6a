package drill

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"strings"
	"sync"
	"time"

	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/base/wait"
)

const (
	// patience is for what has to succeed in a cluster that is whole, also on emulated processors.
	patience   = 5 * time.Minute
	leastNodes = 3
)

var (
	errTooSmall = errors.New("a drill needs at least three nodes")
	errNoDrill  = hints.With(errors.New("no drill is under way"), "`imagebuild lab drill` lists them")
)

// target is the cluster of one kind of lab.
type target interface {
	// scenarios has an entry for each name in [All].
	scenarios() map[string]scenario
	checkSuitable() error
	// prepare requires a cluster that is whole, and makes the record's first writes.
	prepare(context.Context, *Record) error
	// instructions tell the trainee how to reach the cluster.
	instructions(Drill) (string, error)
	requireWhole(context.Context) error
	// endpoint is valid after prepare or requireWhole has succeeded.
	endpoint() Endpoint
}

// scenario is a drill in one kind of lab.
type scenario struct {
	// refusal says why the lab cannot stage the drill. It may be nil.
	refusal error
	// stage breaks the cluster, and says what has happened.
	stage func(context.Context) (string, error)
	steps []Step
	// check may require more than that the cluster is whole.
	check func(context.Context) error
}

// Session runs one drill after the other. It is safe for concurrent use.
type Session struct {
	mu        sync.Mutex
	target    target
	tracker   Tracker
	close     func()
	command   string // imagebuild lab drill, for this lab
	startOver string // how to abandon a drill
}

// Close ends the session's connections to the cluster.
func (s *Session) Close() {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.close()
}

// Stage breaks a cluster that is whole, and returns what the trainee has to know.
func (s *Session) Stage(ctx context.Context, name string) (string, error) {
	d, err := Find(name)
	if err != nil {
		return "", err
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	scenario := s.target.scenarios()[name]
	if err := cmp.Or(scenario.refusal, s.target.checkSuitable()); err != nil {
		return "", err
	}
	r, err := s.tracker.LoadDrill(ctx)
	switch {
	case err != nil:
		return "", err
	case r.Drill == name && r.Story != "":
		return s.briefing(d, r.Story) // the command was interrupted, or its output is lost
	case r.Drill != "":
		return "", hints.With(fmt.Errorf("the drill %s is under way", r.Drill),
			fmt.Sprintf("finish it with `%s --finish`, or %s", s.command, s.startOver))
	}
	if err := s.target.prepare(ctx, &r); err != nil {
		return "", fmt.Errorf("prepare the drill, which has broken nothing yet: %w", err)
	}
	r.Drill = name
	if err := s.tracker.SaveDrill(ctx, r); err != nil {
		return "", err
	}
	r.Story, err = scenario.stage(ctx)
	if err != nil {
		return "", fmt.Errorf("stage the drill: %w", err)
	}
	if err := s.tracker.SaveDrill(ctx, r); err != nil {
		return "", err
	}
	return s.briefing(d, r.Story)
}

func (s *Session) briefing(d Drill, story string) (string, error) {
	instructions, err := s.target.instructions(d)
	var b strings.Builder
	fmt.Fprintf(&b, "%s\n\n%s", story, instructions)
	for _, step := range s.target.scenarios()[d.Name].steps {
		fmt.Fprintf(&b, "`%s --do %s` %s.\n", s.command, step.Name, step.Does)
	}
	fmt.Fprintf(&b, "`%s --finish` checks the cluster and every acknowledged write, and ends the drill.\n", s.command)
	return b.String(), err
}

// current returns the record of the drill that is under way.
func (s *Session) current(ctx context.Context) (Record, error) {
	r, err := s.tracker.LoadDrill(ctx)
	if err == nil && r.Drill == "" {
		return r, errNoDrill
	}
	return r, err
}

// Do carries out a step of the drill that is under way.
func (s *Session) Do(ctx context.Context, name string) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	r, err := s.current(ctx)
	if err != nil {
		return err
	}
	var names []string
	for _, step := range s.target.scenarios()[r.Drill].steps {
		if step.Name == name {
			return step.do(ctx)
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
	s.mu.Lock()
	defer s.mu.Unlock()
	r, err := s.current(ctx)
	if err != nil {
		return "", err
	}
	err = s.target.requireWhole(ctx)
	if check := s.target.scenarios()[r.Drill].check; err == nil && check != nil {
		err = check(ctx)
	}
	if err != nil {
		return "", hints.With(fmt.Errorf("the drill is not over: %w", err), "see "+Drill{Name: r.Drill}.Procedure())
	}
	endpoint := s.target.endpoint()
	lost, err := r.lostWrites(ctx, endpoint.api)
	if err != nil {
		return "", err
	}
	if len(lost) > 0 {
		return "", hints.With(fmt.Errorf("the drill has failed: %d of %d acknowledged writes are lost, beginning with %s/writes/%d",
			len(lost), len(r.Acknowledged), engine, lost[0]), s.startOver)
	}
	if err := s.tracker.SaveDrill(ctx, Record{Acknowledged: r.Acknowledged}); err != nil {
		return "", err
	}
	return fmt.Sprintf("The drill is over. All %d nodes are healthy voters, the logins work, and all %d acknowledged writes are there.\n",
		len(endpoint.Hosts), len(r.Acknowledged)), nil
}

func retry(ctx context.Context, try func(context.Context) error) error {
	ctx, cancel := context.WithTimeout(ctx, patience)
	defer cancel()
	return wait.Until(ctx, 500*time.Millisecond, try)
}
