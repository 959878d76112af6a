package mistakes

import (
	"bytes"
	"context"
	"crypto/tls"
	"encoding/base64"
	"errors"
	"fmt"
	"io/fs"
	"log/slog"
	"maps"
	"math/rand/v2"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/strongroom/strongroom/internal/agent/operator"
	"github.com/strongroom/strongroom/internal/agent/operator/messages"
	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/cluster"
	"github.com/strongroom/strongroom/internal/node"
	"github.com/strongroom/strongroom/internal/node/configsig"
	"github.com/strongroom/strongroom/internal/node/credential"
	"github.com/strongroom/strongroom/internal/node/keystore"
	"github.com/strongroom/strongroom/internal/node/reference"
	"github.com/strongroom/strongroom/internal/testkit/certtest"
	"github.com/strongroom/strongroom/internal/testkit/must"
	"github.com/strongroom/strongroom/internal/testkit/testsuite"
)

// Each seed is a series of right and wrong changes of one node's credentials, some of which lose their power.
func TestMistakesWithCredentials(t *testing.T) {
	for _, seed := range testsuite.Seeds(t, seedsVariable, testsuite.Choose("1-2", "1-10")) {
		t.Run(fmt.Sprint("seed ", seed), func(t *testing.T) {
			n := newReloaded(t, rand.New(rand.NewPCG(seed, 5)))
			for range 10 {
				pick(n.random, n.changeTwice, n.changeWrongly, n.changeWrongly, n.changeWithPowerCut, n.changeOnFullDisk, n.changeSource)()
				n.requireIntended()
				if n.random.IntN(2) == 0 {
					n.boot()
					n.requireIntended()
				}
			}
			n.changeTwice()
			n.boot()
			n.requireIntended()
		})
	}
}

// secretMark begins each secret. Its length is a multiple of three, so that it also begins the secret's base64.
const secretMark = "SECRET"

var changeable = []string{node.CredentialToken, node.CredentialSnapshotToken, node.CredentialBootstrapToken, "strongroom.consul.token"}

// reloaded is a node whose credentials an admin changes.
type reloaded struct {
	*enrollee
	random           *rand.Rand
	admin            tls.Certificate
	source, intended map[string]string
	said             bytes.Buffer // all logs and results
	agentToken       string
	onRestart        func() // may be nil
}

func newReloaded(t *testing.T, random *rand.Rand) *reloaded {
	n := &reloaded{enrollee: newEnrollee(t), random: random, source: map[string]string{}, intended: map[string]string{}}
	n.options.Log = slog.New(hints.NewTextHandler(&n.said, &slog.HandlerOptions{Level: slog.LevelDebug}))
	operators, admin := newAdmin(t)
	n.admin = must.Get(tls.X509KeyPair(admin.Certificate, admin.Key))
	n.provide(node.CredentialOperatorCA, operators.Certificate)
	n.installTwice(random)
	n.changeSource()
	return n
}

func (n *reloaded) provide(name string, value []byte) {
	must.NoError(n.t, os.WriteFile(filepath.Join(n.options.Credentials, name), value, 0o600))
}

func (n *reloaded) newSecret() string { return fmt.Sprint(secretMark, n.random.Uint64()) }

// attempt is one command, and the values that the node has if it succeeds.
type attempt struct {
	credential.Request
	role    operator.Role
	signer  tls.Certificate
	cluster string
	after   map[string]string
}

// rightAttempt gives one credential a new value, and may change, remove or restore each of the others.
func (n *reloaded) rightAttempt() attempt {
	a := attempt{role: operator.Admin, signer: n.admin, cluster: "prod", after: maps.Clone(n.intended)}
	a.Request = credential.Request{Values: credential.Values{}, AllowUnencrypted: true}
	certain := pick(n.random, changeable...)
	for _, name := range changeable {
		switch action := pick(n.random, "change", "remove", "restore", "leave"); {
		case action == "change" || name == certain:
			a.after[name] = n.newSecret()
			a.Values[name] = []byte(a.after[name])
		case action == "remove":
			a.after[name] = ""
			a.Values[name] = nil
		case action == "restore":
			a.after[name] = n.source[name]
			a.Restore = append(a.Restore, name)
		}
	}
	return a
}

func (n *reloaded) reload(a attempt) error {
	a.Vouchers = map[string]*configsig.Voucher{}
	for name, value := range a.Values {
		a.Vouchers[name] = must.Get(configsig.Sign(a.signer, configsig.Credential, credential.Digest(a.cluster, name, value)))
	}
	var outcome messages.Outcome
	err := n.callAs(a.role, n, n.joiner, operator.Reload, messages.ReloadParameters{Credentials: a.Request}, &outcome)
	n.options.Log.Info(outcome.Summary, "error", err)
	return err
}

func (n *reloaded) changeTwice() {
	a := n.rightAttempt()
	n.intended = a.after
	for range 2 {
		must.NoError(n.t, n.reload(a))
		n.requireIntended()
	}
}

func (n *reloaded) changeWrongly() {
	a := n.rightAttempt()
	_, stranger := newAdmin(n.t)
	with := func(name string, value []byte) func() { return func() { a.Values[name] = value } }
	type wrong struct {
		commit func()
		says   string
	}
	w := pick(n.random,
		wrong{func() { a.role = operator.Operator }, "admin"},
		wrong{func() { a.cluster = "staging" }, "signature is invalid"},
		wrong{func() { a.signer = must.Get(tls.X509KeyPair(stranger.Certificate, stranger.Key)) }, "not an operator"},
		wrong{func() { a.Restore = a.Values.Names() }, "given twice"},
		wrong{func() {
			a.Request = credential.Request{Values: credential.Values{"strongroom.license": []byte(secretMark)}}
		}, "--allow-unencrypted"},
		wrong{with("strongroom.seal.tokn", []byte(secretMark)), "no credential has the name"},
		wrong{with("strongroom.seal.token", []byte("\r\n")), "blank"},
		wrong{with(node.CredentialLogsCA, stranger.Key), "invalid credential"},
		wrong{with(node.CredentialOperatorCA, nil), "node.hcl needs the credential"},
		wrong{with(node.CredentialOperatorCA, n.root.PEM), "operator: ca"},
		wrong{with(node.CredentialCA, certtest.NewCA(n.t, certtest.Today()).PEM), "returned to the previous"},
	)
	w.commit()
	if err := n.reload(a); !strings.Contains(hints.Render(err), w.says) {
		n.t.Fatalf("got %v, want an error with %q", err, w.says)
	}
}

func (n *reloaded) changeWithPowerCut() {
	a := n.rightAttempt()
	n.stepsLeft = n.random.IntN(7)
	if n.reload(a) == nil {
		n.intended = a.after
	}
	n.boot()
}

// changeOnFullDisk lets the trial succeed, and then has no room for its result.
func (n *reloaded) changeOnFullDisk() {
	record := n.options.Root + keystore.Directory + "/credentials"
	content, absent := os.ReadFile(record)
	n.onRestart = func() { must.NoError(n.t, errors.Join(os.RemoveAll(record), os.Mkdir(record, 0o700))) }
	if err := n.reload(n.rightAttempt()); !strings.Contains(hints.Render(err), "cannot write") {
		n.t.Fatalf("got %v", err)
	}
	n.onRestart = nil
	must.NoError(n.t, os.Remove(record))
	if absent == nil {
		must.NoError(n.t, os.WriteFile(record, content, 0o600))
	}
}

func (n *reloaded) changeSource() {
	name := pick(n.random, changeable...)
	n.source[name] = n.newSecret()
	n.intended[name] = n.source[name]
	n.provide(name, []byte(n.source[name]))
	n.boot()
}

func (n *reloaded) read(name string) string {
	value, err := reference.Reader{Root: n.options.Root, Credentials: n.options.Credentials}.Credential(name, 100)
	if !errors.Is(err, fs.ErrNotExist) {
		must.NoError(n.t, err)
	}
	return string(value)
}

func (n *reloaded) requireIntended() {
	n.t.Helper()
	if n.presented == nil {
		n.t.Fatalf("the server is down:\n%s", &n.said)
	}
	for _, name := range changeable {
		if got := n.read(name); got != n.intended[name] {
			n.t.Fatalf("%s is %q, want %q", name, got, n.intended[name])
		}
	}
	if want := n.intended[node.CredentialToken]; n.agentToken != want {
		n.t.Fatalf("the agent runs with %q, want %q", n.agentToken, want)
	}
	for _, mark := range []string{secretMark, base64.StdEncoding.EncodeToString([]byte(secretMark))} {
		if strings.Contains(n.said.String(), mark) {
			n.t.Fatalf("the node has shown a secret:\n%s", &n.said)
		}
	}
}

func (n *reloaded) boot() {
	n.enrollee.boot()
	n.agentToken = n.read(node.CredentialToken)
}

// joiner finds a server that waits for its key holders.
func (n *reloaded) joiner() (*cluster.Joiner, error) {
	sealed := transport(func(*http.Request) (*http.Response, error) {
		return respond(http.StatusOK, object{"initialized": true, "sealed": true, "standby": true, "type": "shamir"})
	})
	return cluster.New(cluster.Options{Local: n.member.URL, StateDir: n.options.Root, Transport: sealed, Log: n.options.Log}), nil
}

// Restart plays the agent, which reads its token when it starts.
func (n *reloaded) Restart(ctx context.Context, unit string) error {
	if n.onRestart != nil {
		n.onRestart()
	}
	n.agentToken = n.read(node.CredentialToken)
	return n.enrollee.Restart(ctx, unit)
}
