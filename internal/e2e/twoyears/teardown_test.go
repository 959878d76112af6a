package twoyears

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/strongroom/strongroom/internal/base/commandline"
	"github.com/strongroom/strongroom/internal/reconcile"
)

const destroy = "imagebuild destroy prod"

func (p *process) destroy(ctx context.Context) error {
	r, err := p.openPlatform()
	if err != nil {
		return err
	}
	confirm := func(plan commandline.Plan) error {
		p.say(plan.String())
		return nil
	}
	remains, err := reconcile.Destroy(ctx, r, reconcile.Approval{Confirm: confirm})
	fmt.Fprintf(p.stdout, "%+v\n", remains)
	return err
}

func (s *story) expect(c *computer, line string, status int, text string) {
	s.t.Helper()
	if r := s.run(c, line); r.status != status || !strings.Contains(r.stdout+r.stderr, text) {
		s.t.Fatalf("%s has exited with %d, want %d and %q", line, r.status, status, text)
	}
}

func (s *story) expectMachines(count int) {
	s.t.Helper()
	if got := len(s.site.(*model).machines); got != count {
		s.t.Fatalf("there are %d machines, want %d", got, count)
	}
}

// requireRestoreAfterTeardown has a fresh clone destroy the cluster, which must keep a secret that no earlier backup has.
func (s *story) requireRestoreAfterTeardown() {
	s.requireUnmountedShareToBeNoticed()
	outdated := s.newComputer("bob", s.people[1].key)
	s.machinesCome()
	s.settle()
	s.expect(outdated, destroy, failed, "is outdated")
	s.expect(s.people[2].computer, destroy, failed, "only an admin")

	s.onDuty.computer = s.newComputer(s.onDuty.owner, s.onDuty.key)
	admin := s.onDuty.computer
	isDestruction := func(line string) bool { return strings.HasPrefix(line, "[") && strings.Contains(line, "DESTROY") }
	if r := s.runUntil(admin, destroy, isDestruction); r.status != interrupted {
		s.t.Fatalf("the interrupted teardown has exited with %d", r.status)
	}
	s.expectMachines(3)
	s.storeSecret()
	s.expect(admin, destroy, 0, "The last backup, prod.")
	s.expectMachines(0)
	s.expect(admin, destroy, 0, "Steps:0")
	s.expect(admin, up, failed, "the cluster prod was destroyed")
	s.expect(admin, "imagebuild status prod", 3, up+" --restore "+copies)
	s.expectMachines(0)

	s.publish(admin)
	stored := len(s.secrets)
	s.loseEverything()
	if len(s.secrets) != stored {
		s.t.Error("the last backup is older than the last secret")
	}
	if strings.Contains(s.onDuty.read("prod/up.state"), "teardown") {
		s.t.Error("the restored cluster is still recorded as destroyed")
	}
}

func (s *story) requireChoiceWithoutBackup() {
	admin := s.onDuty.computer
	s.pass(200) // The proofs of the shares are no longer recent.
	s.expect(admin, destroy, failed, "key shares that the backup requires are proven")
	s.pass(3)
	s.powerFails()
	s.expect(admin, destroy, failed, "which is 3 days old")
	s.expectMachines(1)
	s.expect(admin, destroy+" --no-backup", 0, "DATA MAY BE LOST")
	s.expectMachines(0)

	s.expect(admin, destroy+" --delete-backups", failed, "no machine has confirmed")
	s.expect(admin, destroy+" --delete-backups --allow-outdated", 0, "start an empty cluster")
	if left := admin.glob(copies + "/*"); !slices.Equal(left, admin.glob(markers)) {
		s.t.Errorf("these files are left: %q", left)
	}
	s.expect(admin, destroy+" --delete-backups", 0, "Steps:0")
	s.expect(admin, up, waitsForPeople, "must fetch their key share")
	s.expectMachines(1)
}
