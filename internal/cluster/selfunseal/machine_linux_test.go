package selfunseal

import (
	"cmp"
	"crypto/rand"
	"crypto/rsa"
	"log/slog"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/catalogue/unsealstate"
	"github.com/strongroom/strongroom/internal/cluster/raftdata"
	"github.com/strongroom/strongroom/internal/image/measure"
	"github.com/strongroom/strongroom/internal/testkit/must"
	"github.com/strongroom/strongroom/internal/testkit/nstest"
	"github.com/strongroom/strongroom/internal/testkit/servertest"
	"github.com/strongroom/strongroom/internal/testkit/tpmtest"
	"github.com/strongroom/strongroom/internal/vault"
)

const tpmRefuses = "the TPM does not release the shares"

// machine has a real server, a software TPM and the real systemd-creds.
type machine struct {
	*ShareStore
	t       *testing.T
	tpm     *tpmtest.TPM
	config  servertest.Config
	server  *servertest.Server
	watcher *Watcher
	token   string
	shares  []string // three, of which two are required
}

// boot is what a machine measures. The zero value is the enrolled state.
type boot struct {
	db, image, added string
	plain            bool // the image is baked without self_unseal
}

var policyKey = sync.OnceValue(func() measure.PolicyKey {
	return must.Get(measure.NewPolicyKey(must.Get(rsa.GenerateKey(rand.Reader, 2048))))
})

var policyKeyWithShares = sync.OnceValue(func() measure.PolicyKey { return must.Get(policyKey().WithShares()) })

func machineWith(t *testing.T, tpm *tpmtest.TPM) *machine {
	nstest.NeedRoot(t)
	m := &machine{t: t, tpm: tpm, config: servertest.Config{NodeID: rand.Text(), Data: t.TempDir(), Storage: "performance_multiplier = 1"}}
	m.ShareStore = &ShareStore{Root: t.TempDir(), Data: raftdata.Directory{Path: m.config.Data, Now: time.Now}, Device: m.tpm.Device(),
		Log: slog.New(slog.NewTextHandler(t.Output(), nil))}
	must.Do(os.MkdirAll(m.path(unsealstate.Directory), 0o755))
	return m
}

func emptyMachine(t *testing.T) *machine {
	m := machineWith(t, tpmtest.Start(t))
	m.boot(boot{})
	m.restart()
	return m
}

// newMachine returns a machine whose server is active.
func newMachine(t *testing.T) *machine {
	t.Parallel()
	m := emptyMachine(t)
	var made struct {
		Keys  []string `json:"keys_base64"`
		Token string   `json:"root_token"`
	}
	m.server.Write(t, "sys/init", map[string]int{"secret_shares": 3, "secret_threshold": 2}, &made)
	m.shares = made.Keys
	m.token = made.Token
	m.server.Token = made.Token
	m.unsealByHand()
	return m
}

func enrolledMachine(t *testing.T) *machine {
	m := newMachine(t)
	m.enrol("", m.shares[:2])
	m.require(unsealstate.Ready)
	return m
}

func (m *machine) write(name string, content []byte) {
	must.Do(os.MkdirAll(filepath.Dir(m.path(name)), 0o755))
	must.Do(os.WriteFile(m.path(name), content, 0o644))
}

// measure returns the value of PCR 11.
func (m *machine) measure(b boot) measure.Digest {
	m.tpm.Measure(4, "image "+b.image)
	m.tpm.Measure(7, "db "+b.db)
	if b.added != "" {
		m.tpm.Measure(12, b.added)
	}
	return m.tpm.Measure(11, "image "+b.image)
}

// boot always follows a power cut.
func (m *machine) boot(b boot) {
	m.tpm.CutPower()
	key := policyKeyWithShares()
	if b.plain {
		key = policyKey()
	}
	ready := measure.PhaseValue{Phase: "ready", SHA256: m.measure(b)}
	m.write(PoliciesPath, must.Get(key.Sign([]measure.PhaseValue{ready})))
}

// restart kills the server, and does what systemd does before its next start.
func (m *machine) restart() {
	if m.server != nil {
		m.server.Stop(syscall.SIGKILL)
	}
	must.Do(os.RemoveAll(m.path(unsealstate.Directory)))
	must.Do(os.MkdirAll(m.path(unsealstate.Directory), 0o755))
	m.server = servertest.Start(m.t, servertest.Program(m.t), &m.config)
	m.server.Token = m.token
	m.watcher = &Watcher{ShareStore: m.ShareStore, Connect: m.connect}
}

func (m *machine) client() *vault.Client {
	return vault.New(vault.Options{Address: m.config.URL(), Timeout: time.Minute})
}

func (m *machine) connect() (*vault.Client, error) { return m.client(), nil }

func (m *machine) unsealByHand() {
	m.server.Unseal(m.t, m.shares[1])
	m.server.Unseal(m.t, m.shares[2])
	m.server.AwaitServing(m.t)
}

func (m *machine) enrol(rekey string, shares []string) {
	for _, share := range shares {
		must.Get(m.Remember(m.t.Context(), rekey, "", []byte(share)))
	}
}

// require lets the watcher look once.
func (m *machine) require(want unsealstate.Condition) {
	m.t.Helper()
	m.watcher.look(m.t.Context())
	if got := unsealstate.Of(m.Root); got.Condition != want {
		m.t.Fatalf("the node has published %+v, want %s", got, want)
	}
}

func (m *machine) requireUnseals() {
	m.t.Helper()
	must.NoError(m.t, m.Unseal(m.t.Context(), m.connect))
	if must.Get(m.client().SealStatus(m.t.Context())).Sealed {
		m.t.Fatal("the server is still sealed")
	}
}

// requireNoShare requires that an attempt gives the server nothing, for a reason.
func (m *machine) requireNoShare(reason string) {
	m.t.Helper()
	err := m.Unseal(m.t.Context(), m.connect)
	if got := hints.Render(err); !strings.Contains(got, reason) {
		m.t.Errorf("got %s, want %q", got, reason)
	}
	if status := must.Get(m.client().SealStatus(m.t.Context())); !status.Sealed || status.Progress > 0 {
		m.t.Fatalf("the server has got a share: %+v", status)
	}
}

// beginRekey uses the server's own API. The new shares become valid with finish.
func (m *machine) beginRekey(count, threshold int) (id string, shares []string, finish func()) {
	prefix := map[string]string{"vault": "sys/rekey/", "openbao": "sys/rotate/root/"}[servertest.Product().ID]
	type reply struct {
		Nonce  string   `json:"nonce"`
		Proofs string   `json:"verification_nonce"`
		Keys   []string `json:"keys_base64"`
		Data   *reply   `json:"data"`
	}
	send := func(step string, body map[string]any) *reply {
		r := &reply{}
		m.server.Write(m.t, prefix+step, body, r)
		return cmp.Or(r.Data, r)
	}
	id = send("init", map[string]any{"secret_shares": count, "secret_threshold": threshold, "require_verification": true}).Nonce
	send("update", map[string]any{"nonce": id, "key": m.shares[0]})
	made := send("update", map[string]any{"nonce": id, "key": m.shares[1]})
	return id, made.Keys, func() {
		for _, share := range made.Keys[:threshold] {
			send("verify", map[string]any{"nonce": made.Proofs, "key": share})
		}
		m.shares = made.Keys
	}
}
