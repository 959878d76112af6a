package main

import (
	"bytes"
	"context"
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/strongroom/strongroom/internal/agent/operator/worker"
	"github.com/strongroom/strongroom/internal/cluster/raftdata"
	"github.com/strongroom/strongroom/internal/cluster/snapshot"
	"github.com/strongroom/strongroom/internal/node"
	"github.com/strongroom/strongroom/internal/testkit/must"
	"github.com/strongroom/strongroom/internal/testkit/servertest"
)

// laterWrites are the entries that a rekey of unseal keys writes after the first, in their order.
var laterWrites = [][]string{{"core/keyring"}, {"core/master", "core/root-key"}, {"core/shamir-kek"}, {"core/seal-config"}}

func (s *holderSite) reachLastProof() {
	s.fetchAll()
	s.admin.does(s.withoutCarol())
	s.carol.does("rekey approve")
	s.alice.does("rekey approve", "1 of 2 proofs")
}

// tearRekey puts the server into the place of a standby that survives the active node. It returns the data to the moment
// before the last proof, and renames the lost entries in the Raft log, which the server replays once it is unsealed.
func (s *holderSite) tearRekey(lost ...[]string) {
	s.reachLastProof()
	read := func(name string) []byte { return must.Get(os.ReadFile(filepath.Join(s.config.Data, name))) }
	files := map[string][]byte{}
	s.change(func() {
		s.custody.Reached = func(point string) error {
			if point == "before the last proof" {
				s.change(func() {
					files["vault.db"] = read("vault.db")
					files[raftdata.SeenKeysFile] = read(raftdata.SeenKeysFile)
				})
			}
			return nil
		}
	})
	s.dave.does("rekey approve")
	s.change(func() { s.custody.Reached = nil })
	s.server.Stop(os.Kill)
	log := read("raft/raft.db")
	for _, names := range lost {
		for _, name := range names {
			log = bytes.ReplaceAll(log, []byte(name), []byte(strings.ToUpper(name)))
		}
	}
	files["raft/raft.db"] = log
	for name, content := range files {
		must.NoError(s.t, os.WriteFile(filepath.Join(s.config.Data, name), content, 0o600))
	}
	s.start()
}

func (s *holderSite) repairRekey() {
	s.alice.cannot("rekey status", "was torn", "repair it with imagebuild rekey start")
	s.admin.does(s.withoutCarol())
	s.carol.cannot("rekey approve", "a rekey has replaced it")
	s.alice.does("rekey approve")
	s.dave.does("rekey approve")
	s.bob.does("rekey approve", "only the new shares are valid")
	s.alice.does("rekey status", "are valid")
}

func TestATornRekeyIsNoticedAfterEachWrite(t *testing.T) {
	t.Parallel()
	after := func(writes int, check func(*holderSite)) {
		t.Run(fmt.Sprint("unseal keys/", writes), func(t *testing.T) {
			t.Parallel()
			s := newHolderSite(t, servertest.Variable(), "")
			s.tearRekey(laterWrites[writes-1:]...)
			s.server.Unseal(t, s.first[0])
			s.server.Unseal(t, s.first[1])
			check(s)
		})
	}
	after(1, func(s *holderSite) {
		s.server.AwaitHealth(s.t, http.StatusOK)
		s.server.Write(s.t, "sys/rotate", nil, nil) // It writes the keyring and the root key, and repairs nothing.
		s.alice.cannot("rekey status", "no shares can bring a stopped server back")
		s.alice.cannot("rekey status --format json", `"valid_shares": null`, `"no-shares"`)
		s.admin.cannot(s.withoutCarol(), "restore the last backup")
		s.cutPower()
		s.alice.cannot("unseal", "was torn")
		for i, other := range []*person{s.bob, s.dave} { // the old shares, and the new ones
			s.alice.does("unseal --unchecked --share " + s.alice.envelopes()[i].File)
			other.cannot("unseal --unchecked --share " + other.envelopes()[0].File)
		}
	})
	after(2, func(s *holderSite) {
		s.server.AwaitHealth(s.t, http.StatusServiceUnavailable) // It seals itself instead of becoming active.
		s.cutPower()
		s.alice.cannot("unseal", "no shares can bring a stopped server back")
	})
	for _, writes := range []int{3, 4} {
		after(writes, func(s *holderSite) {
			s.server.AwaitHealth(s.t, http.StatusOK)
			s.repairRekey()
			s.cutPower()
			s.unsealWith(s.bob, s.dave)
		})
	}
	t.Run("recovery keys", func(t *testing.T) {
		t.Parallel()
		seal := servertest.Dev(t, servertest.Binary(t, servertest.Vault), servertest.DevOptions{})
		s := newHolderSite(t, servertest.Variable(), seal.TransitSeal(t, "unseal"))
		s.tearRekey([]string{"core/recovery-config"})
		s.server.AwaitHealth(t, http.StatusOK)
		s.repairRekey()

		seal.Write(t, "transit/keys/unseal/rotate", nil, nil) // The server then encrypts the recovery key again.
		s.cutPower()
		s.server.AwaitHealth(t, http.StatusOK)
		s.alice.does("rekey status", "are valid")
	})
}

func TestTheLastProofWaitsForABackupOffTheNodes(t *testing.T) {
	t.Parallel()
	s := newHolderSite(t, servertest.Variable(), "")
	backUpTo := func(sinks ...snapshot.SinkResult) {
		s.change(func() {
			s.backups = &node.Snapshot{}
			s.custody.Backup = func(context.Context, *worker.Call) (snapshot.Result, error) {
				return snapshot.Result{Sinks: sinks}, nil
			}
		})
	}
	const archive = "prod.20261122T203000Z.0a1b2c3d.snap.age"
	uncopied := snapshot.SinkResult{Sink: "file:/missing", Archive: archive, Stored: true}
	s.reachLastProof()
	backUpTo(snapshot.SinkResult{Sink: "s3://backups", Error: "access denied"})
	s.dave.cannot("rekey approve", "was not used", "access denied", "--no-backup")
	backUpTo(uncopied)
	s.dave.cannot("rekey approve", "was not used")
	s.dave.does("rekey status", "1 of 2 proofs")
	s.dave.does("rekey approve --no-backup", "going on without a backup", "only the new shares are valid")

	backUpTo(uncopied, snapshot.SinkResult{Sink: "s3://backups", Archive: archive, Stored: true})
	s.admin.does(s.withoutCarol())
	s.alice.does("rekey approve")
	s.dave.does("rekey approve")
	s.bob.does("rekey approve", archive+" is in s3://backups", "only the new shares are valid")
}
