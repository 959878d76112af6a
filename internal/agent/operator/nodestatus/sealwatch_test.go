package nodestatus

import (
	"fmt"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"sync/atomic"
	"testing"
	"time"

	"github.com/strongroom/strongroom/internal/agent/operator"
	"github.com/strongroom/strongroom/internal/agent/telemetry"
	"github.com/strongroom/strongroom/internal/base/atomicfile"
	"github.com/strongroom/strongroom/internal/cluster/sealhold"
	"github.com/strongroom/strongroom/internal/node"
	"github.com/strongroom/strongroom/internal/testkit/certtest"
	"github.com/strongroom/strongroom/internal/testkit/must"
)

// sealable is a node whose server only reports its seal.
type sealable struct {
	t               *testing.T
	root            string
	server          *httptest.Server
	sealed, removed atomic.Bool
	watch           *SealWatch
}

func newSealable(t *testing.T) *sealable {
	n := &sealable{t: t, root: t.TempDir()}
	n.server = httptest.NewTLSServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		fmt.Fprintf(w, `{"initialized": true, "sealed": %t, "type": "shamir", "removed_from_cluster": %t}`, n.sealed.Load(), n.removed.Load())
	}))
	t.Cleanup(n.server.Close)
	n.write(node.AgentTLS+"/tls.crt", string(certtest.PEM(n.server.Certificate())))
	n.write("/proc/sys/kernel/random/boot_id", "boot")
	n.write("/var/lib/hostcheck/node-id", "first")
	n.write("vault.db", "")
	n.write(telemetry.ReportPath, "")
	n.restartAgent()
	return n
}

func (n *sealable) write(name, content string) {
	path := filepath.Join(n.root, name)
	must.NoError(n.t, os.MkdirAll(filepath.Dir(path), 0o700))
	must.NoError(n.t, atomicfile.WriteFile(path, []byte(content), 0o600))
}

func (n *sealable) restartAgent() {
	n.watch = NewSealWatch(n.root, n.server.URL, "vault.db", slog.New(slog.NewTextHandler(n.t.Output(), nil)))
}

func (n *sealable) restartServer() {
	must.NoError(n.t, os.Chtimes(filepath.Join(n.root, telemetry.ReportPath), time.Time{}, time.Now().Add(time.Hour)))
}

func (n *sealable) isHeld() bool {
	n.watch.Look(n.t.Context())
	return sealhold.Of(n.root, "first").Exists()
}

func TestOnlyASealOnPurposeIsHeld(t *testing.T) {
	for name, c := range map[string]struct {
		event func(*sealable)
		held  bool
	}{
		"vault operator seal":      {func(*sealable) {}, true},
		"while the agent restarts": {(*sealable).restartAgent, true},
		"a restart":                {(*sealable).restartServer, false},
		"a power cut":              {func(n *sealable) { must.NoError(n.t, os.Remove(filepath.Join(n.root, unsealedPath))) }, false},
		"a restore":                {func(n *sealable) { n.write("vault.db", "other keys") }, false},
		"a removal":                {func(n *sealable) { n.removed.Store(true) }, false},
		"a stop":                   {func(n *sealable) { n.server.Listener.Close() }, false},
	} {
		t.Run(name, func(t *testing.T) {
			n := newSealable(t)
			if n.isHeld() {
				t.Fatal("an unsealed server is held")
			}
			c.event(n)
			n.sealed.Store(true)
			if got := n.isHeld(); got != c.held {
				t.Errorf("held: %t", got)
			}
		})
	}
}

func TestHoldOutlastsARestartUntilTheServerIsUnsealed(t *testing.T) {
	n := newSealable(t)
	n.isHeld()
	n.sealed.Store(true)
	n.isHeld()
	n.restartServer()
	n.restartAgent()
	if !n.isHeld() {
		t.Error("a restart has ended the hold")
	}
	if sealhold.Of(n.root, "after-a-reset").Exists() {
		t.Error("the hold outlasts a reset")
	}
	n.sealed.Store(false)
	if n.isHeld() {
		t.Error("the hold outlasts an unseal")
	}
}

func TestHeldServerStaysDownOnlyIfItWouldUnsealItself(t *testing.T) {
	for seal, staysDown := range map[string]bool{"transit": true, "awskms": true, "shamir": false} {
		n := newSealable(t)
		n.write(node.IdentityPath, fmt.Sprintf(`{"node_id": "first", "seal": %q}`, seal))
		down := operator.NodeStatus{Node: operator.Node{NodeID: "first"}, Server: operator.ServerStatus{State: operator.ServerDown}}
		n.isHeld()
		if IsHeldDown(n.root, "first") || isHeld(n.root, down) {
			t.Errorf("%s: a server that nobody has sealed stays down", seal)
		}
		n.sealed.Store(true)
		n.isHeld()
		down.Server.Held = isHeld(n.root, down)
		if got := IsHeldDown(n.root, "first"); got != staysDown || down.IsSealedOnPurpose() != staysDown {
			t.Errorf("%s: stays down: %t, with the status %+v", seal, got, down.Server)
		}
	}
}
