package twoyears

import (
	"context"
	"encoding/json"
	"fmt"
	"io"
	"regexp"
	"strings"
	"sync"
	"testing"

	"github.com/strongroom/strongroom/internal/base/wait"
	"github.com/strongroom/strongroom/internal/clusterdir"
)

const (
	up          = "imagebuild up prod"
	takeBackup  = "imagebuild snapshot take prod"
	fetchBackup = "imagebuild snapshot fetch prod --from-store --newest"
)

// The exit codes that the team knows.
const (
	failed         = 1
	hasTasks       = 2
	waitsForPeople = 3
	interrupted    = 130
)

type result struct {
	status         int
	stdout, stderr string
}

// terminal collects output, and interrupts the command at a line.
type terminal struct {
	stopsAt   func(line string) bool
	interrupt func()

	mu    sync.Mutex
	shown strings.Builder
}

func (t *terminal) Write(p []byte) (int, error) {
	t.mu.Lock()
	defer t.mu.Unlock()
	for line := range strings.Lines(string(p)) {
		if t.stopsAt(line) {
			t.interrupt()
		}
	}
	return t.shown.Write(p)
}

func (s *story) run(c *computer, line string) result {
	return s.runUntil(c, line, func(string) bool { return false })
}

var acceptsCA = regexp.MustCompile(`imagebuild node context set \S+ --embed --cluster-ca [\w/]+\.pem`)

// runUntil also accepts a new CA if the command asks for that, and then repeats the command.
func (s *story) runUntil(c *computer, line string, stopsAt func(string) bool) result {
	r := s.execute(c, line, stopsAt)
	if accept := acceptsCA.FindString(r.stderr); accept != "" && r.status == failed {
		s.run(c, accept)
		return s.execute(c, line, stopsAt)
	}
	return r
}

func (s *story) execute(c *computer, line string, stopsAt func(string) bool) result {
	ctx, interrupt := context.WithCancel(s.t.Context())
	defer interrupt()
	var r result
	var stdout strings.Builder
	stderr := &terminal{stopsAt: stopsAt, interrupt: interrupt}
	if s.holdersStandBy {
		defer s.standByIfAsked(ctx, c, stderr)()
	}
	switch words := split(line); words[0] {
	case "imagebuild":
		r.status = s.imagebuild(ctx, c, words[1:], &stdout, stderr)
	case "git":
		if _, err := c.git(words[1:]...); err != nil {
			fmt.Fprintln(stderr, err)
			r.status = failed
		}
	default:
		s.t.Fatalf("the team cannot run %s", line)
	}
	r.stdout = stdout.String()
	r.stderr = stderr.shown.String()
	s.note(fmt.Sprintf("    %s$ %s (exit %d)", c.owner, line, r.status))
	if r.status == failed && testing.Verbose() {
		fmt.Fprint(s.t.Output(), r.failure())
	}
	s.details.WriteString(r.stderr)
	if !json.Valid([]byte(r.stdout)) {
		s.details.WriteString(r.stdout)
	}
	return r
}

var shellWord = regexp.MustCompile(`'[^']*'|\S+`)

func split(line string) []string {
	var words []string
	for _, word := range shellWord.FindAllString(line, -1) {
		words = append(words, strings.Trim(word, "'"))
	}
	return words
}

const standBy = "imagebuild unseal prod --wait"

// standByIfAsked has just enough holders wait for restarts, from the line of a plan that asks for that until the end.
func (s *story) standByIfAsked(ctx context.Context, admin *computer, shown *terminal) (end func()) {
	ctx, cancel := context.WithCancel(ctx)
	var waiting sync.WaitGroup
	start := sync.OnceFunc(func() {
		holders := where(s.holders(), (*person).hasKey)
		others := where(holders, func(p *person) bool { return p.computer != admin })
		needed := s.threshold - (len(holders) - len(others))
		for _, p := range others[:min(needed, len(others))] {
			s.pull(p.computer)
			waiting.Go(func() {
				for range wait.Every(pause).Attempts(ctx) { // The plan goes on at once, so the server may be down already.
					s.imagebuild(ctx, p.computer, split(standBy)[1:], io.Discard, io.Discard)
				}
			})
		}
	})
	stopsAt := shown.stopsAt
	shown.stopsAt = func(line string) bool {
		if strings.Contains(line, standBy) {
			start()
		}
		return stopsAt(line)
	}
	return func() {
		cancel()
		waiting.Wait()
	}
}

// tasks reads the list with which up ends.
func (r result) tasks() []clusterdir.Task {
	var tasks []clusterdir.Task
	_, list, _ := strings.Cut(r.stdout, "To do:\n")
	for line := range strings.Lines(list) {
		text, isTask := strings.CutPrefix(strings.TrimSpace(line), "* ")
		if isTask {
			tasks = append(tasks, clusterdir.Task{Text: text})
			continue
		}
		last := &tasks[len(tasks)-1]
		last.Commands = append(last.Commands, text)
	}
	return tasks
}

// failure returns the error with which a command has ended, including its hints.
func (r result) failure() string {
	return r.stderr[max(0, strings.LastIndex(r.stderr, "imagebuild: ")):]
}
