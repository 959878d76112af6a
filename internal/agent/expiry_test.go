package agent

import (
	"os"
	"testing"
	"time"

	"github.com/strongroom/strongroom/internal/base/certificates"
	"github.com/strongroom/strongroom/internal/catalogue/check"
	"github.com/strongroom/strongroom/internal/catalogue/report"
	"github.com/strongroom/strongroom/internal/cluster"
	"github.com/strongroom/strongroom/internal/cluster/roles"
	"github.com/strongroom/strongroom/internal/node"
	"github.com/strongroom/strongroom/internal/node/expiry"
	"github.com/strongroom/strongroom/internal/node/nodetest"
	"github.com/strongroom/strongroom/internal/node/reference"
	"github.com/strongroom/strongroom/internal/testkit/certtest"
	"github.com/strongroom/strongroom/internal/testkit/must"
)

func newDatedMachine(t *testing.T) (*machine, node.Credentials) {
	m := newMachine(t)
	m.agent.Root = t.TempDir()
	must.NoError(t, os.MkdirAll(m.agent.Root+"/run/hostcheck", 0o755))
	creds := nodetest.Credentials(certtest.NewCA(t, certtest.Today()), "", "node.example")
	m.agent.material = newRenewable("", nodetest.WriteCredentials(t, creds), m.agent.Log, m.agent.Exporter.SetTLSExpiry)
	return m, creds
}

func (m *machine) requireDate(name string, want expiry.State) {
	m.t.Helper()
	if got := expiry.Named(m.agent.expiring(), name); len(got) != 1 || got[0].State != want || got[0].Remedy == "" {
		m.t.Errorf("%s: want %s, got %+v", name, want, got)
	}
}

func TestExpiryOfANodeThatIsNotConfigured(t *testing.T) {
	m, _ := newDatedMachine(t)
	m.requireDate("node.hcl", expiry.Unknown)
	m.requireDate("waiver", expiry.Unknown)
	m.requireDate("tls.cert", expiry.OK)
	m.waiver = &report.Waiver{Expires: time.Now().Add(20 * expiry.Day)}
	m.tick()
	m.requireDate("waiver/memory-swap-off", expiry.Spare)
	m.host = check.Fail
	m.tick()
	m.requireDate("waiver/memory-swap-off", expiry.Warning)
}

func TestExpiryCountsTheCertificateThatTheServerHasRead(t *testing.T) {
	m, _ := newDatedMachine(t)
	record := func(left time.Duration) {
		e := expiry.Entry{Name: "seal.client_cert", ReadAtStart: true, Remedy: "replace it"}
		must.NoError(t, expiry.Write(m.agent.Root+expiry.ConfigurePath, []expiry.Entry{e.Until(time.Time{}, time.Now().Add(left))}))
		m.tick()
	}
	m.vault.Active = "active"
	m.vault.Started = 1
	record(expiry.Day)
	record(300 * expiry.Day)
	m.requireDate("seal.client_cert", expiry.Critical)
	m.vault.Started = 2
	m.tick()
	m.requireDate("seal.client_cert", expiry.OK)
}

func TestExpiryOfTheLicenseOutlastsTheServer(t *testing.T) {
	m, creds := newDatedMachine(t)
	recorded := []expiry.Entry{{Name: expiry.LicenseName, Unknown: "not reported", Remedy: "replace it"}}
	must.NoError(t, expiry.Write(m.agent.Root+expiry.ConfigurePath, recorded))
	m.requireDate(expiry.LicenseName, expiry.Unknown)
	server := &health{}
	server.set(map[string]any{"initialized": true, "sealed": false, "standby": false,
		"license": map[string]any{"expiry_time": "2020-01-01T00:00:00Z"}})
	probe := newServerProbe(m.agent.Server, serve(t, server, creds), *m.agent.material.current.Load(), m.agent.Log)
	for range 2 {
		m.agent.exportRelease(t.Context(), probe)
		m.requireDate(expiry.LicenseName, expiry.Expired)
		server.set(nil)
		probe.checked = time.Time{}
	}
}

func TestExpiryOfTheLoginRoles(t *testing.T) {
	m, _ := newDatedMachine(t)
	m.agent.Session = cluster.NewSession(reference.Secret{}, func() *node.Auth { return &node.Auth{} }, nil)
	m.requireDate("role", expiry.Unknown)
	chain, cas := m.agent.material.current.Load().certificates()
	lapsed := certtest.NewCA(t, certtest.Validity{From: time.Unix(1, 0), Until: time.Unix(1000, 0)})
	m.agent.dates.roles = roleDates([]roles.Role{
		{Name: "admins", CAs: cas}, {Name: "break-glass", CAs: must.Get(certificates.Parse(lapsed.PEM))},
	}, chain)
	m.requireDate("role/admins", expiry.OK)
	m.requireDate("role/break-glass", expiry.Expired)
}

func TestExpiryOfAFreshAgentReportsNoFault(t *testing.T) {
	for _, auth := range []*node.Auth{nil, {}} {
		m, _ := newDatedMachine(t)
		m.agent.Session = cluster.NewSession(reference.NewSecret([]byte("given")), func() *node.Auth { return auth }, nil)
		must.NoError(t, expiry.Write(m.agent.Root+expiry.ConfigurePath, []expiry.Entry{{Name: "tls.ca"}}))
		for _, e := range m.agent.expiring() {
			if e.State == expiry.Unknown && !e.Expected {
				t.Errorf("%s: %s", e.Name, e.Unknown)
			}
		}
	}
}
