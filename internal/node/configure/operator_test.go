package configure_test

import (
	"context"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/node"
	"github.com/strongroom/strongroom/internal/node/configure"
	"github.com/strongroom/strongroom/internal/node/firewall"
	"github.com/strongroom/strongroom/internal/node/nodekey"
	"github.com/strongroom/strongroom/internal/node/nodetest"
	"github.com/strongroom/strongroom/internal/testkit/certtest"
)

const operatorBlock = `
operator {
  clients = ["192.0.2.9"]
  revoked = ["00:AB:cd"]
}
`

// operated is a machine whose image has the operator's API.
type operated struct {
	configure.Options
	t                  *testing.T
	cluster, operators *certtest.CA
	sets               map[string]int
}

func (m *operated) Replace(sets []firewall.Set) error {
	for _, s := range sets {
		m.sets[s.Name] = len(s.Ranges)
	}
	return nil
}

func newOperated(t *testing.T) *operated {
	m := &operated{t: t, cluster: certtest.NewCA(t, certtest.Today()), operators: certtest.NewCA(t, certtest.Today())}
	var fw *fakeFirewall
	m.Options, fw, _ = machine(t, nodetest.Credentials(m.cluster, config+operatorBlock, "node.example"))
	m.Firewall, m.Baked.OperatorPort, m.sets = replacing{fw, m.Replace}, 9811, map[string]int{}
	m.addOperatorGroup()
	m.provide(node.CredentialOperatorCA, string(m.operators.PEM))
	return m
}

type replacing struct {
	firewall.Firewall
	replace func([]firewall.Set) error
}

func (r replacing) Replace(sets []firewall.Set) error { return r.replace(sets) }

// provide sets a credential, or removes it if the content is empty.
func (m *operated) provide(name, content string) {
	if os.Remove(filepath.Join(m.Credentials, name)); content != "" {
		put(m.t, m.Credentials, name, content)
	}
}

// boot empties /run and the firewall, and configures the node.
func (m *operated) boot() error {
	os.RemoveAll(m.Root + "/run")
	clear(m.sets)
	if err := os.Mkdir(m.Root+"/run", 0o755); err != nil {
		m.t.Fatal(err)
	}
	_, err := configure.Run(m.t.Context(), m.Options)
	return err
}

// api returns what the service would read, and fails if the API is off.
func (m *operated) api() (s node.OperatorSettings, key string, endorsed bool) {
	m.t.Helper()
	s, err := node.ParseOperatorSettings([]byte(read(m.t, m.Root, node.OperatorDirectory+"/"+node.OperatorSettingsFile)))
	_, chain, keyErr := nodekey.Unbundle([]byte(read(m.t, m.Root, node.OperatorDirectory+"/"+node.OperatorIdentityFile)))
	if err != nil || keyErr != nil || m.sets["operators4"] != 1 {
		m.t.Fatalf("got %v, %v and the sets %v", err, keyErr, m.sets)
	}
	_, err = nodekey.Endorser(chain)
	return s, nodekey.Fingerprint(chain[0]), err == nil
}

func (m *operated) expectOff() {
	m.t.Helper()
	if _, err := os.Stat(m.Root + node.OperatorDirectory + "/" + node.OperatorSettingsFile); err == nil || m.sets["operators4"] != 0 {
		m.t.Errorf("the API is on, or the firewall admits its clients: %v", m.sets)
	}
}

func TestOperatorAPISurvivesWhatKeepsTheServerDown(t *testing.T) {
	for name, c := range map[string]struct {
		credential, content string
		configures          bool
	}{
		"no certificate":             {node.CredentialCert, "", false},
		"no CA of the cluster":       {node.CredentialCA, "", false},
		"no node.hcl":                {node.CredentialConfig, "", false},
		"a syntax error":             {node.CredentialConfig, config + "{", false},
		"a misspelt block":           {node.CredentialConfig, config + "operater {}", false},
		"a mistake in the block":     {node.CredentialConfig, config + `operator { clients = ["0.0.0.0/0"] }`, false},
		"a new CA that is missing":   {node.CredentialConfig, config + "operator {\nca = \"file:/absent\"\nclients = [\"::1\"]\n}", false},
		"the same CA, which is away": {node.CredentialOperatorCA, "", true},
	} {
		t.Run(name, func(t *testing.T) {
			m := newOperated(t)
			if err := m.boot(); err != nil {
				t.Fatal(err)
			}
			_, before, _ := m.api()
			m.provide(c.credential, c.content)
			if err := m.boot(); (err == nil) != c.configures {
				t.Errorf("got %v", err)
			}
			s, key, endorsed := m.api()
			if key != before || !endorsed || s.Port != 9811 || s.CA != string(m.operators.PEM) ||
				s.ClusterCA != string(m.cluster.PEM) || !slices.Equal(s.Block.Revoked, []string{"abcd"}) {
				t.Errorf("got %+v, the key %s after %s, endorsed: %v", s, key, before, endorsed)
			}
		})
	}
}

func TestOperatorAPIStartsOnAFirstBootThatFails(t *testing.T) {
	m := newOperated(t)
	m.provide(node.CredentialConfig, config+operatorBlock+"api_adr = 1\n")
	if err := os.MkdirAll(m.Root+"/var/lib/hostcheck", 0o755); err != nil {
		t.Fatal(err)
	}
	put(t, m.Root, "var/lib/hostcheck/operator", "") // nothing can be written below it, as on a full disk
	if m.boot() == nil {
		t.Fatal("the mistake is not reported")
	}
	_, first, endorsed := m.api()
	if _, err := configure.Run(t.Context(), m.Options); err == nil || endorsed {
		t.Fatalf("got %v, endorsed: %v", err, endorsed)
	}
	if _, second, _ := m.api(); second != first {
		t.Error("each attempt makes another key")
	}
}

func TestOperatorAPIIsOffWithoutItsBlock(t *testing.T) {
	m := newOperated(t)
	if err := m.boot(); err != nil {
		t.Fatal(err)
	}
	m.provide(node.CredentialConfig, config)
	if _, err := configure.Run(t.Context(), m.Options); err != nil {
		t.Fatal(err)
	}
	m.expectOff()
	m.provide(node.CredentialConfig, "{")
	if m.boot() == nil {
		t.Fatal("the mistake is not reported")
	}
	m.expectOff()
}

func TestOperatorBlockIsRefused(t *testing.T) {
	for want, spoil := range map[string]func(*operated){
		"is the cluster's CA": func(m *operated) {
			m.provide(node.CredentialOperatorCA, string(m.operators.PEM)+string(m.cluster.PEM))
		},
		"or its issuer": func(m *operated) {
			m.provide(node.CredentialCA, string(m.operators.Intermediate(certtest.Today()).PEM))
		},
		"is not a CA": func(m *operated) {
			leaf, _ := m.operators.Issue(certtest.Today(), "holder")
			m.provide(node.CredentialOperatorCA, string(leaf))
		},
		node.CredentialOperatorCA: func(m *operated) { m.provide(node.CredentialOperatorCA, "") },
		"not a serial number": func(m *operated) {
			m.provide(node.CredentialConfig, config+strings.Replace(operatorBlock, "00:AB:cd", "holder", 1))
		},
	} {
		m := newOperated(t)
		spoil(m)
		if err := m.boot(); err == nil || !strings.Contains(hints.Render(err), want) {
			t.Errorf("got %v, want %q", err, want)
		}
		m.expectOff()
	}
}

func TestRenewReadsTheOperatorsCAAndEndorsesAgain(t *testing.T) {
	m := newOperated(t)
	if err := m.boot(); err != nil {
		t.Fatal(err)
	}
	_, before, _ := m.api()
	both := string(m.operators.PEM) + string(certtest.NewCA(t, certtest.Today()).PEM)
	cert, key := m.cluster.Issue(certtest.Validity{From: time.Now().Add(-time.Minute), Until: time.Now().Add(20 * time.Hour)}, "node.example")
	m.provide(node.CredentialOperatorCA, both)
	m.provide(node.CredentialCert, string(cert))
	m.provide(node.CredentialKey, string(key))
	if _, err := configure.Renew(t.Context(), m.Options, func(context.Context) error { return nil }); err != nil {
		t.Fatal(err)
	}
	identity := read(t, m.Root, node.OperatorDirectory+"/"+node.OperatorIdentityFile)
	if s, after, endorsed := m.api(); s.CA != both || after != before || !endorsed || !strings.Contains(identity, string(cert)) {
		t.Errorf("got %+v, the key %s after %s, endorsed: %v", s, after, before, endorsed)
	}
	if strings.Contains(identity, string(key)) {
		t.Error("the service can read the key of the node's certificate")
	}
}

func (m *operated) addOperatorGroup() {
	groups := read(m.t, m.Root, "etc/group")
	put(m.t, m.Root, "etc/group", groups+strings.Replace(groups, "openbao", "hostcheck-operator", 1))
}
