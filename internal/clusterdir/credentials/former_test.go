package credentials

import (
	"crypto/tls"
	"encoding/json"
	"io"
	"log"
	"net/http"
	"net/http/httptest"
	"os"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/strongroom/strongroom/internal/agent/operator"
	"github.com/strongroom/strongroom/internal/base/certificates"
	"github.com/strongroom/strongroom/internal/base/keyfile"
	"github.com/strongroom/strongroom/internal/clusterdir"
	"github.com/strongroom/strongroom/internal/clusterdir/keys"
	"github.com/strongroom/strongroom/internal/node/nodekey"
	"github.com/strongroom/strongroom/internal/operate/pki"
	"github.com/strongroom/strongroom/internal/testkit/must"
)

func (m *team) run(name string) *clusterdir.Run {
	return &clusterdir.Run{Dir: m.dir, Access: m.as(name)}
}

func (m *team) clone() *team {
	other := &team{m.t, clusterdir.Directory(m.t.TempDir()), m.t.TempDir()}
	must.NoError(m.t, os.CopyFS(string(other.dir), os.DirFS(string(m.dir))))
	return other
}

// dismissBob returns the copy that he keeps.
func (m *team) dismissBob() *team {
	old := m.clone()
	m.remove("keys/admins/bob.pub")
	m.apply("Remove the admin bob", "new directory key")
	return old
}

func (m *team) root() *pki.Root { return must.Get(pki.OpenRoot(m.dir.Path(clusterdir.KeysDir))) }

func (m *team) backupRecipient() string {
	return must.Get(keys.RecipientsOf(must.Get(m.as("alice").ReadSecret(clusterdir.BackupKey)))).Present
}

// requireAccessTo checks that this copy opens the backups of another one, and that its holder reaches that copy's nodes.
func (m *team) requireAccessTo(other *team) {
	m.t.Helper()
	backup := must.Get(keyfile.Encrypt([]byte("data"), other.backupRecipient()))
	if _, err := keyfile.Decrypt(backup, must.Get(ReadIdentities(m.run("alice"), clusterdir.BackupKey))); err != nil {
		m.t.Errorf("a backup cannot be opened: %v", err)
	}
	if err := m.greet("carol", other); err != nil {
		m.t.Errorf("the holder cannot reach a node: %v", err)
	}
}

// greet connects to a node that trusts the operators' CA of another copy.
func (m *team) greet(name string, trusted *team) error {
	server := httptest.NewUnstartedServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		must.Do(json.NewEncoder(w).Encode(operator.Hello{Node: operator.Node{NodeID: "a", BootID: "b"}}))
	}))
	key := must.Get(nodekey.New())
	root := m.root()
	chain := root.Chain(must.Get(root.SignNode(key.Public(), []string{prod.Hostname}, time.Hour)))
	endorser := must.Get(tls.X509KeyPair(chain, must.Get(nodekey.Encode(key))))
	identity, _, err := nodekey.Bundle(must.Get(nodekey.New()), &endorser)
	must.NoError(m.t, err)
	server.TLS = &tls.Config{Certificates: []tls.Certificate{must.Get(tls.X509KeyPair(identity, identity))},
		ClientAuth: tls.RequireAndVerifyClientCert, ClientCAs: certificates.Pool([]byte(trusted.read(clusterdir.OperatorCA)))}
	server.Config.ErrorLog = log.New(io.Discard, "", 0)
	server.StartTLS()
	defer server.Close()
	address := server.Listener.Addr().String()
	session := must.Get(m.as(name).Connect(prod, clusterdir.Location{Nodes: []string{address}}))
	_, err = must.Get(session.Nodes(address))[0].Hello(m.t.Context())
	return err
}

func (m *team) requireTasks(want ...string) {
	m.t.Helper()
	tasks := keys.Tasks(m.run("alice"), clusterdir.View{})
	if !slices.EqualFunc(tasks, want, func(task clusterdir.Task, end string) bool { return strings.HasSuffix(task.Commands[0], end) }) {
		m.t.Fatalf("got %v, want %q", tasks, want)
	}
}

func (m *team) replaceKey(which string) {
	r := m.run("alice")
	r.Options.ReplaceKey = which
	v := clusterdir.View{Session: must.Get(r.Access.Connect(prod, clusterdir.Location{}))}
	must.NoError(m.t, must.Get(keys.Replace(r, v))[0].Do(m.t.Context()))
}

func TestNewKeysShutOutOnlyTheOldCopy(t *testing.T) {
	m := newTeam(t, usualKeys())
	old := m.dismissBob()
	m.requireAccessTo(old)
	m.requireAccessTo(m)
	if old.greet("bob", m) == nil {
		t.Error("bob reaches a node")
	}
	if got := must.Get(keys.ForNodes(m.dir)).Backup.Complete([]string{old.backupRecipient()}); !slices.Equal(got, []string{m.backupRecipient()}) {
		t.Errorf("backups are encrypted to %v", got)
	}
}

func TestLostKeysAreRecoveredOnlyByAdminsWhoStay(t *testing.T) {
	lost := newTeam(t, usualKeys())
	m := lost.dismissBob()
	escrow := lost.root().Escrow()
	if !keys.Lacks(m.run("alice"), escrow) || keys.Lacks(lost.run("alice"), escrow) {
		t.Fatal("the outdated copy is not recognized")
	}
	_, err := keys.Recover(m.run("bob"), escrow)
	requireError(t, err, "not encrypted to the key")

	must.NoError(t, must.Get(keys.Recover(m.run("alice"), escrow)).Do(t.Context()))
	m.apply()
	m.requireAccessTo(lost)
	m.requireTasks("next-ca", "image")
	if !m.root().Signer().Replaces(lost.root().Signer().Certificate) {
		t.Error("alice cannot log in")
	}
	_, err = m.open("bob")
	requireError(t, err, "none of the people")
}

// An interruption leaves such mixtures of old and new files too.
func TestRevertedKeyIsReplacedAgain(t *testing.T) {
	applied := newTeam(t, usualKeys())
	old := applied.dismissBob()
	for _, name := range []string{clusterdir.OperatorCA, "keys/operator-ca.key.age", clusterdir.BackupKey, clusterdir.BackupPublicKey} {
		m := applied.clone()
		m.write(name, old.read(name))
		m.apply("new directory key")
		m.requireAccessTo(applied)
		m.requireAccessTo(old)
	}
	applied.write("keys/admins/robert.pub", publicKey("bob"))
	_, err := keys.Plan(applied.run("alice"))
	requireError(t, err, "the key of a former admin")
}

func TestEachKnownSecretHasATaskUntilItIsReplaced(t *testing.T) {
	const password = "keys/bmc-password.age"
	m := newTeam(t, usualKeys())
	must.NoError(t, m.as("alice").WriteSecret(password, []byte("known")))
	old := m.dismissBob()
	if tasks := keys.Tasks(m.run("ci"), clusterdir.View{}); len(tasks) != 3 {
		t.Errorf("a reader sees %v", tasks)
	}
	must.NoError(t, m.as("alice").WriteSecret(password, []byte("known\n")))
	m.requireTasks("next-ca", "image", "bmc-password.age")
	must.NoError(t, m.as("alice").WriteSecret(password, []byte("other")))
	m.replaceKey(keys.ImageKeys)
	m.replaceKey(keys.NextCA)
	m.requireTasks("--replace-key ca")
	m.replaceKey(keys.RootCA)
	m.requireTasks(m.dir.Command("up"))
	must.NoError(t, must.Get(keys.RemoveRetiredRoot(m.run("alice")))[0].Do(t.Context()))
	m.requireTasks()
	m.apply()
	if !m.root().Signer().Replaces(old.root().Certificate) {
		t.Error("nobody could log in after the restore of an older backup")
	}
	m.write(clusterdir.SigningPublicKey, old.read(clusterdir.SigningPublicKey))
	m.requireTasks("image")

	must.NoError(t, must.Get(keys.Recover(old.run("alice"), m.root().Escrow())).Do(t.Context()))
	if !old.root().HasKeyOf(m.root().Certificate) {
		t.Error("the new root CA is lost with its copy")
	}
}

func TestMovedKeyIsLockedOutAndHasATaskWhileItOpensSecrets(t *testing.T) {
	m := newTeam(t, usualKeys())
	old := m.clone()
	laptop := m.as("bob").Identity()
	for range 2 {
		must.NoError(t, keys.Move(m.dir, laptop, publicKey("dave")))
	}
	must.NoError(t, m.plan("dave")[0].Check(t.Context()))
	const declare = "--destroyed bob"
	m.requireTasks(declare)
	m.apply("new directory key")
	m.requireTasks(declare)
	if old.greet("bob", m) == nil {
		t.Error("the old laptop reaches a node")
	}

	declared := m.clone()
	must.NoError(t, keys.DeclareDestroyed(declared.dir, must.Get(keys.MovedAdminKeys(declared.dir, "bob"))))
	declared.requireTasks()

	m.replaceKey(keys.ImageKeys)
	m.requireTasks(declare)
	m.replaceKey(keys.NextCA)
	m.replaceKey(keys.RootCA)
	must.NoError(t, must.Get(keys.RemoveRetiredRoot(m.run("alice")))[0].Do(t.Context()))
	m.requireTasks()
}

func TestKeyOfARemovedAdminCannotBeDeclaredDestroyed(t *testing.T) {
	m := newTeam(t, usualKeys())
	m.dismissBob()
	if moved := must.Get(keys.MovedAdminKeys(m.dir, "bob")); len(moved) > 0 {
		t.Errorf("%v count as moved", moved)
	}
	must.NoError(t, keys.DeclareDestroyed(m.dir, []string{keys.Fingerprint(publicKey("bob"))}))
	m.requireTasks("next-ca", "image")
}

func TestAdminWhomAnEarlierReleaseRemovedIsLockedOut(t *testing.T) {
	m := newTeam(t, usualKeys())
	first := must.Get(keyfile.ParseKey([]byte(m.directoryKeyOf("alice"))))
	second := must.Get(first.Next())
	m.write("keys/admins/alice.age", string(must.Get(keyfile.Encrypt(second.Reveal(), publicKey("alice")))))
	for _, name := range []string{"keys/directory.pub", clusterdir.GrantsFile} {
		m.write(name, strings.ReplaceAll(m.read(name), first.Recipient(), second.Recipient()))
	}
	m.apply("new directory key")
	m.requireTasks("next-ca", "image")
}

func TestRenamedAdminKeepsTheKeys(t *testing.T) {
	m := newTeam(t, usualKeys())
	m.remove("keys/admins/bob.pub")
	m.write("keys/admins/robert.pub", publicKey("bob"))
	m.apply("Give the admin robert", "Remove the admin bob")
}

func TestKnownKeyOfAStoreIsReplacedWithItsID(t *testing.T) {
	m := newTeam(t, usualKeys())
	m.write("rack.hcl", `credentials = ["strongroom.snapshot.access=keys/backup-access.age", "strongroom.snapshot.secret=keys/backup-secret.age"]`)
	must.NoError(t, m.as("alice").WriteSecret(clusterdir.StoreAccessKey, []byte("id")))
	must.NoError(t, m.as("alice").WriteSecret(clusterdir.StoreSecretKey, []byte("secret")))
	m.dismissBob()

	m.requireTasks("next-ca", "image", "backup-access.age")
	commands := keys.Tasks(m.run("alice"), clusterdir.View{})[2].Commands
	if all := strings.Join(commands, "\n"); !strings.Contains(all, "backup-access.age") || !strings.Contains(all, "backup-secret.age") {
		t.Errorf("only a part of the key is replaced: %s", all)
	}
	if tasks := keys.UnsentSecretTasks(m.dir, []string{"strongroom.snapshot.secret"}, []string{"prod-2"}); len(tasks) != 1 {
		t.Errorf("while a node lacks the new key, the tasks are %v", tasks)
	}
}
