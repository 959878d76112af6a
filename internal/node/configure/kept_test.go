package configure_test

import (
	"crypto/ed25519"
	"crypto/tls"
	"encoding/json"
	"maps"
	"os"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/strongroom/strongroom/internal/agent/operator"
	"github.com/strongroom/strongroom/internal/base/certificates"
	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/base/signature"
	"github.com/strongroom/strongroom/internal/node"
	"github.com/strongroom/strongroom/internal/node/configsig"
	"github.com/strongroom/strongroom/internal/node/configure"
	"github.com/strongroom/strongroom/internal/operate/pki"
	"github.com/strongroom/strongroom/internal/testkit/certtest"
	"github.com/strongroom/strongroom/internal/testkit/must"
)

const operatedConfig = config + operatorBlock

// widened admits further addresses to the operator's API.
var widened = strings.Replace(operatedConfig, "192.0.2.9", "192.0.2.8/30", 1)

// plant writes a kept file for the source. Without further fields, it is as the release 14af6f49 wrote it.
func (m *operated) plant(source, content string, sent bool, more map[string]any) {
	fields := map[string]any{"content": []byte(content), "instead_of": node.Digest([]byte(source)), "sent": sent}
	maps.Copy(fields, more)
	encoded, err := json.Marshal(fields)
	must.NoError(m.t, err)
	put(m.t, m.Root, node.KeptConfigPath, string(encoded))
}

func (m *operated) expectBootWith(want string) {
	m.t.Helper()
	must.NoError(m.t, m.boot())
	if got, _ := configure.Current(m.Root); string(got) != want {
		m.t.Errorf("the node has booted with:%s", got)
	}
}

func TestKeptFileWithoutEvidenceCountsOnlyIfItGrantsNothing(t *testing.T) {
	edited := func(old, new string) string { return strings.Replace(operatedConfig, old, new, 1) }
	for name, c := range map[string]struct {
		source, kept string
		used         bool
	}{
		"an operator block that the source lacks": {config, operatedConfig, false},
		"another client of the operator's API":    {operatedConfig, widened, false},
		"another CA of the operators":             {operatedConfig, edited("operator {", "operator {\nca = \"file:/var/lib/hostcheck/ca\""), false},
		"a revocation that is missing":            {operatedConfig, edited(`"00:AB:cd"`, ""), false},
		"a wider firewall":                        {operatedConfig, edited("192.0.2.7", "192.0.2.0/24"), false},
		"a key on the disk":                       {operatedConfig, operatedConfig + `tls { key = "file:/var/lib/hostcheck/key" }`, false},
		"no operator block":                       {operatedConfig, config, false},
		"longer leases":                           {operatedConfig + "server { max_lease_ttl = \"2h\" }", operatedConfig + "server { ui = true }", false},
		"the web UI":                              {operatedConfig + "server { max_lease_ttl = \"2h\" }", operatedConfig + "server {\nui = true\nmax_lease_ttl = \"2h\"\n}", true},
		"a comment":                               {operatedConfig, "# note\n" + operatedConfig, true},
		"a further revocation":                    {operatedConfig, edited(`"00:AB:cd"`, `"77", "00:AB:cd"`), true},
		"a narrower firewall":                     {edited("192.0.2.7", "192.0.2.0/24"), operatedConfig, true},
		"fewer clients of the operator's API":     {edited("192.0.2.9", "192.0.2.0/24"), operatedConfig, true},
		"other timeouts of Raft":                  {operatedConfig, operatedConfig + "raft { performance_multiplier = 4 }\n", true},
	} {
		t.Run(name, func(t *testing.T) {
			for _, sent := range []bool{true, false} {
				m := newOperated(t)
				m.provide(node.CredentialConfig, c.source)
				must.NoError(m.t, m.boot())
				m.plant(c.source, c.kept, sent, map[string]any{"tags": []string{""}})
				if c.used {
					m.expectBootWith(c.kept)
				} else {
					m.expectBootWith(c.source)
				}
			}
		})
	}
}

func TestBootNeverUndoesWhatWasSentToAnEarlierRelease(t *testing.T) {
	wide := edit(operatedConfig, `"192.0.2.7"`, `"192.0.2.7", "10.7.0.0/16"`)
	for name, c := range map[string]struct {
		source, sent string
		starts       bool
	}{
		"a removed network":         {wide, operatedConfig, true},
		"a removed operator":        {widened, operatedConfig, true},
		"a closed public API":       {edit(operatedConfig, "firewall {", "firewall {\npublic_api = true"), operatedConfig, true},
		"a replaced network":        {wide, edit(wide, "10.7.", "10.8."), false},
		"a removal and an addition": {wide, widened, false},
		"shorter leases":            {operatedConfig, operatedConfig + "server { max_lease_ttl = \"2h\" }\n", false},
	} {
		t.Run(name, func(t *testing.T) {
			m := newOperated(t)
			m.provide(node.CredentialConfig, c.source)
			must.NoError(t, m.boot())
			m.plant(c.source, c.sent, true, nil)
			if !c.starts {
				m.expectServerDown(node.KeptRemedy)
				m.reload(c.sent, configure.Terms{})
			}
			m.expectBootWith(c.sent)
		})
	}
}

func TestKeptFileOfALaterVersionKeepsTheServerDownUntilItIsDiscarded(t *testing.T) {
	m := newOperated(t)
	must.NoError(t, m.boot())
	put(t, m.Root, node.KeptConfigPath, `{"schema":"strongroom.kept-config/v999"}`)
	m.expectServerDown("newer release")
	trial := must.Get(configure.BeginTrial(m.Root, nil, true))
	must.Get(configure.Run(t.Context(), m.Options))
	must.NoError(t, trial.Accept())
	m.expectBootWith(operatedConfig)
}

// expectServerDown boots the node, and expects only the operator's API to run.
func (m *operated) expectServerDown(reason string) {
	m.t.Helper()
	if err := m.boot(); err == nil || !strings.Contains(hints.Render(err), reason) {
		m.t.Fatalf("the boot ends with %v, want %q", err, reason)
	}
	if _, err := os.Stat(m.Root + m.Server.Config); err == nil {
		m.t.Error("the server can start")
	}
	m.api()
}

func TestFileWithoutEvidenceDoesNotLetStandbysAnswerReads(t *testing.T) {
	m := newOperated(t)
	m.Server = openbao
	must.NoError(m.t, m.boot())
	m.plant(operatedConfig, operatedConfig+"raft { standby_reads = true }\n", false, nil)
	m.expectBootWith(operatedConfig)
}

func TestImageWithSeedKeysTakesOnlyTheRevocationsOfAFileWithoutEvidence(t *testing.T) {
	m := newOperated(t)
	public, _, err := ed25519.GenerateKey(nil)
	must.NoError(m.t, err)
	key, err := signature.PublicPEM(public)
	must.NoError(m.t, err)
	must.NoError(m.t, os.MkdirAll(m.Root+"/usr/lib/strongroom", 0o755))
	put(t, m.Root, "usr/lib/strongroom/seed-keys.pem", string(key))
	must.NoError(m.t, m.boot())
	m.plant(operatedConfig, strings.Replace(operatedConfig, `"00:AB:cd"`, `"00:AB:cd", "77"`, 1), true, nil)
	m.expectBootWith(operatedConfig)
	if s, _, _ := m.api(); !slices.Equal(s.Block.Revoked, []string{"abcd", "77"}) {
		t.Errorf("the API refuses %v", s.Block.Revoked)
	}
	m.reload(widened, configure.Terms{})
	m.expectBootWith(widened)
}

func TestDamagedFileIsReportedUntilTheSourceChanges(t *testing.T) {
	m := newOperated(t)
	must.NoError(m.t, m.boot())
	put(t, m.Root, node.KeptConfigPath, "{damaged")
	m.expectBootWith(operatedConfig)
	m.expectNotice("could not be verified")
	m.provide(node.CredentialConfig, widened)
	m.reload("", configure.Terms{})
	m.expectNotice("")
}

func TestPlantedFileIsNotUsedForAnInvalidSourceOrByAReload(t *testing.T) {
	m := newOperated(t)
	must.NoError(m.t, m.boot())
	m.plant(operatedConfig, widened, true, nil)
	m.reload("", configure.Terms{})
	m.expectBootWith(operatedConfig)

	m.provide(node.CredentialConfig, "{")
	m.plant("{", widened, false, nil)
	if m.boot() == nil {
		t.Error("the node has booted with the planted file")
	}
}

func TestPlantedFileDoesNotSetUpTheNetwork(t *testing.T) {
	o, _, _ := immutable(t, config+networkBlock)
	m := &operated{Options: o, t: t}
	must.NoError(m.t, os.MkdirAll(o.Root+"/var/lib/hostcheck", 0o755))
	m.plant(config+networkBlock, config+strings.Replace(networkBlock, ".15/", ".66/", 1), false, nil)
	if must.NoError(m.t, configure.PrepareNetwork(t.Context(), o)); !strings.Contains(read(t, o.Root, bondFile), ".15/") {
		t.Error("the node has the planted address")
	}
}

func TestTagsDoNotCoverAnotherContent(t *testing.T) {
	m := newOperated(t)
	must.NoError(m.t, m.boot())
	m.reload(operatedConfig+"on_drift = \"stop\"\n", configure.Terms{})
	var genuine struct{ Tags []string }
	must.NoError(m.t, json.Unmarshal([]byte(read(t, m.Root, node.KeptConfigPath)), &genuine))
	m.plant(operatedConfig, widened, true, map[string]any{"tags": genuine.Tags})
	m.expectBootWith(operatedConfig)
}

func TestFileOfAnEarlierReleaseIsTaggedWhileItIsInUse(t *testing.T) {
	m := newOperated(t)
	must.NoError(m.t, m.boot())
	m.reload(widened, configure.Terms{})
	m.plant(operatedConfig, widened, true, nil)
	m.reload("", configure.Terms{})
	m.expectBootWith(widened)
}

func TestVoucherOutlastsTheReplacementOfAllCredentials(t *testing.T) {
	newCA := func() pki.Pair {
		ca, err := pki.New("operators", time.Now().Add(time.Hour))
		if err != nil {
			t.Fatal(err)
		}
		return ca
	}
	ca := newCA()
	for name, c := range map[string]struct {
		issuer  pki.Pair
		role    operator.Role
		purpose configsig.Purpose
		signed  string
		revoked bool
		used    bool
	}{
		"an admin":            {ca, operator.Admin, configsig.Sent, widened, false, true},
		"an operator":         {ca, operator.Operator, configsig.Sent, widened, false, false},
		"another CA's admin":  {newCA(), operator.Admin, configsig.Sent, widened, false, false},
		"a revoked admin":     {ca, operator.Admin, configsig.Sent, widened, true, false},
		"for another file":    {ca, operator.Admin, configsig.Sent, config, false, false},
		"for another purpose": {ca, operator.Admin, configsig.Previous, widened, false, false},
	} {
		t.Run(name, func(t *testing.T) {
			m := newOperated(t)
			issued, err := pki.Issue(c.issuer, "holder", c.role, time.Now(), time.Minute)
			must.NoError(m.t, err)
			holder, err := tls.X509KeyPair(issued.Certificate, issued.Key)
			must.NoError(m.t, err)
			v, err := configsig.Sign(holder, c.purpose, node.Digest([]byte(c.signed)))
			must.NoError(m.t, err)
			source := operatedConfig
			if c.revoked {
				chain, err := certificates.Parse(issued.Certificate)
				must.NoError(m.t, err)
				source = strings.Replace(source, "00:AB:cd", chain[0].SerialNumber.Text(16), 1)
			}
			m.provide(node.CredentialConfig, source)
			m.provide(node.CredentialOperatorCA, string(ca.Certificate))
			must.NoError(m.t, m.boot())
			m.reload(widened, configure.Terms{Vouchers: map[configsig.Purpose]*configsig.Voucher{configsig.Sent: v}})
			m.issue(m.cluster, certtest.Today(), "node.example")

			m.provide(node.CredentialOperatorCA, "")
			if err := m.boot(); err == nil || !strings.Contains(err.Error(), "cannot check") {
				t.Errorf("without the operators' CA: got %v", err)
			}
			m.provide(node.CredentialOperatorCA, string(ca.Certificate))
			if c.used {
				m.expectBootWith(widened)
			} else {
				m.expectBootWith(source)
			}
		})
	}
}
