//go:build slow

package restore

import (
	"context"
	"errors"
	"fmt"
	"net"
	"os"
	"path/filepath"
	"strings"
	"sync/atomic"
	"syscall"
	"testing"
	"time"

	"github.com/strongroom/strongroom/internal/testkit/eventually"
	"github.com/strongroom/strongroom/internal/testkit/must"
	"github.com/strongroom/strongroom/internal/testkit/servertest"
)

// trio is a new cluster of three nodes, with the archive of another cluster.
type trio struct {
	t              *testing.T
	source, active *process
	nodes          []*process // the standbys first
	archive        string
}

func newTrio(t *testing.T) trio {
	w := newWorld(t, servertest.Variable())
	seal := w.seal("unseal")
	c := trio{t: t, source: w.start(seal, "").initialise().fill(12, 256<<10)}
	c.archive = c.source.backUp()
	c.source.stop()
	c.active = w.start(seal, "").initialise()
	c.nodes = []*process{w.start(seal, ""), w.start(seal, ""), c.active}
	ca := must.Get(os.ReadFile(filepath.Join(w.dir, "ca.pem")))
	for _, s := range c.nodes[:2] {
		s.write("sys/storage/raft/join",
			map[string]any{"leader_api_addr": "https://" + c.active.host, "leader_ca_cert": string(ca), "leader_tls_servername": clusterName})
	}
	c.awaitID(c.active.id)
	return c
}

func (c trio) awaitID(id string) {
	c.t.Helper()
	for _, s := range c.nodes {
		eventually.Succeeds(c.t, "the node serves the cluster", 2*time.Minute, func() error {
			h, err := s.Health(c.t.Context())
			if err == nil && h.ClusterID != id {
				err = fmt.Errorf("%+v", h)
			}
			return err
		})
	}
}

// restartsWithTheArchive follows the advice after a restore.
func (c trio) restartsWithTheArchive() {
	c.t.Helper()
	for _, s := range c.nodes {
		s.stop()
	}
	for _, s := range c.nodes {
		s.launch()
	}
	c.awaitID(c.source.id)
	for _, s := range c.nodes {
		eventually.Succeeds(c.t, "the node reaches the active one", time.Minute, func() error {
			_, err := s.canary(c.source.root)
			return err
		})
	}
}

func TestRealVaultBehindALoadBalancer(t *testing.T) {
	c := newTrio(t)
	var turn atomic.Int32
	r := c.active.restoring(t, c.archive)
	r.Address = "https://" + clusterName + ":8200"
	r.Transport.DialContext = func(ctx context.Context, network, address string) (net.Conn, error) {
		if address != clusterName+":8200" {
			return nil, errors.New("only the load balancer can be reached")
		}
		return new(net.Dialer).DialContext(ctx, network, c.nodes[int(turn.Add(1)-1)%len(c.nodes)].host)
	}
	result, err := r.run(t.Context())
	must.NoError(t, err)
	if value, err := c.active.canary(c.source.root); value != "archived" {
		t.Errorf("the canary is %q, %v", value, err)
	}
	if !result.NeedsRestart {
		t.Fatal("the result asks for no restart")
	}
	c.restartsWithTheArchive()
}

// An entry of the log tells the standbys to load the new keys. One whose snapshot is newer than that entry never sees it.
func TestRealVaultWithALateStandby(t *testing.T) {
	c := newTrio(t)
	late := c.nodes[0]
	r := c.active.restoring(t, c.archive)
	r.pace.settle = 10 * time.Second
	r.Print = func(line string) {
		t.Log(line)
		switch {
		case strings.HasPrefix(line, "sending"):
			_ = late.signal(syscall.SIGSTOP)
		case strings.HasPrefix(line, "waiting for the standby"):
			_ = late.signal(syscall.SIGCONT)
		}
	}
	_, err := r.run(t.Context())
	fails(t, err, "is restored, but", "the standby https://"+late.host+" cannot decrypt the data", "restart all servers")
	c.restartsWithTheArchive()
}
