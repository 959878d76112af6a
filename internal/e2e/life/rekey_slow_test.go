//go:build slow

package life

import (
	"os"
	"path/filepath"
	"strings"
	"time"

	"github.com/strongroom/strongroom/internal/cluster/raftdata"
	"github.com/strongroom/strongroom/internal/testkit/eventually"
	"github.com/strongroom/strongroom/internal/testkit/must"
	"github.com/strongroom/strongroom/internal/testkit/servertest"
)

// tearRekey needs prod-1 as the active node.
func (s *story) tearRekey() {
	s.writer.Stop() // No backup contains the writes that follow it.
	backup := s.losePowerWithinLastProof()
	s.noticeTornRekey(filepath.Base(backup))
	s.restoreAfterTornRekey(backup)
	s.alice.sharesWith(s.bob, s.carol)
	s.writer.Resume()
}

// losePowerWithinLastProof switches the active node off after the first write of a rekey. It returns alice's copy of the backup.
func (s *story) losePowerWithinLastProof() (backup string) {
	alice := s.alice.logsIn()
	alice.does(`imagebuild rekey start prod --yes`)
	alice.does("imagebuild rekey approve prod --yes")
	s.bob.logsIn().does("imagebuild rekey approve prod --yes", "1 of 2 proofs")

	unplug := s.delayRaft("prod-1", 300*time.Millisecond)
	data := raftdata.Directory{Path: s.nodes[s.address(0)].Path(servertest.Product().Data)}
	old := must.Get(data.Barrier()).Digest
	proof := alice.begins("imagebuild rekey approve prod --yes")
	for range time.Tick(5 * time.Millisecond) {
		if must.Get(data.Barrier()).Digest != old {
			break
		}
		if proof.ended.Load() {
			s.t.Fatal("the last proof has not changed the keys")
		}
	}
	unplug()
	s.machines[0].cutPower()
	_ = proof.process.Process.Signal(os.Interrupt) // It may have ended already.
	proof.awaitEnd()

	copies := must.Get(filepath.Glob(s.alice.path(".config/strongroom/backups/*/*.snap.age")))
	if len(copies) != 1 {
		s.t.Fatalf("alice has the backups %q, want one", copies)
	}
	return copies[0]
}

func (s *story) noticeTornRekey(backup string) {
	const torn = "was torn"
	for _, i := range []int{1, 2} {
		survivor := s.nodes[s.address(i)]
		eventually.True(s.t, "the agent notices the tear by itself", patience, func() bool {
			return strings.Contains(survivor.Journal("--unit", "hostcheck.service"), torn)
		})
	}
	const needsAttention = 2
	shell := s.bob.logsIn()
	shell.gets(refused, "imagebuild rekey status", torn, backup)
	s.bob.gets(needsAttention, "imagebuild status prod", torn, backup)
	shell.gets(refused, "imagebuild snapshot take prod --yes", torn)
	for _, command := range []string{"restart", "reboot", "reset"} {
		shell.gets(refused, "imagebuild node "+command+" --yes --risk-quorum --node "+s.address(1), torn)
	}
	s.alice.gets(refused, up+" --replace-machine prod-1", torn, backup)
}

func (s *story) restoreAfterTornRekey(backup string) {
	for i := range s.machines {
		s.exchange(s.alice, i)
	}
	s.reconnect("prod-1") // Any earlier, the dead server's socket would deliver its next write.
	s.alice.sharesWith(s.bob)
	restore := up + " --restore " + backup
	s.alice.gets(waitsForPeople, restore+allAreLost)
	s.bob.does(unseal + " --node " + s.address(0))
	s.alice.gets(waitsForPeople, restore, "must unseal prod-2, prod-3")
	s.bob.does(unseal)
	s.completes(s.alice)
	s.alice.logsIn().does("imagebuild rekey status", "The shares of the bootstrap are valid")
}
