//go:debug tlsmlkem=0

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

func TestTwoYearsOnTheModel(t *testing.T) {
	programs := installStandIns(t)
	template := filepath.Join(t.TempDir(), "template")
	onModel(t, programs, 0, func(s *story) { s.makeTemplate(template) })
	useEmptyMirror(t, &computer{home: template})

	for _, seed := range testsuite.Seeds(t, seedsVariable, testsuite.Choose("2-3", "1-80")) {
		t.Run(fmt.Sprint("seed ", seed), func(t *testing.T) {
			onModel(t, programs, seed, func(s *story) { s.play(template) })
		})
	}
	t.Run("new machines join before a rekey", func(t *testing.T) {
		onModel(t, programs, 0, func(s *story) {
			s.begin(template)
			s.settle()
			s.requireJoinBeforeRekey()
		})
	})
	t.Run("up delivers credentials, and keeps revocations", func(t *testing.T) {
		onModel(t, programs, 0, func(s *story) {
			s.begin(template)
			s.settle()
			s.requireUpToDeliverTheClientsCertificate(s.site.(*model))
			s.requireUpToSendChangedCredentials(s.site.(*model))
			s.requireUpToKeepARevocation(s.site.(*model))
		})
	})
	for name, play := range map[string]func(*story){
		"a destroyed cluster comes back":            (*story).requireRestoreAfterTeardown,
		"a teardown that cannot back up asks first": (*story).requireChoiceWithoutBackup,
		"only a real restore reaches the database":  (*story).requireOnlyARealRestoreToReachTheDatabase,
	} {
		t.Run(name, func(t *testing.T) {
			onModel(t, programs, 0, func(s *story) {
				s.begin(template)
				s.settle()
				play(s)
			})
		})
	}
	t.Run("the oracle notices each loss", func(t *testing.T) {
		onModel(t, programs, 0, func(s *story) {
			s.begin(template)
			s.settle()
			s.requireOracleToNotice()
		})
	})
	if !testsuite.Slow {
		return
	}
	for _, a := range absences {
		t.Run(a.name, func(t *testing.T) { onModel(t, programs, 0, func(s *story) { a.play(s, template) }) })
	}
	t.Run("former holders unseal an old backup", func(t *testing.T) {
		onModel(t, programs, 0, func(s *story) { s.requireFormerHoldersToUnseal(template) })
	})
	t.Run("status calls due what up would do", func(t *testing.T) {
		onModel(t, programs, 0, func(s *story) {
			s.begin(template)
			s.requireStatusToAgreeWithUp()
		})
	})
	t.Run("the company signs the root CA", func(t *testing.T) {
		onModel(t, programs, 0, func(s *story) {
			s.begin(template)
			s.requireCompanyToBeTrusted()
		})
	})
	t.Run("the root CA is constrained", func(t *testing.T) {
		onModel(t, programs, 0, func(s *story) {
			s.begin(template)
			s.requireConstraintsToHold()
		})
	})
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
