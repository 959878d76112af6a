package source

import (
	"bytes"
	"crypto"
	"fmt"
	"os"
	"slices"
	"strings"
	"testing"

	"github.com/strongroom/strongroom/internal/base/digest"
	"github.com/strongroom/strongroom/internal/catalogue/slotstate"
	"github.com/strongroom/strongroom/internal/node"
	"github.com/strongroom/strongroom/internal/node/keystore"
	"github.com/strongroom/strongroom/internal/node/seed"
	"github.com/strongroom/strongroom/internal/node/slot"
	"github.com/strongroom/strongroom/internal/testkit/must"
)

const sealToken = "strongroom.seal.token"

var rackSeed = texts{seed.Config: seedHCL, node.CredentialOperatorCA: "public CA", node.CredentialKey: "SECRET-key", sealToken: "SECRET-token"}

// racked is a machine with encrypted data, and a seed on its own disk.
type racked struct {
	*seeded
	partition string // the encrypted one
	original  []byte
}

func newRacked(t *testing.T) *racked {
	m := &racked{seeded: newSeeded(t), partition: t.TempDir()}
	m.original = m.image(rackSeed, testKey(1))
	m.trustKeys(testKey(1))
	m.put(keystore.UnitPath, nil)
	m.attach("vda4", m.original)
	must.NoError(t, os.MkdirAll(m.path("/dev/disk/by-partlabel"), 0o755))
	must.NoError(t, os.Symlink("../../vda4", m.path(seedPartition)))
	m.boot()
	return m
}

func (m *racked) cutPower() {
	must.NoError(m.t, os.RemoveAll(m.path("/run")))
	m.put("/run/hostcheck/.keep", nil)
}

// boot expects the whole seed.
func (m *racked) boot() {
	m.t.Helper()
	m.cutPower()
	must.NoError(m.t, keystore.Store{Root: m.Root}.Unlock(m.partition))
	m.finds("cidata@vda4:node.hcl")
	for _, name := range []string{node.CredentialOperatorCA, node.CredentialKey, sealToken} {
		if got, err := os.ReadFile(m.path(credentialStore + "/" + name)); string(got) != rackSeed[name] {
			m.t.Fatalf("%s: got %q, %v", name, got, err)
		}
	}
}

func (m *racked) disk() []byte { return must.Get(os.ReadFile(m.path(seedPartition))) }

// move expects that exactly the bytes of the secrets are overwritten.
func (m *racked) move() {
	m.t.Helper()
	must.NoError(m.t, m.MoveSecrets(m.t.Context()))
	want := m.original
	for _, secret := range []string{rackSeed[node.CredentialKey], rackSeed[sealToken]} {
		want = bytes.ReplaceAll(want, []byte(secret), make([]byte, len(secret)))
	}
	if !bytes.Equal(m.disk(), want) || strings.Contains(m.log.String(), "SECRET") {
		m.t.Fatalf("the partition is not the seed without its secrets, or the log shows one:\n%s", &m.log)
	}
}

func TestMoveSurvivesAPowerCutAtEveryByte(t *testing.T) {
	m := newRacked(t)
	m.move()
	blank := m.disk()
	for at := range blank {
		if blank[at] == m.original[at] {
			continue
		}
		// A disk may write in any order, and may leave garbage where it was writing.
		for _, torn := range [][]byte{
			slices.Concat(blank[:at], m.original[at:]),
			slices.Concat(m.original[:at], []byte{0xff}, blank[at+1:]),
		} {
			m.attach("vda4", torn)
			m.boot()
			m.move()
		}
	}
	m.boot()
	m.move()
}

func TestSeedStaysWholeIfAnEarlierStepFails(t *testing.T) {
	for obstacle, file := range map[string]string{keystore.Directory: keystore.Directory, MovedPath: MovedPath + "/file"} {
		m := newRacked(t)
		m.put(file, nil)
		if err := m.MoveSecrets(t.Context()); err == nil || !bytes.Equal(m.disk(), m.original) {
			t.Fatalf("%s cannot be written: got %v, or the seed has changed", obstacle, err)
		}
		must.NoError(t, os.RemoveAll(m.path(obstacle)))
		m.boot()
		m.move()
		m.boot()
	}
}

func TestSeedStaysWholeWhileALaterBootMayNeedIt(t *testing.T) {
	running := strings.Repeat("ab", 32)
	withSlots := func(t *testing.T) *racked {
		m := newRacked(t)
		m.put(slotstate.ServerPath, nil)
		m.put("/proc/cmdline", []byte("roothash="+running))
		m.put(slot.EntriesDir+"/2-abababababab.efi", nil)
		return m
	}
	withSlots(t).move()
	for name, prepare := range map[string]func(*racked){
		"a trial":            func(m *racked) { m.put(slotstate.Path, []byte(`{"trial":{"root_hash":"`+running+`"}}`)) },
		"a staged image":     func(m *racked) { m.put(slotstate.Path, []byte(`{"staged":{"root_hash":"cd"}}`)) },
		"a damaged record":   func(m *racked) { m.put(slotstate.Path, []byte("{")) },
		"the previous entry": func(m *racked) { m.put(slot.EntriesDir+"/1-cdcdcdcdcdcd.efi", nil) },
		"no encryption":      func(m *racked) { must.NoError(m.t, os.Remove(m.path(keystore.UnitPath))) },
		"no partition yet": func(m *racked) {
			m.cutPower()
			must.NoError(m.t, keystore.Store{Root: m.Root}.Begin())
			m.finds("cidata@vda4:node.hcl")
		},
		"another machine's disk": func(m *racked) {
			m.attach("vdb4", m.image(texts{node.CredentialKey: "other"}, testKey(1)))
			m.fails("differ in")
		},
	} {
		t.Run(name, func(t *testing.T) {
			m := withSlots(t)
			prepare(m)
			must.NoError(t, m.MoveSecrets(t.Context()))
			if !bytes.Equal(m.disk(), m.original) {
				t.Error("the seed has changed")
			}
		})
	}
}

func TestSeedWithoutItsStoreStillGivesWhatIsPublic(t *testing.T) {
	m := newRacked(t)
	m.move()
	for _, replaced := range []bool{false, true} {
		m.cutPower()
		if replaced {
			store := keystore.Store{Root: m.Root}
			must.NoError(t, store.Unlock(t.TempDir()))
			must.NoError(t, store.Write(seedSecret, []byte(`{"`+sealToken+`":"b3RoZXI="}`)))
		}
		m.finds("cidata@vda4:node.hcl")
		c := must.Get(m.collected())
		if !slices.Equal(c.Credentials, []string{node.CredentialOperatorCA}) || len(c.Secrets.Withheld) != 2 {
			t.Errorf("got the credentials %v and %+v", c.Credentials, c.Secrets)
		}
	}
}

func TestSignatureStillCoversAMovedSeed(t *testing.T) {
	m := newRacked(t)
	m.move()
	m.attach("vda4", bytes.Replace(m.disk(), []byte("public CA"), []byte("other  CA"), 1))
	m.cutPower()
	m.fails("changed after it was signed")
	digests := must.Get(os.ReadFile(m.path(MovedPath)))
	m.put(MovedPath, fmt.Appendf(nil, `{%q:%q,%s`, node.CredentialOperatorCA, digest.Bytes([]byte("public CA")), digests[1:]))
	m.fails("changed after it was signed")
}

func FuzzDigestsNeverAdmitOtherContent(f *testing.F) {
	image := must.Get(seed.Image(map[string][]byte{sealToken: []byte("signed")}, testKey(1)))
	files := must.Get(packed(image).Files())
	files[sealToken] = []byte("other")
	for _, content := range []string{"signed", "other"} {
		f.Add(fmt.Appendf(nil, `{%q:%q}`, sealToken, digest.Bytes([]byte(content))))
	}
	f.Fuzz(func(t *testing.T, digests []byte) {
		m := newSeeded(t)
		m.put(MovedPath, digests)
		if got, _, _ := m.complete(files, []crypto.PublicKey{testKey(1).Public()}); got[sealToken] != nil {
			t.Errorf("got %q", got[sealToken])
		}
	})
}

func TestStoreVerifiesTheSeedWithoutTheDigests(t *testing.T) {
	m := newRacked(t)
	m.move()
	for _, damaged := range []string{"", fmt.Sprintf(`{%q:%q}`, sealToken, digest.Bytes(nil))} {
		m.put(MovedPath, []byte(damaged))
		m.boot()
	}
}

func TestStatusShowsSecretsThatHaveNotMoved(t *testing.T) {
	for name, obstacle := range map[string]string{"it fails": keystore.Directory, "it waits": slotstate.ServerPath} {
		m := newRacked(t)
		expectNotice := func(want bool) {
			t.Helper()
			_ = m.MoveSecrets(t.Context()) // Other tests judge the error.
			if got := node.Notices(m.Root); strings.Contains(fmt.Sprint(got), "still readable") != want {
				t.Errorf("%s: got the notices %q", name, got)
			}
		}
		m.put(obstacle, nil)
		expectNotice(true)
		must.NoError(t, os.Remove(m.path(obstacle)))
		expectNotice(false)
		m.put(slotstate.ServerPath, nil) // A later reason to wait does not matter.
		expectNotice(false)
	}
}
