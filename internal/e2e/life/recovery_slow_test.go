//go:build slow

package life

import (
	"strings"
	"time"

	"github.com/strongroom/strongroom/internal/testkit/eventually"
)

const recovery = "imagebuild node recover prod --yes"

func (s *story) recoverFirstNode() {
	s.alice.sharesWith(s.bob, s.carol)
	shell := s.alice.logsIn()
	s.writer.Stop()
	time.Sleep(time.Second) // A recovery loses a write that has not reached the first node yet.
	s.machines[1].cutPower()
	s.machines[2].cutPower()
	eventually.True(s.t, "the first node is recovered", patience, func() bool { return shell.begins(recovery).awaitEnd() == 0 })
	s.alice.does(unseal)
	s.bob.does(unseal)
	s.writer.Resume()
}

func (s *story) losePowerAndKnow() {
	s.machines[0].cutPower()
	s.alice.gets(waitsForPeople, up, "Switch prod-1 on.", "left prod-2 out. Keep its disk", "left prod-3 out. Keep its disk")
	s.bob.does(unseal)
	if !strings.Contains(s.alice.reads("prod/up.state"), `"left_out": true`) {
		s.t.Error("the directory does not record the recovery")
	}
}

func (s *story) losePowerUnaware() {
	s.machines[0].cutPower()
	s.carol.gets(waitsForPeople, up, "Switch prod-1, prod-2, prod-3 on.", "left prod-2 out", "must unseal prod-1.")
	s.bob.gets(refused, unseal+" --node "+s.address(1), "a recovery has left this node out")
	s.bob.does(unseal, "needs no share")
	s.carol.git("reset", "--hard") // alice's copy records the recovery too.
}

// bringBackLeftOut also shows that the Raft port opens for the successors.
func (s *story) bringBackLeftOut() {
	s.alice.gets(refused, up+" --replace-machine prod-2", "may contain writes", "prod-2 has your share", "prod-2 has been replaced", "prod-3 is not a member")
	s.bob.does(unseal)
	s.alice.logsIn().does(recovery, "set the data aside")
	s.alice.gets(waitsForPeople, up)
	s.bob.does(unseal)
	s.completes(s.alice)
}
