package nodeclient_test

import (
	"context"
	"crypto/tls"
	"errors"
	"testing"
	"time"

	"github.com/strongroom/strongroom/internal/agent/operator"
	"github.com/strongroom/strongroom/internal/agent/operator/diagnose"
	"github.com/strongroom/strongroom/internal/agent/operator/worker"
	"github.com/strongroom/strongroom/internal/catalogue/feature"
	"github.com/strongroom/strongroom/internal/operate/nodeclient"
	"github.com/strongroom/strongroom/internal/operate/pki"
	"github.com/strongroom/strongroom/internal/testkit/must"
	"github.com/strongroom/strongroom/internal/testkit/operatortest"
)

func TestStatusContainsTheErrorOfAFailingUnit(t *testing.T) {
	for want, journal := range map[string][]string{
		"hostcheck: no bucket; hint: create it": {"hostcheck: earlier", "waiting: a", "hostcheck: no bucket", "  hint: create it"},
		"Error parsing Seal configuration: no":  {"Error parsing Seal configuration: no", "2027-01-01T00:00:00Z [INFO] proxy", "more"},
		"waiting: b":                            {"waiting: a", "waiting: b"},
	} {
		site := operatortest.NewSite(t)
		n := site.Start("node-a", worker.Handlers{
			operator.Status: func(context.Context, *worker.Call) (any, error) {
				return operator.NodeStatus{Image: operator.Image{FeatureLevel: feature.Current},
					Units: []operator.UnitStatus{{Name: "a.service", Restarting: true}, {Name: "b.service", State: "active"}}}, nil
			},
			operator.Logs: func(_ context.Context, call *worker.Call) (any, error) {
				for _, line := range journal {
					must.Do(call.Item(diagnose.Entry{PID: 7, Message: line}))
				}
				return diagnose.LogsResult{}, call.Item(diagnose.Entry{PID: 1, Identifier: "systemd", Message: "Failed"})
			},
		})
		units := must.Get(nodeclient.Status(t.Context(), site.Client(n, operator.Reader))).Units
		if units[0].Error != want || units[1].Error != "" {
			t.Errorf("got %+v, want %q", units, want)
		}
	}
}

func TestSessionReissuesItsCertificateOnlyForAWrongClock(t *testing.T) {
	for _, skew := range []time.Duration{-100_000 * time.Hour, 10 * time.Hour, 0} {
		site := operatortest.NewSite(t)
		n := site.Start("node-a", nil)
		n.Skew.Store(int64(skew))
		own := site.Issue(operator.Admin)
		if skew == 0 {
			own = must.Get(pki.Issue(site.Operators, "expired", operator.Admin, time.Now().Add(-2*time.Hour), time.Hour))
		}
		session := must.Get(nodeclient.Open(site.ContextFile(own), "test"))
		t.Cleanup(session.Close)
		client := must.Get(session.Nodes(n.Address))[0]
		_, err := client.Hello(t.Context())
		if _, blamesClock := errors.AsType[*nodeclient.ClockError](err); blamesClock != (skew != 0) {
			t.Errorf("%s: got %v", skew, err)
		}
		session.Reissue = func(nodeTime time.Time) (tls.Certificate, error) {
			pair := must.Get(pki.Issue(site.Operators, "admin", operator.Admin, nodeTime, time.Hour))
			return tls.X509KeyPair(pair.Certificate, pair.Key)
		}
		if _, err := client.Hello(t.Context()); (err == nil) != (skew != 0) {
			t.Errorf("%s: with Reissue, got %v", skew, err)
		}
	}
}

func TestNodeNotesTheTimeOfHoldersButNotOfReaders(t *testing.T) {
	for role, counts := range map[operator.Role]bool{operator.Reader: false, operator.Holder: true} {
		site := operatortest.NewSite(t)
		n := site.Start("node-a", nil)
		n.Skew.Store(int64(-3 * time.Minute))
		must.Get(site.Client(n, role).Hello(t.Context()))
		n.Stop()
		if got := must.Get(operator.ReadCounters(n.Counters)).ClientClock.Offset(); (got > 0) != counts {
			t.Errorf("%s: got %s", role, got)
		}
	}
}
