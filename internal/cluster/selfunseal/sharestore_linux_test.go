package selfunseal

import (
	"bytes"
	"context"
	"encoding/hex"
	"errors"
	"io"
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"net/url"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync/atomic"
	"syscall"
	"testing"
	"time"

	"github.com/strongroom/strongroom/internal/catalogue/unsealstate"
	"github.com/strongroom/strongroom/internal/cluster/keyshares"
	"github.com/strongroom/strongroom/internal/cluster/raftdata"
	"github.com/strongroom/strongroom/internal/testkit/eventually"
	"github.com/strongroom/strongroom/internal/testkit/must"
	"github.com/strongroom/strongroom/internal/testkit/servertest"
	"github.com/strongroom/strongroom/internal/vault"
)

func TestHoldersEnrolARunningServerOneAfterTheOther(t *testing.T) {
	m := newMachine(t)
	m.require(unsealstate.Unenrolled)
	for range 2 {
		state := must.Get(m.Remember(t.Context(), "", "alice", []byte(m.shares[0])))
		if state.Condition != unsealstate.Unenrolled || !slices.Equal(state.Given, []string{"alice"}) || state.Required != 2 {
			t.Fatalf("after alice the state is %+v", state)
		}
	}
	m.boot(boot{})
	m.restart()
	m.requireNoShare("too few key holders")

	mistyped := must.Get(keyshares.Decode([]byte(m.shares[1])))
	mistyped[0]++
	if _, err := m.Remember(t.Context(), "", "bob", hex.AppendEncode(nil, mistyped)); !errors.Is(err, errWrongShare) {
		t.Fatalf("a wrong share gives %v", err)
	}
	m.enrol("", m.shares)
	if kept := must.Get(m.load(t.Context())); len(kept.Proven) != 2 || len(kept.Next) != 0 {
		t.Errorf("the node keeps %d and %d shares, want only the two that it needs", len(kept.Proven), len(kept.Next))
	}
	for _, share := range m.shares {
		if bytes.Contains(must.Get(m.Data.ReadShares()), []byte(share)) {
			t.Error("the file contains a share")
		}
	}
	m.server.Unseal(t, hex.EncodeToString(mistyped)) // Every client can do this.
	m.requireUnseals()
}

func TestOnlyTheEnrolledMachineWithAnImageForSharesUnseals(t *testing.T) {
	m := enrolledMachine(t)
	m.restart()
	enrolled := must.Get(os.ReadFile(m.path(PoliciesPath)))
	for _, b := range []boot{{db: "Secure Boot is off"}, {added: "init=/bin/sh"}, {image: "same maker", plain: true}} {
		m.boot(b)
		m.requireNoShare(tpmRefuses)
	}
	m.write(PoliciesPath, enrolled) // The signatures are public, so any image can present them.
	m.requireNoShare(tpmRefuses)

	other := emptyMachine(t)
	m.boot(boot{})
	m.Device = other.Device
	m.requireNoShare(tpmRefuses)
	m.Device = m.tpm.Device()

	m.write(smbiosPath, []byte("\x0b\x05\x00io.systemd.credential:tmpfiles.extra=x\x00"))
	m.requireNoShare("SMBIOS")
	m.require(unsealstate.Unreadable)
	m.write(smbiosPath, []byte("\x0b\x05\x00a vendor's text\x00"))

	m.boot(boot{image: "the next one"})
	m.requireUnseals()
}

func TestHoldersUnsealAndEnrolAgainAfterTheTPMHasRefused(t *testing.T) {
	m := enrolledMachine(t)
	m.boot(boot{db: "changed"})
	m.restart()
	m.unsealByHand()
	m.require(unsealstate.Unreadable)
	m.enrol("", m.shares[1:])
	m.require(unsealstate.Ready)

	must.NoError(t, m.Data.WriteShares([]byte("{")))
	m.require(unsealstate.Unreadable)
	m.enrol("", m.shares[1:])
	m.restart()
	m.requireUnseals()
}

func TestSealOutlastsARestartUntilHoldersUndoIt(t *testing.T) {
	m := enrolledMachine(t)
	m.server.Write(t, "sys/seal", nil, nil)
	m.requireNoShare("") // systemd starts the unit again whenever somebody starts the running server.

	stopped, stop := context.WithCancel(t.Context())
	stop()
	m.watcher.Run(stopped)
	m.restart()
	m.requireNoShare("sealed while it ran")
	m.enrol("", m.shares[:1])
	m.require(unsealstate.Held)

	m.unsealByHand()
	m.require(unsealstate.Ready)
	m.restart()
	m.require(unsealstate.Ready)
	m.requireUnseals()
}

func TestRekeyByOtherMeansIsNoticedWhileTheServerRuns(t *testing.T) {
	m := enrolledMachine(t)
	m.server.Write(t, "sys/rotate", nil, nil)
	m.require(unsealstate.Ready)
	id, shares, finish := m.beginRekey(1, 1)
	finish()
	m.require(unsealstate.Outdated)
	m.restart()
	m.requireNoShare("outdated")
	m.enrol(id, shares)
	m.requireUnseals()
}

func TestPowerCutBeforeOrAfterTheEndOfARekeyNeedsNobody(t *testing.T) {
	m := enrolledMachine(t)
	id, shares, _ := m.beginRekey(3, 2)
	m.enrol(id, shares[:2])
	m.restart()
	m.requireUnseals()
	m.server.AwaitServing(t)

	id, shares, finish := m.beginRekey(5, 4)
	m.enrol(id, shares[:4])
	finish()
	m.restart()
	m.requireUnseals()
	if kept := must.Get(m.load(t.Context())); len(kept.Proven) != 4 || len(kept.Next) != 0 {
		t.Errorf("the node keeps %d and %d shares, want only the four new ones", len(kept.Proven), len(kept.Next))
	}
}

func TestRememberedSharesServeNoJoin(t *testing.T) {
	leader := enrolledMachine(t)
	m := emptyMachine(t)
	m.enrol("", leader.shares[:2])
	m.server.Write(t, "sys/storage/raft/join", map[string]string{"leader_api_addr": leader.config.URL()}, nil)
	m.requireNoShare("too few key holders")

	// Shares that have once opened data do not serve either, if that data is gone.
	emptied := *m.ShareStore
	emptied.Device = leader.Device
	emptied.Data.Path = t.TempDir()
	must.NoError(t, emptied.Data.WriteShares(must.Get(leader.Data.ReadShares())))
	(&machine{ShareStore: &emptied, t: t, config: m.config}).requireNoShare("outdated")

	for _, share := range leader.shares[:2] {
		must.Get(keyshares.Unseal(t.Context(), m.client(), []byte(share), false))
	}
	m.require(unsealstate.Ready)
}

func TestRememberedSharesServeNoMigrationOfTheSeal(t *testing.T) {
	m := enrolledMachine(t)
	transit := servertest.Dev(t, servertest.Binary(t, servertest.Vault), servertest.DevOptions{}).TransitSeal(t, "seal")
	migrate := func(seal string) {
		for _, share := range m.shares[:2] {
			must.Get(keyshares.Unseal(t.Context(), m.client(), []byte(share), true))
		}
		m.server.AwaitServing(t)
		eventually.True(t, "the seal is "+seal, time.Minute, func() bool { return must.Get(m.Data.Barrier()).Shamir == (seal == "shamir") })
	}
	m.config.Extra = transit
	m.restart()
	m.requireNoShare("migration")
	migrate("transit")
	m.require(unsealstate.Outdated)

	// Vault may store its root key in another format after this.
	m.config.Extra = strings.Replace(transit, "{", "{\ndisabled = true\n", 1)
	m.restart()
	migrate("shamir")
	m.require(unsealstate.Ready)
}

func TestSharesFollowOnlyAnAnnouncedChange(t *testing.T) {
	m := enrolledMachine(t)
	m.restart()
	must.NoError(t, m.Rebind(t.Context(), UsualPCRs, sameCodePCRs))
	if m.Rebind(t.Context(), UsualPCRs, "12") == nil {
		t.Error("the shares follow a change that pins neither keys nor code")
	}

	// A holder's request in the meantime must not bind the shares to a state that nobody has accepted.
	m.boot(boot{db: "Secure Boot is off"})
	m.enrol("another rekey", m.shares[:1])
	m.boot(boot{db: "Secure Boot is off", image: "an imitation"})
	m.requireNoShare(tpmRefuses)

	m.boot(boot{db: "new"})
	must.NoError(t, m.Rebind(t.Context(), UsualPCRs))
	m.boot(boot{})
	m.requireNoShare(tpmRefuses)

	m.boot(boot{db: "new"})
	must.NoError(t, m.Rebind(t.Context(), UsualPCRs, sameCodePCRs))
	m.boot(boot{db: "a stranger's"})
	must.NoError(t, m.DropInterim())
	m.requireNoShare(tpmRefuses)
	m.boot(boot{db: "new", image: "the next one"})
	m.requireUnseals()
}

func TestForgettingAndResetsOverwriteTheShares(t *testing.T) {
	m := enrolledMachine(t)
	sealed := must.Get(m.Data.ReadShares())
	requireOverwritten := func(by string, change func()) {
		must.NoError(t, m.Data.WriteShares(sealed))
		blocks := must.Get(os.Open(filepath.Join(m.Data.Path, raftdata.SharesFile)))
		defer blocks.Close()
		change()
		if left := must.Get(io.ReadAll(blocks)); !bytes.Equal(left, make([]byte, len(sealed))) {
			t.Errorf("%s has not overwritten the old file", by)
		}
	}
	requireOverwritten("a new file", func() { m.enrol("another rekey", m.shares[:1]) })
	m.server.Stop(syscall.SIGKILL)
	for _, step := range []raftdata.Step{raftdata.Forget, raftdata.SetAside, raftdata.Destroy} {
		requireOverwritten(string(step), func() { must.Get(m.Data.Do(raftdata.Request{Step: step})) })
		m.require(unsealstate.Unenrolled)
	}
}

// The recovery key opens the partition, and so does an image without self_unseal.
func TestEditedFileCannotWeakenTheNextSealing(t *testing.T) {
	m := enrolledMachine(t)
	edited := must.Get(m.readRecord())
	edited.Bindings[0].PCRs = "12"
	must.NoError(t, m.writeRecord(edited))
	m.enrol("", m.shares[:2])
	m.boot(boot{db: "Secure Boot is off"})
	m.restart()
	m.requireNoShare(tpmRefuses)
}

func TestSealIsRecordedWhileAnEnrolmentWaitsForTheTPM(t *testing.T) {
	m := enrolledMachine(t)
	m.server.Write(t, "sys/seal", nil, nil)
	unlock := must.Get(m.Data.LockShares())
	var looked atomic.Bool
	go func() {
		m.watcher.lookAtSeal(t.Context())
		looked.Store(true)
	}()
	eventually.True(t, "the watcher has looked", time.Minute, looked.Load)
	unlock()
	m.restart()
	m.requireNoShare("sealed while it ran")
}

// A client stops working when the certificate that it has pinned is renewed, which is likely after a long power cut.
func TestUnsealingOutlastsItsFirstClient(t *testing.T) {
	m := enrolledMachine(t)
	m.restart()
	proxy := httputil.NewSingleHostReverseProxy(must.Get(url.Parse(m.config.URL())))
	var used atomic.Bool
	once := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if used.Swap(true) {
			panic(http.ErrAbortHandler)
		}
		proxy.ServeHTTP(w, r)
	}))
	defer once.Close()
	must.NoError(t, m.Unseal(t.Context(), func() (*vault.Client, error) {
		if used.Load() {
			return m.connect()
		}
		return vault.New(vault.Options{Address: once.URL, Timeout: time.Minute}), nil
	}))
	m.server.AwaitServing(t)
}
