//go:build bake

package story

import (
	"fmt"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/strongroom/strongroom/internal/testkit/commandtest"
	"github.com/strongroom/strongroom/internal/testkit/docstest"
	"github.com/strongroom/strongroom/internal/testkit/eventually"
	"github.com/strongroom/strongroom/internal/testkit/proctest"
)

// emergency is alice, who follows a page with the help of the other key holders.
type emergency struct {
	*team
	steps   []*docstest.Step    // that are left
	waiting []*proctest.Process // the holders' unseal --wait
	inDrill bool
	// returnsToEarlierData means that the page loses the latest writes.
	returnsToEarlierData bool
}

func readSteps(t testing.TB, name string) []*docstest.Step {
	steps := docstest.Follow(t, "docs/emergencies/"+name+".md").Steps
	if len(steps) == 0 || strings.TrimSpace(steps[len(steps)-1].Text) != "imagebuild status prod" {
		t.Fatalf("%s does not end with imagebuild status prod", name)
	}
	return steps
}

var (
	runBy         = regexp.MustCompile(`# (.+)`)
	onlyLooks     = regexp.MustCompile(`^\s*imagebuild (status|node logs) `)
	asksForPeople = regexp.MustCompile(`^\s*imagebuild: the cluster is not complete until`)
	errorShown    = regexp.MustCompile(`^\s*imagebuild: `)
)

// people returns who runs the commands, according to their comment.
func people(commands string) []string {
	switch match := runBy.FindStringSubmatch(commands); {
	case match == nil:
		return []string{"alice"}
	case match[1] == "each key holder":
		return []string{"alice", "bob"}
	default:
		return []string{match[1]}
	}
}

// followUntil follows the page, and stops before the next commands that contain a text.
func (e *emergency) followUntil(text string) {
	e.t.Helper()
	count := slices.IndexFunc(e.steps, func(s *docstest.Step) bool { return strings.Contains(s.Text, text) })
	if count < 0 {
		e.t.Fatalf("the rest of the page has no command with %q", text)
	}
	for range count {
		e.followNext()
	}
}

func (e *emergency) followToEnd() {
	for len(e.steps) > 0 {
		e.followNext()
	}
}

// followNext runs a change once, and it must fail exactly if the page shows its error. It repeats a command that only
// looks until it prints what the page shows. Such a command may fail, except at the end of the page.
func (e *emergency) followNext() {
	s := e.steps[0]
	e.steps = e.steps[1:]
	if strings.Contains(s.Text, "--wait") {
		e.leaveRunning(s)
		return
	}
	looks := onlyLooks.MatchString(s.Text)
	mustFail := slices.ContainsFunc(s.Prints, errorShown.MatchString)
	mayEndEitherWay := looks && len(e.steps) > 0
	var limit time.Duration
	if looks {
		limit = lookingTime
	}
	var err error
	var missing []string
	done := eventually.Every(2*time.Second, limit, func() bool {
		var output string
		s.RunWith(func(commands string) { output, err = e.confirmAndRun(commands) })
		missing = docstest.Missing(output, s.Prints)
		endsAsShown := (err != nil) == mustFail
		if slices.ContainsFunc(s.Prints, asksForPeople.MatchString) {
			endsAsShown = asksForHolders(err)
		}
		return len(missing) == 0 && (mayEndEitherWay || endsAsShown)
	})
	if !done {
		e.t.Fatalf("%s: the commands have ended with the error %v, and have not printed %q", s.Place, err, missing)
	}
}

// confirmAndRun has the people of a step run it in turn. They answer every question with yes.
func (e *emergency) confirmAndRun(commands string) (string, error) {
	var all string
	for _, name := range people(commands) {
		output, err := e.runWith(commandtest.Agreeing(e.t), asHolder(name)+commands)
		all += output
		if err != nil {
			return all, err
		}
	}
	return all, nil
}

func (e *emergency) leaveRunning(s *docstest.Step) {
	for _, name := range people(s.Text) {
		var holder *proctest.Process
		s.RunWith(func(commands string) { holder = e.begins(name, commands) })
		e.waiting = append(e.waiting, holder)
		holder.Await(e.t, s.Place, func() error {
			if missing := docstest.Missing(holder.Log.String(), s.Prints); len(missing) > 0 {
				return fmt.Errorf("the command has not printed %q", missing)
			}
			return nil
		})
	}
}
