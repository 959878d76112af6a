package agent

import (
	"context"
	"net/http"
	"net/http/httptest"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/strongroom/strongroom/internal/agent/telemetry"
	"github.com/strongroom/strongroom/internal/catalogue/check"
	"github.com/strongroom/strongroom/internal/catalogue/control"
	"github.com/strongroom/strongroom/internal/catalogue/report"
	"github.com/strongroom/strongroom/internal/node"
	"github.com/strongroom/strongroom/internal/node/nodetest"
	"github.com/strongroom/strongroom/internal/node/reference"
	"github.com/strongroom/strongroom/internal/testkit/certtest"
)

func TestFailedConfigurationIsTriedForAsLongAsItTakes(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		m := newMachine(t)
		m.agent.Interval = DefaultInterval
		m.configure = Unit{Load: "loaded", Active: "failed"}
		m.host = check.Fail
		m.gateSays(check.Fail)
		for range 100 {
			m.tick() // each change of a unit causes one
		}
		m.expect("there is a pause before the next attempt", len(m.started) == 0)
		m.tickFor(24 * time.Hour)
		m.started = nil
		m.tickFor(5 * time.Minute)
		m.expect("it is still tried after a day, twice a minute", len(m.started) == 10)
		m.expect("nothing else is started", slices.Equal(slices.Compact(m.started), []string{configureUnit}))

		m.started, m.configure.Active = nil, "activating"
		m.tickFor(5 * time.Minute)
		m.expect("a unit that runs or restarts itself is left alone", len(m.started) == 0)

		m.recovery = Unit{Load: "loaded", Active: "failed"}
		m.tickFor(time.Minute)
		m.expect("the recovery key waits for the configuration", len(m.started) == 0)
		m.configure.Active = "active"
		m.tickFor(time.Minute)
		m.expect("the recovery key is tried next", slices.Equal(m.started, []string{recoveryUnit, recoveryUnit}))

		m.started, m.recovery.Active, m.host = nil, "inactive", check.Pass
		m.tick()
		m.expect("the server is started after the success", slices.Equal(m.started, []string{"vault.service"}))
	})
}

func TestExpiredWaiverDoesNotStopAMember(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		m := newMachine(t)
		status := func(path string) int {
			w := httptest.NewRecorder()
			m.agent.Exporter.Handler(telemetry.Probes{
				Alive:  func() error { return nil },
				Server: func(context.Context) (telemetry.Health, error) { return telemetry.Health{Initialized: true}, nil },
			}, nil, m.agent.Log).ServeHTTP(w, httptest.NewRequest(http.MethodGet, path, nil))
			return w.Code
		}
		m.host, m.waiver = check.Fail, &report.Waiver{Reason: "a migration", Owner: "operations", Expires: time.Now().Add(-time.Hour)}
		m.tick()
		m.expect("the server is started", slices.Equal(m.started, []string{"vault.service"}))

		gate, _ := m.agent.Verify(t.Context(), control.StageBoot)
		if err := telemetry.WriteReport(m.agent.ReportPath, gate); err != nil {
			t.Fatal(err)
		}
		m.vault.Active = "active"
		m.expect("the agent does not wait for the server to settle", m.tick() == m.agent.Interval)
		m.expect("the node is alive and takes traffic", status("/livez") == http.StatusOK && status("/healthz") == http.StatusOK)
		m.expect("the report fails", m.agent.Exporter.Report().Verdict == check.Fail)
		m.expect("a new join is refused", RequirePass(m.agent.Exporter.Report()) != nil)

		m.waiver = nil
		m.tick()
		m.expect("the same failure without a waiver takes the node out", status("/healthz") == http.StatusServiceUnavailable)
	})
}

func TestServerProbeAcceptsOwnCertificateAtAnyDate(t *testing.T) {
	day := func(n int) time.Time { return time.Now().AddDate(0, 0, n) }
	long := certtest.Validity{From: day(-9), Until: day(9)}
	past := certtest.Validity{From: day(-8), Until: day(-1)}
	for name, c := range map[string]struct {
		ca, leaf          certtest.Validity
		host              string
		foreign, accepted bool
	}{
		"it has expired":         {long, past, "node.example", false, true},
		"the clock is behind":    {long, certtest.Validity{From: day(1), Until: day(2)}, "node.example", false, true},
		"its CA has expired":     {past, certtest.Validity{From: day(-7), Until: day(2)}, "node.example", false, true},
		"it is for another name": {long, past, "other.example", false, false},
		"it is of another CA":    {long, past, "node.example", true, false},
	} {
		t.Run(name, func(t *testing.T) {
			ca := certtest.NewCA(t, c.ca)
			own := nodetest.Credentials(ca, "", "node.example")
			if c.foreign {
				ca = certtest.NewCA(t, c.ca)
			}
			cert, key := ca.Issue(c.leaf, c.host)
			vault, m := &health{}, newMachine(t)
			vault.set(map[string]any{"initialized": true, "sealed": false, "standby": false})
			addr := serve(t, vault, node.Credentials{Material: reference.Material{Cert: cert, Key: reference.NewSecret(key)}})
			_, err := newServerProbe(m.agent.Server, addr, readMaterial(nodetest.WriteCredentials(t, own), m.agent.Log), m.agent.Log).check(t.Context())
			if (err == nil) != c.accepted {
				t.Errorf("error %v, log:\n%s", err, &m.log)
			}
		})
	}
}
