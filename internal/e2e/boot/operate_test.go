//go:build boot

package boot

import (
	"context"
	"encoding/json"
	"errors"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/strongroom/strongroom/internal/agent/operator"
	"github.com/strongroom/strongroom/internal/agent/operator/diagnose"
	"github.com/strongroom/strongroom/internal/base/atomicfile"
	"github.com/strongroom/strongroom/internal/node"
	"github.com/strongroom/strongroom/internal/operate/nodeclient"
	"github.com/strongroom/strongroom/internal/operate/nodeops"
	"github.com/strongroom/strongroom/internal/platform/lab/imagelab"
	"github.com/strongroom/strongroom/internal/platform/lab/network"
	"github.com/strongroom/strongroom/internal/platform/lab/qemu"
	"github.com/strongroom/strongroom/internal/testkit/must"
	"github.com/strongroom/strongroom/internal/testkit/vmcluster"
)

// admin operates the nodes of a cluster with [ClusterOptions.Operator].
type admin struct {
	nodeops.Runner
	nodes   []*nodeclient.Node
	session *nodeclient.Session
}

func adminWith(t testing.TB, access imagelab.Access) admin {
	t.Helper()
	dir := t.TempDir()
	path := filepath.Join(dir, "context.yaml")
	if err := errors.Join(atomicfile.WriteFile(filepath.Join(dir, "ca.pem"), access.Authority.Bundle(), 0o600), access.WriteContext(path)); err != nil {
		t.Fatal(err)
	}
	session, err := nodeclient.Open(path, "")
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(session.Close)
	nodes, err := session.Nodes(access.Hosts...)
	if err != nil {
		t.Fatal(err)
	}
	progress := func(n *nodeclient.Node, sentence string) {
		t.Log(time.Now().Format(time.TimeOnly), n.Address, sentence)
	}
	return admin{nodeops.Runner{Progress: progress, Wait: 5 * time.Minute, Pace: 3 * time.Second}, nodes, session}
}

// newAccess makes the CAs and the proxy by which operators reach a single node.
func newAccess(t testing.TB, segment *network.Network, lease *network.Lease) imagelab.Access {
	t.Helper()
	authority := newAuthority(t)
	return imagelab.Access{
		Authority: authority, Hosts: []string{lease.Host()},
		Proxy: must.Get(segment.Proxy()), Operators: must.Get(authority.NewOperators(operator.DefaultPort)),
	}
}

// startOperated boots a node with the operator's API, and returns an admin's client for it. All that the node gets is a
// signed seed on a CD, so its image must have [seedKeys].
func startOperated(t *testing.T, config qemu.Config) (*imagelab.Node, *nodeclient.Node) {
	t.Helper()
	segment, lease := newSegment(t)
	access := newAccess(t, segment, lease)
	config.Network = segment
	files := seedFiles(must.Get(access.Authority.Credentials(imagelab.IdentityOf(lease, imagelab.Services{}, vmcluster.OperatorBlock()))))
	files[node.CredentialOperatorCA] = access.Operators.CA
	config.SeedCD = writeSeed(t, files, seedKey)
	return startAs(t, access.Authority, config), adminWith(t, access).nodes[0]
}

// requireGateLog asks a node for its status and for the log of its gate, which must contain a text.
func requireGateLog(t *testing.T, ctx context.Context, n *nodeclient.Node, text string) {
	t.Helper()
	if _, err := nodeclient.Status(ctx, n); err != nil {
		t.Errorf("status: %v", err)
	}
	var log strings.Builder
	collect := nodeclient.Options{Item: func(item json.RawMessage) error { log.Write(item); return nil }}
	query := diagnose.Query{Units: []string{"hostcheck-gate.service"}}
	if _, err := nodeclient.Call[json.RawMessage](ctx, n, operator.Logs, query, collect); err != nil || !strings.Contains(log.String(), text) {
		t.Errorf("logs: %v; want %q in %s", err, text, &log)
	}
}
