package selfunseal

import (
	"bytes"
	"errors"
	"io"
	"os"
	"path/filepath"
	"testing"

	"github.com/google/go-tpm/tpm2"
	"github.com/google/go-tpm/tpm2/transport"

	"github.com/strongroom/strongroom/internal/catalogue/unsealstate"
	"github.com/strongroom/strongroom/internal/testkit/must"
)

// swtpm locks out after three failures.
func TestNodeUnsealsItselfAfterEveryPowerCut(t *testing.T) {
	m := enrolledMachine(t)
	m.setLockoutPassword()
	for range 5 {
		m.boot(boot{})
		m.restart()
		m.requireUnseals()
	}
	if failures := m.tpm.Failures(); failures > 0 {
		t.Errorf("the TPM has counted %d power cuts", failures)
	}
}

func TestLockedOutNodeOfTheEarlierReleaseMigrates(t *testing.T) {
	m := enrolledMachine(t)
	m.useCredential()
	m.tpm.LockOut()
	m.boot(boot{image: "this release"})
	m.restart()
	m.requireUnseals()
	if must.Get(m.readRecord()).Bindings[0].Envelope == nil {
		t.Fatal("the node has not migrated")
	}

	m.server.AwaitServing(t)
	id, shares, finish := m.beginRekey(3, 2)
	m.enrol(id, shares[:2])
	finish()
	m.require(unsealstate.Ready)
	if must.Get(m.readRecord()).Bindings[0].Credential != "" {
		t.Error("the replaced shares are still in their credential")
	}
	m.boot(boot{})
	m.restart()
	m.requireUnseals()
}

func TestLockoutWithAPasswordDelaysOnlyTheCredential(t *testing.T) {
	m := enrolledMachine(t)
	m.useCredential()
	m.setLockoutPassword()
	m.tpm.LockOut()
	m.boot(boot{})
	m.restart()
	m.requireNoShare("has a lockout password")
	m.enrol("", m.shares[:2])
	m.requireUnseals()

	m.changeLockoutPassword(lockoutPassword, "") // This fails if the node has tried a wrong one.
	m.require(unsealstate.Ready)
}

func TestInterruptedMigrationIsRepeated(t *testing.T) {
	m := frozenMachine(t, earlierRelease)
	before := must.Get(m.Data.ReadShares())
	for range 5 {
		kept := must.Get(m.load(t.Context()))
		m.tpm.CutPower()
		if m.migrate(t.Context(), kept) == nil {
			t.Fatal("the node has migrated although the TPM had lost its PCRs")
		}
		if !bytes.Equal(must.Get(m.Data.ReadShares()), before) {
			t.Fatal("the file has changed")
		}
		m.measure(boot{})
	}
	must.NoError(t, os.WriteFile(filepath.Join(m.Data.Path, ".partial-remembered-shares"), before[:100], 0o600))
	m.review(t.Context())
	m.setLockoutPassword()
	m.tpm.LockOut()
	m.measure(boot{})
	m.requireFrozenShares()
}

func TestSealedKeyIsNeitherOnTheBusNorOpenedByAPassword(t *testing.T) {
	m := frozenMachine(t, earlierRelease)
	key := bytes.Repeat([]byte("key!"), keySize/4)
	p := must.Get(m.policyFor(UsualPCRs))
	must.NoError(t, m.useStorageKey(t.Context(), func(parent storageKey) error {
		bus := &recordedBus{TPM: parent.tpm}
		parent.tpm = bus
		sealed := must.Get(parent.seal(key, p))
		if !bytes.Equal(must.Get(parent.unseal(sealed, p)), key) {
			t.Error("the TPM returns another key")
		}
		if bytes.Contains(bus.traffic, key) {
			t.Error("the key was sent in clear")
		}
		object := must.Get(parent.load(sealed))
		_, err := tpm2.Unseal{ItemHandle: tpm2.NamedHandle{Handle: object.ObjectHandle, Name: object.Name}}.Execute(bus)
		if !errors.Is(err, tpm2.TPMRCAuthUnavailable) {
			t.Errorf("the empty password gives %v", err)
		}
		return nil
	}))
}

type recordedBus struct {
	transport.TPM
	traffic []byte
}

func (b *recordedBus) Send(command []byte) ([]byte, error) {
	b.traffic = append(b.traffic, command...)
	response, err := b.TPM.Send(command)
	b.traffic = append(b.traffic, response...)
	return response, err
}

const lockoutPassword = "set by an earlier owner"

func (m *machine) setLockoutPassword() { m.changeLockoutPassword("", lockoutPassword) }

func (m *machine) changeLockoutPassword(from, to string) {
	m.tpm.Use(func(tpm io.ReadWriter) {
		must.Get(tpm2.HierarchyChangeAuth{
			AuthHandle: tpm2.AuthHandle{Handle: tpm2.TPMRHLockout, Auth: tpm2.PasswordAuth([]byte(from))},
			NewAuth:    tpm2.TPM2BAuth{Buffer: []byte(to)},
		}.Execute(transport.FromReadWriter(tpm)))
	})
}
