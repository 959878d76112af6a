package configure_test

import (
	"crypto/tls"
	"encoding/base64"
	"encoding/json"
	"fmt"
	"net/netip"
	"os"
	"strings"
	"testing"
	"time"

	"github.com/strongroom/strongroom/internal/agent/operator"
	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/catalogue/slotstate"
	"github.com/strongroom/strongroom/internal/node"
	"github.com/strongroom/strongroom/internal/node/configsig"
	"github.com/strongroom/strongroom/internal/node/configure"
	"github.com/strongroom/strongroom/internal/operate/pki"
	"github.com/strongroom/strongroom/internal/testkit/certtest"
	"github.com/strongroom/strongroom/internal/testkit/must"
)

// keyless is the node.hcl of a node without a secret credential.
var keyless = strings.Replace(operatedConfig, "operator {", "operator {\nca = \"file:/etc/operators.crt\"", 1) +
	"tls { key = \"file:/etc/tls.key\" }\n"

func edit(document, old, new string) string { return strings.Replace(document, old, new, 1) }

// newAdmin writes a new CA of the operators to a file, and returns an admin's certificate of that CA.
func (m *operated) newAdmin(file string) tls.Certificate {
	ca, err := pki.New("operators", time.Now().Add(time.Hour))
	must.NoError(m.t, err)
	put(m.t, m.Root, file, string(ca.Certificate))
	issued, err := pki.Issue(ca, "holder", operator.Admin, time.Now(), time.Minute)
	must.NoError(m.t, err)
	admin, err := tls.X509KeyPair(issued.Certificate, issued.Key)
	must.NoError(m.t, err)
	return admin
}

// newKeyless returns a node that has booted with keyless, and its admin.
func newKeyless(t *testing.T) (*operated, tls.Certificate) {
	m := newOperated(t)
	put(t, m.Root, "etc/tls.key", read(t, m.Credentials, node.CredentialKey))
	m.provide(node.CredentialKey, "")
	m.provide(node.CredentialOperatorCA, "")
	m.provide(node.CredentialConfig, keyless)
	admin := m.newAdmin("etc/operators.crt")
	must.NoError(m.t, m.boot())
	return m, admin
}

func (m *operated) vouch(admin tls.Certificate, p configsig.Purpose, document string) configure.Terms {
	v, err := configsig.Sign(admin, p, node.Digest([]byte(document)))
	must.NoError(m.t, err)
	return configure.Terms{Vouchers: map[configsig.Purpose]*configsig.Voucher{p: v}}
}

// startImageTrial makes the next boot the trial of an upgrade.
func (m *operated) startImageTrial() {
	rootHash := strings.Repeat("ab", 32)
	state, err := json.Marshal(slotstate.State{Trial: &slotstate.Trial{Image: slotstate.Image{RootHash: rootHash}}})
	must.NoError(m.t, err)
	must.NoError(m.t, os.MkdirAll(m.Root+slotstate.Directory, 0o755))
	must.NoError(m.t, os.MkdirAll(m.Root+"/proc", 0o755))
	put(m.t, m.Root, slotstate.Path, string(state))
	put(m.t, m.Root, "proc/cmdline", "roothash="+rootHash+"\n")
}

func (m *operated) expectNotice(want string) {
	m.t.Helper()
	notices := node.Notices(m.Root)
	if len(notices) > 1 || (len(notices) == 0) != (want == "") || !strings.Contains(fmt.Sprint(notices), want) {
		m.t.Errorf("the notices are %q, want %q", notices, want)
	}
}

func TestUnverifiedFileStaysUntilAnAdminReplacesIt(t *testing.T) {
	for name, replace := range map[string]func(*operated){
		"forget": func(m *operated) {
			trial, err := configure.BeginTrial(m.Root, nil, true)
			must.NoError(m.t, err)
			_, err = configure.Run(m.t.Context(), m.Options)
			must.NoError(m.t, err)
			must.NoError(m.t, trial.Accept())
			m.expectNotice("")
		},
		"send": func(m *operated) {
			m.reload(widened, configure.Terms{})
			m.expectNotice("is used instead")
			m.expectBootWith(widened)
		},
	} {
		t.Run(name, func(t *testing.T) {
			m := newOperated(t)
			must.NoError(m.t, m.boot())
			m.plant(operatedConfig, widened, true, nil)
			before := read(t, m.Root, node.KeptConfigPath)
			m.expectBootWith(operatedConfig)
			m.reload("", configure.Terms{})
			m.expectNotice("could not be verified")
			trial, _ := m.try("{", configure.Terms{})
			m.revert(trial)
			m.expectNotice("could not be verified")
			if read(t, m.Root, node.KeptConfigPath) != before {
				t.Error("the file has changed")
			}
			replace(m)
		})
	}
}

func TestImageOnTrialFailsInsteadOfIgnoringTheKeptFile(t *testing.T) {
	m := newOperated(t)
	must.NoError(m.t, m.boot())
	m.plant(operatedConfig, widened, true, nil)
	before := read(t, m.Root, node.KeptConfigPath)
	m.startImageTrial()
	if err := m.boot(); !strings.Contains(hints.Render(err), "reload --node-config") {
		t.Errorf("got %v", err)
	}
	if _, err := os.Stat(m.Root + m.Server.Config); err == nil || read(t, m.Root, node.KeptConfigPath) != before {
		t.Error("the server can start, or the previous image would not find its file")
	}
	put(t, m.Root, "proc/cmdline", "roothash="+strings.Repeat("cd", 32)+"\n")
	m.expectBootWith(operatedConfig) // The trial of another image is only armed.
}

func TestUpgradeUsesTheFileThatAnEarlierReleaseHasKeptWithItsVoucher(t *testing.T) {
	m, admin := newKeyless(t)
	body := edit(keyless, "192.0.2.9", "198.51.100.66")
	voucher := must.Get(json.Marshal(m.vouch(admin, configsig.Sent, body).Vouchers[configsig.Sent]))
	signed := body + "\n# An admin has signed the lines above: " + base64.StdEncoding.EncodeToString(voucher) + "\n"
	m.startImageTrial()
	for _, sent := range []bool{true, false} {
		m.plant(keyless, signed, sent, nil)
		m.expectBootWith(signed)
	}
	for _, forged := range []string{edit(signed, ".66", ".67"), signed + "on_drift = \"stop\"\n"} {
		m.plant(keyless, forged, true, nil)
		if m.boot() == nil {
			t.Errorf("the node has booted with:%s", forged)
		}
	}
}

func TestRefusedSourceWithoutAnOperatorBlockStaysUnused(t *testing.T) {
	m := newOperated(t)
	must.NoError(m.t, m.boot())
	m.provide(node.CredentialConfig, edit(config, `"test"`, `"staging"`))
	trial, _ := m.try("", configure.Terms{})
	m.revert(trial)
	m.expectBootWith(operatedConfig)
	m.reload(widened, configure.Terms{})
	m.expectBootWith(widened)
}

func TestKeylessNodeBootsWithThePreviousFileOrTheReloadWarns(t *testing.T) {
	for name, c := range map[string]struct {
		source string
		warns  bool
	}{
		"a syntax error":    {keyless + "{", false},
		"a mistyped CA":     {edit(keyless, "operators.crt", "operator.crt"), false},
		"another CA":        {edit(keyless, "operators.crt", "other.crt"), true},
		"another cluster":   {edit(keyless, `"test"`, `"staging"`), true},
		"no operator block": {config, true},
	} {
		t.Run(name, func(t *testing.T) {
			m, admin := newKeyless(t)
			m.newAdmin("etc/other.crt")
			m.provide(node.CredentialConfig, c.source)
			trial, _ := m.try("", m.vouch(admin, configsig.Previous, keyless))
			warnings := fmt.Sprint(trial.Warnings().IfFailed)
			if strings.Contains(warnings, "next boot") != c.warns {
				t.Errorf("the warnings are %s", warnings)
			}
			m.revert(trial)
			if !c.warns {
				m.expectBootWith(keyless)
			}
		})
	}
}

func TestOutageOfTheOperatorsCADoesNotKeepAKeylessNodeDown(t *testing.T) {
	m, admin := newKeyless(t)
	sent := edit(keyless, "192.0.2.7", "192.0.2.8")
	m.reload(sent, m.vouch(admin, configsig.Sent, sent))
	must.NoError(m.t, os.Remove(m.Root+"/etc/operators.crt"))
	m.expectBootWith(sent)

	m.plant(keyless, sent, true, map[string]any{"voucher": m.vouch(m.newAdmin("etc/other.crt"), configsig.Sent, sent).Vouchers[configsig.Sent]})
	if err := m.boot(); !strings.Contains(fmt.Sprint(err), "cannot check") {
		t.Errorf("a stranger's signature gets: %v", err)
	}
	m.reload(sent, m.vouch(admin, configsig.Sent, sent)) // The doubt does not block its remedy.
	m.expectBootWith(sent)
}

func TestReloadRefusesAFileThatTheNextBootWouldIgnore(t *testing.T) {
	m, _ := newKeyless(t)
	sent := edit(keyless, "operators.crt", "new.crt")
	terms := m.vouch(m.newAdmin("etc/new.crt"), configsig.Sent, sent)
	trial, err := m.try(sent, terms)
	if got := hints.Render(err); !strings.Contains(got, "next boot") || !strings.Contains(got, "unknown authority") {
		t.Errorf("got %v", err)
	}
	m.revert(trial)

	terms.NoProof = true
	for name, c := range map[string]configure.Terms{"an admin insists": terms, "an earlier client": {}} {
		trial, err = m.try(sent, c)
		if warnings := fmt.Sprint(trial.Warnings().IfAccepted); err != nil || !strings.Contains(warnings, "next boot") {
			t.Errorf("%s: got %v with the warnings %s", name, err, warnings)
		}
		m.revert(trial)
	}
}

func TestVoucherDoesNotCountInAnotherCluster(t *testing.T) {
	m, admin := newKeyless(t)
	other := edit(keyless, `"test"`, `"staging"`)
	signed := map[string]any{"voucher": m.vouch(admin, configsig.Previous, other).Vouchers[configsig.Previous]}
	m.plant(keyless, other, false, signed)
	m.expectBootWith(keyless)

	m.provide(node.CredentialConfig, "{")
	m.plant("{", other, false, signed)
	if m.boot() == nil {
		t.Error("the file stands in for an invalid source")
	}
}

func TestFileThatOnlyGrantsNothingIsNeverTagged(t *testing.T) {
	m := newOperated(t)
	must.NoError(m.t, m.boot())
	harmless := operatedConfig + "server { ui = true }\n"
	m.plant(operatedConfig, harmless, true, nil)
	m.expectBootWith(harmless)
	m.reload("", configure.Terms{})
	if strings.Contains(read(t, m.Root, node.KeptConfigPath), "tags") {
		t.Error("the node has tagged the file")
	}
}

func TestReloadChecksAFileAlthoughTheNodeIsNotConfigured(t *testing.T) {
	other := edit(operatedConfig, `"test"`, `"staging"`)
	for name, c := range map[string]struct {
		file  string
		terms configure.Terms
		reset bool
		want  string
	}{
		"its own file":                  {file: operatedConfig},
		"another cluster":               {file: other, want: `belongs to "test"`},
		"another cluster, without data": {file: other, terms: configure.Terms{NoData: true}},
		"another cluster after a reset": {file: other, reset: true},
		"another client":                {file: edit(operatedConfig, "192.0.2.9", "198.51.100.66"), terms: configure.Terms{Client: netip.MustParseAddr("192.0.2.9")}, want: "shut out this client"},
	} {
		t.Run(name, func(t *testing.T) {
			m := newOperated(t)
			m.Random = strings.NewReader(strings.Repeat("0123456789abcdef", 2))
			must.NoError(m.t, m.boot())
			m.provide(node.CredentialCert, "")
			if m.boot() == nil {
				t.Fatal("the node is configured")
			}
			if c.reset {
				must.NoError(m.t, os.Remove(m.Root+configure.NodeIDPath))
			}
			m.issue(m.cluster, certtest.Today(), "node.example")
			_, err := m.try(c.file, c.terms)
			if (err == nil) != (c.want == "") || !strings.Contains(hints.Render(err), c.want) {
				t.Errorf("got %v, want %q", err, c.want)
			}
		})
	}
}

func TestReloadWarnsIfItCannotReadTheRevocationsOfAFile(t *testing.T) {
	for mistake, warns := range map[string]bool{"{": true, "mistake = true\n": false} {
		m := newOperated(t)
		must.NoError(m.t, m.boot())
		trial, _ := m.try(operatedConfig+mistake, configure.Terms{})
		if warnings := fmt.Sprint(trial.Warnings().IfFailed); strings.Contains(warnings, "not in force") != warns {
			t.Errorf("%q: the warnings are %s", mistake, warnings)
		}
	}
}
