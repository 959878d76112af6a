package agent

import (
	"context"
	"errors"
	"log/slog"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"testing/synctest"

	"github.com/coreos/go-systemd/v22/journal"

	"github.com/strongroom/strongroom/internal/agent/outbox"
	"github.com/strongroom/strongroom/internal/agent/telemetry"
	"github.com/strongroom/strongroom/internal/cloud/all"
	"github.com/strongroom/strongroom/internal/cloud/lifecycle"
	"github.com/strongroom/strongroom/internal/cluster"
	"github.com/strongroom/strongroom/internal/node"
	"github.com/strongroom/strongroom/internal/node/reference"
	"github.com/strongroom/strongroom/internal/testkit/must"
)

// condemned is a cloud that terminates this machine.
type condemned struct{}

func (condemned) Poll(context.Context) (lifecycle.Notice, error) {
	return lifecycle.Notice{Action: lifecycle.Terminate, Reason: "the group terminates this instance"}, nil
}
func (condemned) Extend(context.Context, lifecycle.Notice) error { return nil }
func (condemned) Release(context.Context, lifecycle.Notice) error {
	return errors.New("released too early")
}

// The agent listens to the cloud that node.hcl names and to nobody else, and what keeps the node a member leaves it by metric and journal.
func TestHeeds(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		ctx, cancel := context.WithCancel(t.Context())
		defer cancel()
		var asked []string
		var told []string
		a := &Agent{Options: Options{
			Exporter: telemetry.NewExporter(telemetry.Build{}), Log: slog.New(slog.DiscardHandler), StateDir: t.TempDir(), ServerAddr: "https://127.0.0.1:1",
			Session: cluster.NewSession(reference.Secret{}, nil, nil),
			Journal: telemetry.NewJournal(func(message string, _ journal.Priority, fields map[string]string) error {
				told = append(told, fields["STRONGROOM_RETIRE_STATE"]+" "+message)
				return nil
			}),
			Cloud: func(r node.Retire) lifecycle.Cloud {
				asked = append(asked, r.Type)
				if r.Type == node.RetireShutdown {
					return nil
				}
				return condemned{}
			},
		}}
		a.watchCloud(ctx, node.Identity{NodeID: "a"})
		id := node.Identity{NodeID: "a", Retire: []node.Retire{{Type: node.RetireShutdown}, {Type: "azure"}}}
		a.watchCloud(ctx, id)
		a.watchCloud(ctx, id) // the identity was renewed
		if got := strings.Join(asked, " "); got != "shutdown azure" {
			t.Errorf("asked for %q", got)
		}
		synctest.Wait()
		cancel()
		a.tasks.Wait()
		if last := told[len(told)-1]; !strings.HasPrefix(last, "leaving retire: leaving: the group terminates this instance; waiting: the local server does not respond") {
			t.Errorf("told %q", told)
		}
		answer := httptest.NewRecorder()
		a.Exporter.Handler(telemetry.Probes{}, &a.access, a.Log).ServeHTTP(answer, httptest.NewRequest("GET", "/metrics", nil))
		for _, want := range []string{`hostcheck_retire_state{hostcheck_retire_state="leaving"} 1`, `hostcheck_retire_state{hostcheck_retire_state="watching"} 0`} {
			if !strings.Contains(answer.Body.String(), want) {
				t.Errorf("the metrics lack %s", want)
			}
		}
	})
}

func TestCloudNoticesAreOnlyForClouds(t *testing.T) {
	if c := CloudNotices(nil)(node.Retire{Type: node.RetireShutdown}); c != nil {
		t.Errorf("the shutdown has the client %T", c)
	}
	for _, label := range all.Providers().Lifecycles().Labels() {
		if CloudNotices(nil)(node.Retire{Type: label}) == nil {
			t.Errorf("%s has no client", label)
		}
	}
}

// stoppedUnits records which units are stopped.
type stoppedUnits struct {
	Units
	stopped []string
}

func (u *stoppedUnits) Stop(_ context.Context, name string) error {
	u.stopped = append(u.stopped, name)
	return nil
}

func TestRetiredNodeStopsItsServerAndWaitsOnlyForAnObjectStore(t *testing.T) {
	root := t.TempDir()
	must.NoError(t, os.MkdirAll(filepath.Dir(root+outbox.SocketPath), 0o700)) // Nothing answers there.
	units := &stoppedUnits{}
	a := &Agent{Options: Options{Units: units, Outbox: &outbox.Client{Root: root}}}
	a.Server.Unit = "vault.service"

	must.NoError(t, node.AuditTrail{Recipients: []string{"key"}}.Write(root))
	must.NoError(t, a.saveAuditTrail(t.Context(), true, true))

	must.NoError(t, node.AuditTrail{Recipients: []string{"key"}, Stores: []string{"s3:backups"}}.Write(root))
	err := a.saveAuditTrail(t.Context(), true, true)
	if err == nil || !strings.Contains(err.Error(), "cannot reach the outbox") || strings.Join(units.stopped, " ") != "vault.service" {
		t.Errorf("stopped %v, and got %v", units.stopped, err)
	}
}
