// Each request has a handshake, and X25519 alone is the cheapest.
//go:debug tlsmlkem=0
//go:debug tlsdemote256ecc=0

package twoyears

import (
	"fmt"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/clusterdir"
	"github.com/strongroom/strongroom/internal/testkit/testsuite"
)

// onModel calls play with an empty model, and a clock that starts on the same day each time.
func onModel(t *testing.T, programs string, seed uint64, play func(*story)) {
	dir := t.TempDir()
	b := newBucket(t, seed)
	synctest.Test(t, func(t *testing.T) {
		time.Sleep(time.Until(time.Date(2026, time.February, 1, 9, 0, 0, 0, time.UTC)))
		defer time.Sleep(time.Hour) // Idle connections end.
		play(newStory(t, newModel(t, dir, programs), b, dir, seed))
	})
}

// scenario is a story with fixed events.
type scenario struct {
	name string
	seed uint64 // selects the services
	play func(s *story, template string)
}

// inEveryRun are the scenarios for which `make test` has time.
var inEveryRun = []scenario{
	{name: "a teardown that cannot back up asks first", play: started((*story).requireChoiceWithoutBackup)},
	{name: "only a real restore reaches the database", play: started((*story).requireOnlyARealRestoreToReachTheDatabase)},
}

var slowScenarios = []scenario{
	{name: "each event happens once", play: started((*story).tourEvents)},
	{name: "each accident happens once", seed: seedWithAllServices, play: started((*story).tourAccidents)},
	{name: "up delivers credentials, and keeps revocations", play: started((*story).requireUpToDeliverCredentials)},
	{name: "a destroyed cluster comes back", play: started((*story).requireRestoreAfterTeardown)},
	{name: "new machines join before a rekey", play: started((*story).requireJoinBeforeRekey)},
	{name: "the oracle notices each loss", play: started((*story).requireOracleToNotice)},
	{name: "former holders unseal an old backup", play: (*story).requireFormerHoldersToUnseal},
	{name: "status calls due what up would do", play: described((*story).requireStatusToAgreeWithUp)},
	{name: "the company signs the root CA", play: described((*story).requireCompanyToBeTrusted)},
	{name: "the root CA is constrained", play: described((*story).requireConstraintsToHold)},
}

// described plays after init.
func described(play func(*story)) func(*story, string) {
	return func(s *story, template string) {
		s.begin(template)
		play(s)
	}
}

// started plays when status first exits with 0.
func started(play func(*story)) func(*story, string) {
	return described(func(s *story) {
		s.settle()
		play(s)
	})
}

func dueScenarios(t *testing.T) []scenario {
	if !testsuite.Slow {
		return inEveryRun
	}
	due := slices.Concat(inEveryRun, slowScenarios)
	for _, a := range absences {
		due = append(due, scenario{name: a.name, play: a.play})
	}
	for _, seed := range testsuite.Seeds(t, seedsVariable, "2-3") {
		due = append(due, scenario{fmt.Sprint("seed ", seed), seed, (*story).play})
	}
	return due
}

func TestTwoYearsOnTheModel(t *testing.T) {
	programs := installStandIns(t)
	template := filepath.Join(t.TempDir(), "template")
	onModel(t, programs, 0, func(s *story) { s.makeTemplate(template) })
	useEmptyMirror(t, &computer{home: template})

	for _, each := range dueScenarios(t) {
		t.Run(each.name, func(t *testing.T) {
			onModel(t, programs, each.seed, func(s *story) { each.play(s, template) })
		})
	}
}

func (s *story) requireUpToDeliverCredentials() {
	m := s.site.(*model)
	s.requireUpToDeliverTheClientsCertificate(m)
	s.requireUpToSendChangedCredentials(m)
	s.requireUpToKeepARevocation(m)
}

// requireJoinBeforeRekey adds machines of which the holders' copies know nothing.
func (s *story) requireJoinBeforeRekey() {
	admin := s.onDuty.computer
	s.machinesCome()
	ofUp := s.run(admin, up).tasks()
	ofStatus, _ := s.status(admin)
	for _, first := range []clusterdir.Task{ofUp[0], ofStatus[0]} {
		if !slices.Contains(first.Commands, "git -C prod push") {
			s.t.Errorf("the first task is %v, want the commit that the holders need", first)
		}
	}
	const rekey = "imagebuild rekey start prod"
	if r := s.run(admin, rekey); !strings.Contains(r.failure(), "could not join after a rekey") {
		s.t.Errorf("before the join, the rekey ends with %+v", r)
	}
	s.settle()
	if r := s.run(admin, rekey); r.status != 0 {
		s.t.Errorf("after the join, the rekey ends with %+v", r)
	}
}

// requireOracleToNotice asks the oracle at moments at which status must not exit with 0. The losses add up.
func (s *story) requireOracleToNotice() {
	for _, loss := range []struct {
		happen func()
		want   string
	}{
		{func() { s.secrets = []secret{{name: "early", value: "never stored"}} }, "lacks early"},
		{func() { s.imageIsDeleted() }, "no image"},
		{func() { s.dismiss(s.people[1]) }, "former key of bob can log in"},
		{func() { s.loseKey(s.people[1]) }, "former key of bob decrypts"},
		{func() { s.loseKey(s.people[2]) }, "do not unseal"},
		{func() { s.pass(3) }, "the last backup is from"},
		{func() { s.backupRots() }, "cannot decrypt the last backup"},
		{func() { s.deleteFile("keys/seed.key.age") }, "seed.key.age"},
		{func() { s.cloneIsCleaned() }, "no backup"},
	} {
		loss.happen()
		if err := s.checkRecoverable(s.onDuty.computer); !strings.Contains(hints.Render(err), loss.want) {
			s.t.Errorf("the oracle says %v, want %q", err, loss.want)
		}
	}
}
