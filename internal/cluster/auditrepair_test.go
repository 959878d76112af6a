package cluster

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"log/slog"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/hashicorp/vault/api"

	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/cluster/keyshares"
	"github.com/strongroom/strongroom/internal/cluster/quorum"
	"github.com/strongroom/strongroom/internal/node/reference"
	"github.com/strongroom/strongroom/internal/testkit/eventually"
	"github.com/strongroom/strongroom/internal/testkit/must"
	"github.com/strongroom/strongroom/internal/testkit/servertest"
	"github.com/strongroom/strongroom/internal/vault"
)

// auditedWorld is a cluster of Vault with two audit devices. Its agents have the policy of the first release.
type auditedWorld struct {
	*world
	second     string // the file of the second device
	agentToken string
	keysError  error
}

func newAuditedWorld(t *testing.T, size int) *auditedWorld {
	t.Parallel()
	w := &auditedWorld{world: newWorld(t, product{name: "vault", binary: servertest.Binary(t, servertest.Vault)}, true)}
	logs := t.TempDir()
	w.second = filepath.Join(logs, "second")
	first := w.startNode()
	first.initialize()
	w.quickVoters(first)
	w.haveTurns(first)
	root := first.root()
	must.NoError(t, root.Sys().PutPolicy("agent", string(must.Get(os.ReadFile("bootstrap/testdata/released/strongroom-agent.hcl")))))
	w.agentToken = must.Get(root.Auth().Token().Create(&api.TokenCreateRequest{Policies: []string{"agent"}, NoDefaultPolicy: true})).Auth.ClientToken
	for _, name := range []string{"first", "second"} {
		options := map[string]string{"file_path": filepath.Join(logs, name)}
		must.NoError(t, root.Sys().EnableAuditWithOptions(name+"-file", &api.EnableAuditOptions{Type: "file", Options: options}))
	}
	for range size - 1 {
		m := w.startNode()
		j, _ := m.joiner(m.identity(first))
		must.NoError(t, j.Once(t.Context()))
	}
	w.tolerates(first, size/2)
	return w
}

// startNode starts a server with the telemetry that a node has by default.
func (w *auditedWorld) startNode() *member {
	m := w.add(fmt.Sprint("node-", len(w.members)))
	m.change = func(config string) string {
		return config + "telemetry {\nprometheus_retention_time = \"24h\"\ndisable_hostname = true\n}\n"
	}
	return m.start().answering()
}

// agent returns a joiner that has just been started.
func (w *auditedWorld) agent(m *member) *Joiner {
	j, _ := m.joiner(m.identity(m), func(o *Options) {
		o.Session = NewSession(reference.NewSecret([]byte(w.agentToken)), nil, nil)
		o.CheckKeys = func(context.Context) error { return w.keysError }
		o.Log = slog.New(slog.NewTextHandler(w.t.Output(), nil))
	})
	return j
}

// blockDevice keeps servers from opening the second device.
func (w *auditedWorld) blockDevice() (unblock func()) {
	must.NoError(w.t, os.Remove(w.second))
	must.NoError(w.t, os.Mkdir(w.second, 0o700))
	return func() { must.NoError(w.t, os.Remove(w.second)) }
}

func (w *auditedWorld) awaitUnused(want ...string) {
	w.t.Helper()
	eventually.Succeeds(w.t, fmt.Sprintf("the unused devices are %q", want), waitLong, func() error {
		got, err := w.agent(w.active()).unusedAuditDevices(w.t.Context())
		if err == nil && !slices.Equal(got, want) {
			return fmt.Errorf("they are %q", got)
		}
		return err
	})
}

func (w *auditedWorld) handOver(m *member) error {
	j := w.agent(m)
	own := must.Get(readState(w.t.Context(), m.asked()))
	return j.handOverForAudit(w.t.Context(), own, j.auditDeparture(own))
}

func (w *auditedWorld) requireStaysActive(reason string) {
	w.t.Helper()
	m := w.active()
	if err := w.handOver(m); !strings.Contains(hints.Render(err), reason) || w.active() != m {
		w.t.Fatalf("got %v, want %s to stay active because of %q", err, m.id, reason)
	}
}

func TestOnlyVoterNoticesAnUnusedAuditDeviceAndServesOn(t *testing.T) {
	w := newAuditedWorld(t, 1)
	w.awaitUnused()
	only := w.active()
	only.kill()
	unblock := w.blockDevice()
	only.start()
	w.awaitUnused("second-file/")
	unblock()
	if listed := must.Get(only.root().Sys().ListAudit()); len(listed) != 2 {
		t.Errorf("the server lists %v", listed)
	}
	if _, err := os.Stat(w.second); err == nil {
		t.Error("the server has opened the device by itself")
	}
	w.requireStaysActive("only voter")

	must.NoError(t, only.root().Sys().PutPolicy("agent", agentPolicy(t)))
	must.Get(only.root().Sys().RekeyRecoveryKeyInit(&api.RekeyInitRequest{SecretShares: 1, SecretThreshold: 1}))
	w.requireStaysActive("a rekey is running")
	w.keysError = errors.New("a rekey was torn")
	w.requireStaysActive("torn")
}

func TestStepDownForAuditIsRepeatedOnlyForANewFault(t *testing.T) {
	const day = 24 * time.Hour
	steppedDown := time.Now()
	for name, c := range map[string]struct {
		activeSince, now time.Duration
		loops            bool
	}{
		"the leadership has returned": {time.Minute, 2 * time.Minute, true},
		"and has stayed for a day":    {time.Minute, day, true},
		"a new term on the next day":  {day, day + time.Minute, false},
		"the request has just failed": {-time.Minute, time.Minute, true},
		"it failed a day ago":         {-time.Minute, day, false},
		"the clock was set back":      {-day, -day, true},
	} {
		if got := wouldLoop(steppedDown, steppedDown.Add(c.activeSince), steppedDown.Add(c.now)); got != c.loops {
			t.Errorf("%s: got %t", name, got)
		}
	}
}

func TestStepDownForAuditWaitsForACeremonyOfThisTerm(t *testing.T) {
	root := t.TempDir()
	c := keyshares.Ceremony{Purpose: keyshares.Rekey, Stage: keyshares.Proving, Started: time.Now()}
	must.NoError(t, os.MkdirAll(root+keyshares.RunDirectory, 0o700))
	must.NoError(t, os.WriteFile(root+keyshares.CeremonyPath(c.Purpose), must.Get(json.Marshal(c)), 0o600))
	if requireNoCeremony(root, c.Started.Add(-time.Minute)) == nil {
		t.Error("the node would step down during a rekey")
	}
	must.NoError(t, requireNoCeremony(root, c.Started.Add(time.Minute)))
}

func TestStepDownForAuditWaitsForAnUpgrade(t *testing.T) {
	voter := func(version string) quorum.Member {
		return quorum.Member{RaftServer: vault.RaftServer{Voter: true}, AutopilotServer: vault.AutopilotServer{Version: version}}
	}
	if requireOneVersion(quorum.State{Members: []quorum.Member{voter("2.0.1"), voter("1.21.1")}}) == nil {
		t.Error("an older server could take over")
	}
	must.NoError(t, requireOneVersion(quorum.State{Members: []quorum.Member{voter("2.0.1"), voter("2.0.1")}}))
}

// loseDevice makes another node active while the second device cannot be opened.
func (w *auditedWorld) loseDevice() (unblock func()) {
	unblock = w.blockDevice()
	must.NoError(w.t, w.active().root().Sys().StepDown())
	w.awaitUnused("second-file/")
	w.tolerates(w.active(), 1)
	return unblock
}

func TestAgentRepairsAnUnusedAuditDevice(t *testing.T) {
	w := newAuditedWorld(t, 3)
	unblock := w.loseDevice()
	unblock()
	j := w.agent(w.active())
	j.Retry()
	var running sync.WaitGroup
	running.Go(func() { j.Run(t.Context()) })
	t.Cleanup(running.Wait)
	w.awaitUnused()
	eventually.True(t, "the second device records", waitLong, func() bool {
		_, _ = w.active().root().Sys().ListAudit()
		entries, _ := os.ReadFile(w.second)
		return len(entries) > 0
	})
	w.tolerates(w.active(), 1)
}
