package configure_test

import (
	"fmt"
	"net/netip"
	"os"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/strongroom/strongroom/internal/base/certificates"
	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/node"
	"github.com/strongroom/strongroom/internal/node/configure"
	"github.com/strongroom/strongroom/internal/node/nodekey"
	"github.com/strongroom/strongroom/internal/testkit/certtest"
	"github.com/strongroom/strongroom/internal/testkit/must"
	serverfiles "github.com/strongroom/strongroom/internal/vault/config"
)

// try begins a reload, and returns the result of configure. sent is empty for a reload from the source.
func (m *operated) try(sent string, terms configure.Terms) (*configure.Trial, error) {
	m.t.Helper()
	var content []byte
	if sent != "" {
		content = []byte(sent)
	}
	trial, err := configure.BeginTrial(m.Root, content, false)
	must.NoError(m.t, err)
	must.NoError(m.t, trial.Require(terms))
	_, err = configure.Run(m.t.Context(), m.Options)
	return trial, err
}

// reload runs a reload that succeeds.
func (m *operated) reload(sent string, terms configure.Terms) {
	m.t.Helper()
	trial, err := m.try(sent, terms)
	must.NoError(m.t, err)
	must.NoError(m.t, trial.Accept())
}

func (m *operated) revert(trial *configure.Trial) {
	m.t.Helper()
	must.NoError(m.t, trial.Revert())
	_, err := configure.Run(m.t.Context(), m.Options)
	must.NoError(m.t, err)
	must.NoError(m.t, trial.End())
}

func (m *operated) issue(ca *certtest.CA, valid certtest.Validity, name string) {
	cert, key := ca.Issue(valid, name)
	m.provide(node.CredentialCert, string(cert))
	m.provide(node.CredentialKey, string(key))
}

// material returns all TLS material that the server, the agent and the operator's API use.
func (m *operated) material() string {
	m.t.Helper()
	var all string
	for _, directory := range []string{m.Server.Run + "/tls/", node.AgentTLS + "/"} {
		for _, name := range []string{"tls.crt", "tls.key", "ca.crt"} {
			all += read(m.t, m.Root, directory+name)
		}
	}
	_, chain, err := nodekey.Unbundle([]byte(read(m.t, m.Root, node.OperatorDirectory+"/"+node.OperatorIdentityFile)))
	must.NoError(m.t, err)
	return all + string(certificates.Encode(chain[1:]))
}

// fingerprintOf returns the fingerprint of a CA's key, as the terms of a trial contain it.
func (m *operated) fingerprintOf(ca *certtest.CA) []string {
	certs, err := certificates.Parse(ca.PEM)
	must.NoError(m.t, err)
	return []string{nodekey.Fingerprint(certs[0])}
}

func between(from, until time.Duration) certtest.Validity {
	return certtest.Validity{From: time.Now().Add(from), Until: time.Now().Add(until)}
}

func TestReloadRefusesMaterialThatIsNotValidNow(t *testing.T) {
	for want, spoil := range map[string]func(*operated){
		"expired at":        func(m *operated) { m.issue(m.cluster, between(-50*time.Minute, -time.Minute), "node.example") },
		"not valid before":  func(m *operated) { m.issue(m.cluster, between(time.Hour, 2*time.Hour), "node.example") },
		"does not chain up": func(m *operated) { m.issue(m.operators, certtest.Today(), "node.example") },
		"not valid for":     func(m *operated) { m.issue(m.cluster, certtest.Today(), "other.example") },
		"does not match": func(m *operated) {
			_, key := m.cluster.Issue(certtest.Today(), "node.example")
			m.provide(node.CredentialKey, string(key))
		},
	} {
		t.Run(want, func(t *testing.T) {
			m := newOperated(t)
			must.NoError(m.t, m.boot())
			before := m.material()
			spoil(m)
			trial, err := m.try("", configure.Terms{})
			if err == nil || !strings.Contains(hints.Render(err), want) || m.material() != before {
				t.Errorf("got %v; the material has changed: %t", err, m.material() != before)
			}
			if m.revert(trial); m.material() != before {
				t.Error("the return has fetched the material again")
			}
		})
	}
}

func TestExpiredCertificateBlocksNeitherAnotherChangeNorItsRenewal(t *testing.T) {
	m := newOperated(t)
	must.NoError(m.t, m.boot())
	m.issue(m.cluster, between(-50*time.Minute, -time.Minute), "node.example")
	must.NoError(m.t, m.boot())
	expired := m.material()
	m.reload(config+operatorBlock+"# sent\n", configure.Terms{})
	m.issue(m.cluster, certtest.Today(), "node.example")
	if m.reload("", configure.Terms{}); m.material() == expired {
		t.Error("the expired certificate is still in use")
	}
}

func TestReturnRestoresWhatTheReferencesGaveBefore(t *testing.T) {
	m := newOperated(t)
	seal := "seal \"transit\" {\naddress = \"https://seal.example\"\nkey_name = \"k\"\ntoken = \"credential:strongroom.seal.token\"\n}\n"
	m.provide(node.CredentialConfig, strings.Replace(config, "firewall {", "firewall {\negress = [\"192.0.2.9\"]", 1)+operatorBlock+seal)
	m.provide("strongroom.seal.token", "good")
	must.NoError(m.t, m.boot())
	state := func() string {
		return m.material() + read(t, m.Root, node.IdentityPath) + read(t, m.Root, m.Server.Config) + read(t, m.Root, m.Server.Run+"/seal/token")
	}
	before := state()

	foreign := certtest.NewCA(t, certtest.Today())
	m.issue(foreign, certtest.Today(), "node.example")
	m.provide(node.CredentialCA, string(foreign.PEM))
	m.provide("strongroom.seal.token", "wrong")
	_, err := m.try("", configure.Terms{}) // Its operation is killed.
	must.NoError(m.t, err)
	trial, err := m.try("", configure.Terms{})
	if must.NoError(m.t, err); state() == before {
		t.Fatal("the trial has changed nothing")
	}
	for _, entry := range must.Get(os.ReadDir(m.Root + m.Server.Run)) {
		name := entry.Name()
		if serverfiles.IsFile(name) && m.Server.Run+"/"+name != m.Server.Config {
			t.Errorf("%s counts as a second configuration file, which closes the gate", name)
		}
	}
	if info, err := os.Stat(m.Root + m.Server.Run + "/previous.json.copy"); err != nil || info.Mode().Perm() != 0o600 {
		t.Errorf("the copy of the secrets is %v: %v", info, err)
	}
	m.provide(node.CredentialKey, "") // The source may also be away by now.
	if m.revert(trial); state() != before {
		t.Errorf("the node has:\n%s\nand had:\n%s", state(), before)
	}
	if _, err := os.Stat(m.Root + m.Server.Run + "/previous.json.copy"); err == nil {
		t.Error("the copy of the secrets is left behind")
	}
}

func TestReloadRefusesWhatIsKnownToShutSomebodyOut(t *testing.T) {
	good := strings.Replace(config, "firewall {", "firewall {\ncluster_peers = [\"10.0.2.0/24\"]", 1) + operatorBlock
	terms := configure.Terms{
		Client:  netip.MustParseAddr("192.0.2.9"),
		Members: []netip.Addr{netip.MustParseAddr("::ffff:10.0.2.16"), netip.MustParseAddr("10.7.7.7")},
	}
	for _, c := range []struct {
		old, new string
		terms    configure.Terms
		want     string
	}{
		{`"test"`, `"staging"`, terms, `is for the cluster "staging"`},
		{`"test"`, `"staging"`, configure.Terms{NoData: true}, ""},
		{"10.0.2.0/24", "10.0.3.0/24", terms, "shut out the member at 10.0.2.16"},
		{"10.0.2.0/24", "10.0.2.0/25", terms, ""},
		{"192.0.2.9", "192.0.2.8", terms, "shut out this client"},
		{operatorBlock, "", terms, "shut out this client"},
		{"192.0.2.9", "192.0.2.8", configure.Terms{}, ""},
	} {
		m := newOperated(t)
		m.provide(node.CredentialConfig, good)
		must.NoError(m.t, m.boot())
		_, err := m.try(strings.Replace(good, c.old, c.new, 1), c.terms)
		if (err == nil) != (c.want == "") || !strings.Contains(hints.Render(err), c.want) {
			t.Errorf("%s for %s: got %v, want %q", c.new, c.old, err, c.want)
		}
		if s, _, _ := m.api(); c.want != "" && s.Block.Clients[0] != "192.0.2.9/32" {
			t.Errorf("%s for %s: the refused file admits %v", c.new, c.old, s.Block.Clients)
		}
	}
}

func TestReloadKeepsTheCAOfItsClientAndNoOtherThatWasRemoved(t *testing.T) {
	m := newOperated(t)
	other := certtest.NewCA(t, certtest.Today())
	both := string(m.operators.PEM) + string(other.PEM)
	m.provide(node.CredentialOperatorCA, both)
	must.NoError(m.t, m.boot())
	m.provide(node.CredentialOperatorCA, string(other.PEM))

	trial, err := m.try("", configure.Terms{Issuers: m.fingerprintOf(m.operators)})
	m.revert(trial)
	if s, _, _ := m.api(); err == nil || s.CA != both {
		t.Errorf("the client's CA was removed: %v", err)
	}
	trial, err = m.try("", configure.Terms{Issuers: m.fingerprintOf(other)})
	m.revert(trial)
	if s, _, _ := m.api(); err != nil || s.CA != string(other.PEM) {
		t.Errorf("the return has brought a removed CA back: %v", err)
	}
}

func TestFailedReloadKeepsItsRevocations(t *testing.T) {
	revoking := config + strings.Replace(operatorBlock, `"00:AB:cd"`, `"00:AB:cd", "77"`, 1)
	for name, file := range map[string]string{
		"a valid file":           revoking,
		"a mistake elsewhere":    revoking + "mistake = true\n",
		"another cluster's name": strings.Replace(revoking, `"test"`, `"staging"`, 1),
	} {
		for _, fromSource := range []bool{true, false} {
			t.Run(fmt.Sprint(name, ", from the source: ", fromSource), func(t *testing.T) {
				m := newOperated(t)
				must.NoError(m.t, m.boot())
				expect := func(when string, revoked bool) {
					t.Helper()
					if s, _, _ := m.api(); slices.Contains(s.Block.Revoked, "77") != revoked || !slices.Contains(s.Block.Revoked, "abcd") {
						t.Errorf("%s, the API refuses %v", when, s.Block.Revoked)
					}
				}
				sent := file
				if fromSource {
					m.provide(node.CredentialConfig, file)
					sent = ""
				}
				trial, _ := m.try(sent, configure.Terms{})
				m.revert(trial)
				expect("after the return", true)
				must.NoError(m.t, m.boot())
				expect("after a boot", true)
				m.reload(config+operatorBlock+"# other\n", configure.Terms{})
				expect("after a reload that does not mention it", true)
				m.reload(revoking+"# kept\n", configure.Terms{})
				m.reload(config+operatorBlock, configure.Terms{})
				expect("after its removal from the file in use", false)
			})
		}
	}
}

func TestVerdictCountsOnlyForTheTrialThatWaits(t *testing.T) {
	m := newOperated(t)
	must.NoError(m.t, m.boot())
	trial, err := m.try("", configure.Terms{})
	must.NoError(m.t, err)
	if err := (configure.Verdict{Token: "other"}).Deliver(m.Root); err == nil || trial.Verdict() != nil {
		t.Errorf("a verdict with another token was delivered: %v", err)
	}
	must.NoError(m.t, configure.Verdict{Token: trial.Token, Objection: "first"}.Deliver(m.Root))
	must.NoError(m.t, configure.Verdict{Token: trial.Token}.Deliver(m.Root))
	if v := trial.Verdict(); v == nil || v.Objection != "first" {
		t.Errorf("got %+v", v)
	}
	for _, end := range []func() error{trial.Revert, trial.End} {
		must.NoError(m.t, end())
		if err := (configure.Verdict{Token: trial.Token}).Deliver(m.Root); err == nil || trial.Verdict() != nil {
			t.Errorf("a late verdict was delivered: %v", err)
		}
	}
}
