package selfunseal

import (
	"bytes"
	"errors"
	"os"
	"os/exec"
	"path/filepath"
	"reflect"
	"slices"
	"strings"
	"testing"

	"github.com/strongroom/strongroom/internal/base/stored"
	"github.com/strongroom/strongroom/internal/testkit/must"
	"github.com/strongroom/strongroom/internal/testkit/tpmtest"
)

// The frozen files belong to the software TPM and the policies in testdata/cbeeee6f. Never change them.
const (
	earlierRelease = "cbeeee6f/remembered-shares" // written with systemd 257, during a rekey and an announcement
	withEnvelopes  = "with-envelopes"             // the same file after its migration
)

// frozenMachine returns a machine without a server.
func frozenMachine(t *testing.T, file string) *machine {
	t.Parallel()
	read := func(name string) []byte { return must.Get(os.ReadFile(filepath.Join("testdata", name))) }
	m := machineWith(t, tpmtest.StartFrom(t, read("cbeeee6f/tpm2-00.permall")))
	m.measure(boot{})
	m.write(PoliciesPath, read("cbeeee6f/tpm2-pcr-signature.json"))
	must.NoError(t, m.Data.WriteShares(read(file)))
	return m
}

func (m *machine) requireFrozenShares() {
	m.t.Helper()
	got, err := m.load(m.t.Context())
	must.NoError(m.t, err)
	want := &memory{
		Proven: set{{"alice", []byte("first")}, {"bob", []byte("second")}},
		Next:   set{{"carol", []byte("third")}}, NextRekey: "a rekey",
		pcrs: []string{UsualPCRs, sameCodePCRs}, loaded: got.loaded,
	}
	if !reflect.DeepEqual(got, want) {
		m.t.Fatalf("the node remembers %+v", got)
	}
}

// useCredential replaces the enrolled shares with a credential, as cbeeee6f made it.
func (m *machine) useCredential() {
	key := filepath.Join(m.t.TempDir(), "key.pem")
	must.NoError(m.t, os.WriteFile(key, []byte(must.Get(m.readSignedPolicy()).Key), 0o600))
	encrypt := exec.Command(program, "encrypt", "--with-key=tpm2-with-public-key", "--tpm2-pcrs="+UsualPCRs, "--tpm2-public-key="+key,
		"--tpm2-public-key-pcrs=11", "--timestamp=@1", "--name=strongroom.shares", "--tpm2-device="+m.Device, "-", "-")
	encrypt.Stdin = bytes.NewReader(must.Get(m.load(m.t.Context())).loaded)
	must.NoError(m.t, m.writeRecord(&record{Bindings: []binding{{PCRs: UsualPCRs, Credential: string(must.Get(encrypt.Output()))}}}))
}

func (m *machine) editFile(from, to string) {
	edited := strings.Replace(string(must.Get(m.Data.ReadShares())), from, to, 1)
	must.NoError(m.t, m.Data.WriteShares([]byte(edited)))
}

func TestOldSharesMigrateAndThenOpenDuringALockout(t *testing.T) {
	m := frozenMachine(t, earlierRelease)
	m.review(t.Context())
	m.setLockoutPassword()
	m.tpm.LockOut()
	m.measure(boot{})
	m.requireFrozenShares()
}

func TestOldEnvelopesOpen(t *testing.T) {
	frozenMachine(t, withEnvelopes).requireFrozenShares()
}

func TestMigrationDoesNotFollowAChangedMachine(t *testing.T) {
	m := frozenMachine(t, earlierRelease)
	m.tpm.CutPower()
	m.measure(boot{db: "not accepted yet"})
	m.review(t.Context())
	if pcrs := must.Get(m.load(t.Context())).pcrs; !slices.Equal(pcrs, []string{sameCodePCRs}) {
		t.Errorf("the bindings %q open", pcrs)
	}
	m.tpm.CutPower()
	m.measure(boot{})
	m.requireFrozenShares()
}

func TestEditedFileCannotMoveTheSharesToOtherPCRs(t *testing.T) {
	m := frozenMachine(t, withEnvelopes)
	usual := must.Get(m.readRecord()).Bindings[0]
	for name, added := range map[string]binding{
		"a renamed credential": {PCRs: sameCodePCRs, Credential: usual.Credential},
		"a renamed envelope":   {PCRs: sameCodePCRs, Envelope: usual.Envelope},
		"other content":        {PCRs: sameCodePCRs, Envelope: must.Get(m.sealEnvelope(t.Context(), []byte("{}"), sameCodePCRs))},
	} {
		must.NoError(t, m.writeRecord(&record{Bindings: []binding{usual, added}}))
		if pcrs := must.Get(m.load(t.Context())).pcrs; !slices.Equal(pcrs, []string{UsualPCRs}) {
			t.Errorf("with %s, the shares would be sealed to %q", name, pcrs)
		}
	}
}

func TestUnknownFieldsAreKeptUnlessTheyCouldBeReplacedShares(t *testing.T) {
	m := frozenMachine(t, earlierRelease)
	has := func(field string) bool { return bytes.Contains(must.Get(m.Data.ReadShares()), []byte(field)) }
	m.editFile(`"bindings":[{`, `"of_file":1,"bindings":[{"of_binding":2,`)
	kept, _ := m.review(t.Context())
	must.NoError(t, m.DropInterim())
	if !has("of_file") || !has("of_binding") {
		t.Error("the migration has dropped a field")
	}

	kept.loaded = []byte(`{"of_memory":3}`)
	must.NoError(t, m.save(t.Context(), kept))
	must.NoError(t, m.Rebind(t.Context(), UsualPCRs))
	if !has("of_file") || has("of_binding") {
		t.Errorf("the file is %s", must.Get(m.Data.ReadShares()))
	}
	if sealed := must.Get(m.load(t.Context())).loaded; !bytes.Contains(sealed, []byte("of_memory")) {
		t.Errorf("the sealed content is %s", sealed)
	}
}

func TestEnrolmentDoesNotReplaceALaterVersion(t *testing.T) {
	m := frozenMachine(t, withEnvelopes)
	m.editFile(`shares/v1`, `shares/v2`)
	before := must.Get(m.Data.ReadShares())
	_, err := m.Remember(t.Context(), "", "alice", bytes.Repeat([]byte("ab"), 33))
	if !errors.Is(err, stored.ErrNewer) || !bytes.Equal(must.Get(m.Data.ReadShares()), before) {
		t.Errorf("got %v, want a refusal and an unchanged file", err)
	}
}
