package twoyears

import (
	"context"
	"fmt"
	"io"
	"math/rand/v2"
	"os"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/strongroom/strongroom/internal/platform/vm"
	"github.com/strongroom/strongroom/internal/testkit/must"
)

const (
	seedsVariable = "STRONGROOM_YEARS_SEEDS"
	day           = 24 * time.Hour
	twoYears      = 730 // days
	// longestAbsence is the number of days for which nobody may run a command.
	longestAbsence = 365
	// Both lengths are in chapters, each of which has up to three events, and perhaps an accident.
	shortStory = 3
	longStory  = 8
)

// isShort holds for the seeds 1 to 20, 41 to 60, and so on.
func isShort(seed uint64) bool { return seed == 0 || (seed-1)%plainSeeds < plainSeeds/2 }

// site is where the machines and imagebuild run.
type site interface {
	// imagebuild runs a command line, and returns its exit status. The end of the context interrupts it.
	imagebuild(ctx context.Context, c *computer, arguments []string, stdout, stderr io.Writer) int
	// prepare writes the directory prod with one machine.
	prepare(c *computer, flags []string)

	// another returns a site with no machines, and the same clock and services.
	another(dir string) site
	// host is the name under which nodes and laptops reach the test's loopback interface.
	host() string
	startKeyService() *keyService

	cutPower(vm.Machine)
	destroy(vm.Machine)
	// pass lets days pass, in which the nodes that run renew their certificates and take backups.
	pass(days int)
	now() time.Time

	// writeSecrets and readSecret log in as the admin who owns the computer.
	writeSecrets(c *computer, value string, names ...string) error
	readSecret(c *computer, name string) (string, error)
}

type secret struct {
	name, value string
	written     time.Time
}

// story is one team with its cluster.
type story struct {
	site
	t      *testing.T
	dir    string
	seed   uint64
	random *rand.Rand

	people    []*person
	onDuty    *person     // the admin who runs status
	lockedOut []*computer // of former admins, and those that admins have lost
	hired     int
	threshold int
	forgetful bool // the admin commits only when status says so
	pending   interruption
	// checksAgreement adds a dry run of up to each status.
	checksAgreement bool
	// holdersStandBy requires a site on which two commands can run at once.
	holdersStandBy bool

	machines  []int // the numbers in the inventory
	delivered int
	dead      string // the name of a machine that is known to be beyond repair
	damaged   damage
	secrets   []secret
	backedUp  time.Time // the secrets before it have been in a backup that the team has asked for
	branch    string    // on which the admin works; empty: main

	bucket     *bucket     // may be nil
	keyService *keyService // may be nil
	// issued has the new credentials that the directory lacks, by the names of their files.
	issued map[string]string

	*record
}

// record is what a failure prints.
type record struct {
	days    int
	outline []string
	details strings.Builder // all output since the last event
}

func newStory(t *testing.T, at site, b *bucket, dir string, seed uint64) *story {
	s := &story{site: at, t: t, dir: dir, seed: seed, random: rand.New(rand.NewPCG(seed, 0)), threshold: 2, machines: []int{1}, delivered: 1,
		bucket: b, issued: map[string]string{}, record: &record{}}
	must.NoError(t, os.MkdirAll(s.labState(), 0o700))
	t.Cleanup(func() {
		if t.Failed() {
			t.Logf("The output since the last event:\n%s\nThe story of %s=%d:\n%s", &s.details, seedsVariable, seed, strings.Join(s.outline, "\n"))
		}
	})
	return s
}

func (s *story) play(template string) {
	chapters := longStory
	if isShort(s.seed) {
		chapters = shortStory
	}
	s.begin(template)
	s.changePlans()
	s.drawInterruption()
	s.settle()
	for left := chapters; left > 0; left-- {
		s.storeSecret()
		s.details.Reset()
		s.forgetful = s.oneIn(3)
		s.takeOver(pick(s, s.admins()))
		s.letTimePass(left)
		s.drawEvents()
		s.drawInterruption()
		s.settle()
		if s.bucket != nil {
			s.draw(ofAccidents)
			s.settle()
			s.leaveBranch()
		}
	}
	s.loseEverything()
}

// letTimePass spreads the two years unevenly. An event that follows no gap must be noticed for its own sake.
func (s *story) letTimePass(chaptersLeft int) {
	remaining := twoYears - s.days
	days := remaining - (chaptersLeft-1)*longestAbsence
	if !isShort(s.seed) && s.oneIn(2) {
		days = max(days, s.random.IntN(longestAbsence))
	}
	days = min(days, remaining, longestAbsence)
	if days > 0 {
		s.days += days
		s.pass(days)
	}
}

func (s *story) storeSecret() {
	next := secret{name: fmt.Sprintf("secret-%08x", s.random.Uint32()), value: fmt.Sprintf("value-%016x", s.random.Uint64())}
	must.NoError(s.t, s.writeSecrets(s.onDuty.computer, next.value, next.name))
	next.written = s.now()
	s.secrets = append(s.secrets, next)
}

func (s *story) happens(format string, arguments ...any) {
	s.note(fmt.Sprintf("day %d: ", s.days) + fmt.Sprintf(format, arguments...))
}

func (s *story) note(line string) {
	s.outline = append(s.outline, line)
	fmt.Fprintln(&s.details, line)
	if testing.Verbose() {
		fmt.Fprintln(s.t.Output(), time.Now().Format(time.TimeOnly), line)
	}
}

func (s *story) oneIn(n int) bool { return s.random.IntN(n) == 0 }

func pick[T any](s *story, from []T) T { return from[s.random.IntN(len(from))] }

func where[T any](all []T, matches func(T) bool) []T {
	return slices.DeleteFunc(slices.Clone(all), func(each T) bool { return !matches(each) })
}
