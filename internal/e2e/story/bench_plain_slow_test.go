//go:build bake && slow

package story

import (
	"bytes"
	"errors"
	"fmt"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"sync"
	"syscall"
	"testing"
	"time"

	"github.com/hashicorp/vault/api"

	"github.com/strongroom/strongroom/internal/testkit/benchtest"
	"github.com/strongroom/strongroom/internal/testkit/certtest"
	"github.com/strongroom/strongroom/internal/testkit/eventually"
	"github.com/strongroom/strongroom/internal/testkit/must"
	"github.com/strongroom/strongroom/internal/testkit/servertest"
)

// plainCluster is three servers without machines, on which a script does the work of each operation through the API. They
// have the nodes' Raft timing and an audit device, and otherwise the defaults.
type plainCluster struct {
	t        *testing.B
	members  []*plainMember
	ca       *certtest.CA
	key      string
	token    string
	auditLog string
	backup   []byte
	started  int // servers, each of which has another id
}

type plainMember struct {
	*servertest.Server
	config servertest.Config
}

func measureFloors(b *testing.B) map[string]time.Duration {
	c := &plainCluster{t: b, ca: certtest.NewCA(b, aYear()), auditLog: filepath.Join(b.TempDir(), "audit.log")}
	floors := map[string]time.Duration{}
	for i, o := range operations {
		if o.beginsOff {
			c.stopAll(os.Kill)
		}
		floors[o.what] = benchtest.Time(func() { o.floor(c) })
		if i == 0 {
			c.fill()
		}
	}
	return floors
}

func (c *plainCluster) newMember() *plainMember {
	c.started++
	m := &plainMember{config: servertest.Config{NodeID: fmt.Sprint(c.started), CA: c.ca.PEM, Storage: "performance_multiplier = 1"}}
	m.config.Cert, m.config.Key = c.ca.Issue(aYear(), "127.0.0.1")
	return m
}

// startAll starts servers side by side.
func (c *plainCluster) startAll(members ...*plainMember) {
	var starting sync.WaitGroup
	for _, m := range members {
		starting.Go(func() {
			m.Server = servertest.Start(c.t, servertest.Program(c.t), &m.config)
			m.Token = c.token
		})
	}
	starting.Wait()
}

func (c *plainCluster) startEmpty() {
	c.members = []*plainMember{c.newMember(), c.newMember(), c.newMember()}
	c.startAll(c.members...)
}

func (c *plainCluster) stopAll(signal os.Signal) {
	var stopping sync.WaitGroup
	for _, m := range c.members {
		stopping.Go(func() { m.Stop(signal) })
	}
	stopping.Wait()
}

func (c *plainCluster) join(leader *plainMember, members ...*plainMember) {
	for _, m := range members {
		m.Token = c.token
		m.Write(c.t, "sys/storage/raft/join", map[string]string{"leader_api_addr": leader.URL, "leader_ca_cert": string(c.ca.PEM)}, nil)
		m.Unseal(c.t, c.key)
	}
}

// await looks often, because a floor must not contain a pause of ours.
func (c *plainCluster) await(what string, try func() error) {
	var err error
	succeeded := eventually.Every(50*time.Millisecond, 5*time.Minute, func() bool {
		err = try()
		return err == nil
	})
	if !succeeded {
		c.t.Fatalf("%s: %v", what, err)
	}
}

func (c *plainCluster) active() (active *plainMember) {
	c.await("a server is active", func() error {
		for _, active = range c.members {
			if active.Try(http.MethodGet, "sys/health", nil, nil) == nil {
				return nil
			}
		}
		return errors.New("none is")
	})
	return active
}

// awaitHealth waits until each server passes a request on, and autopilot calls them all healthy voters.
func (c *plainCluster) awaitHealth() {
	for _, m := range c.members {
		c.await("the cluster is healthy", func() error {
			var state struct {
				Data struct {
					Healthy bool
					Voters  []string
				}
			}
			err := m.Try(http.MethodGet, "sys/storage/raft/autopilot/state", nil, &state)
			// The state is up to ten seconds old, so it may still count a member that has left.
			lacksVote := func(m *plainMember) bool { return !slices.Contains(state.Data.Voters, m.config.NodeID) }
			if err == nil && (!state.Data.Healthy || slices.ContainsFunc(c.members, lacksVote)) {
				err = fmt.Errorf("its state is %+v", state.Data)
			}
			return err
		})
	}
}

func (c *plainCluster) client() *api.Client {
	active := c.active()
	client := must.Get(api.NewClient(&api.Config{Address: active.URL, HttpClient: active.HTTP}))
	client.SetToken(active.Token)
	return client
}

func (c *plainCluster) form() {
	c.startEmpty()
	first := c.members[0]
	c.key = first.Activate(c.t)
	c.token = first.Token
	first.Write(c.t, "sys/audit/file", map[string]any{"type": "file", "options": map[string]string{"file_path": c.auditLog}}, nil)
	c.join(first, c.members[1:]...)
	c.awaitHealth()
}

func (c *plainCluster) fill() {
	c.active().Write(c.t, "sys/mounts/secret", map[string]string{"type": "kv-v2"}, nil)
	c.active().Write(c.t, "sys/auth/cert", map[string]string{"type": "cert"}, nil)
	writeSecrets(c.t, c.client(), usualSize.secrets)
}

func (c *plainCluster) reload() {
	for _, m := range c.members {
		must.NoError(c.t, m.Signal(syscall.SIGHUP))
		c.awaitHealth()
	}
}

func (c *plainCluster) restartInTurn() {
	active := c.active()
	for _, m := range c.members {
		if m != active {
			c.restart(m)
		}
	}
	active.Write(c.t, "sys/step-down", nil, nil)
	c.await("another server is active", func() error {
		if c.active() == active {
			return errors.New("none is")
		}
		return nil
	})
	c.awaitHealth()
	c.restart(active)
}

func (c *plainCluster) restart(m *plainMember) {
	m.Stop(os.Interrupt)
	c.startAll(m)
	m.Unseal(c.t, c.key)
	c.awaitHealth()
}

func (c *plainCluster) backUp() {
	var snapshot bytes.Buffer
	must.NoError(c.t, c.client().Sys().RaftSnapshot(&snapshot))
	c.backup = snapshot.Bytes()
}

func (c *plainCluster) upgrade() {
	c.backUp()
	c.restartInTurn()
}

func (c *plainCluster) replace() {
	c.backUp()
	active := c.active()
	i := slices.IndexFunc(c.members, func(m *plainMember) bool { return m != active })
	active.Write(c.t, "sys/storage/raft/remove-peer", map[string]string{"server_id": c.members[i].config.NodeID}, nil)
	c.members[i].Stop(os.Kill)
	c.members[i] = c.newMember()
	c.startAll(c.members[i])
	c.join(active, c.members[i])
	c.awaitHealth()
}

func (c *plainCluster) revive() {
	c.startAll(c.members...)
	for _, m := range c.members {
		m.Unseal(c.t, c.key)
	}
	c.awaitHealth()
}

func (c *plainCluster) searchAuditLog() {
	found := must.Get(exec.Command("jq", "-c", `select(.request.path == "secret/data/7")`, c.auditLog).Output())
	if len(found) == 0 {
		c.t.Fatal("jq has found no entry")
	}
}

// rekey waits before its second backup, as long as the server keeps the new data key under the old one.
func (c *plainCluster) rekey() {
	const handOver = 2 * time.Minute
	c.backUp()
	sys := c.client().Sys()
	begun := must.Get(sys.RekeyInit(&api.RekeyInitRequest{SecretShares: 1, SecretThreshold: 1, RequireVerification: true}))
	made := must.Get(sys.RekeyUpdate(c.key, begun.Nonce))
	c.key = made.KeysB64[0]
	must.NoError(c.t, sys.Rotate())
	must.Get(sys.RekeyVerificationUpdate(c.key, made.VerificationNonce))
	time.Sleep(handOver)
	c.backUp()
}

func (c *plainCluster) lockOut() {
	logins := certtest.NewCA(c.t, aYear())
	c.active().Write(c.t, "auth/cert/certs/admins", map[string]string{"certificate": string(logins.PEM)}, nil)
	c.active().Write(c.t, "sys/leases/revoke-prefix/auth/cert", nil, nil)
}

func (c *plainCluster) changeCA() {
	c.ca = certtest.NewCA(c.t, aYear())
	for _, m := range c.members {
		m.config.CA = c.ca.PEM
		m.config.Cert, m.config.Key = c.ca.Issue(aYear(), "127.0.0.1")
		must.NoError(c.t, os.WriteFile(m.config.KeyPair, slices.Concat(m.config.Cert, m.config.Key), 0o600))
		must.NoError(c.t, m.Signal(syscall.SIGHUP))
		m.Client = servertest.NewClient(m.URL, c.ca.PEM)
		m.Token = c.token
		c.await("the server has its new certificate", m.Ping)
	}
	c.awaitHealth()
}

func (c *plainCluster) restore() {
	c.startEmpty()
	first := c.members[0]
	first.Activate(c.t)
	must.NoError(c.t, c.client().Sys().RaftSnapshotRestore(bytes.NewReader(c.backup), true))
	first.AwaitHealth(c.t, http.StatusServiceUnavailable)
	first.Stop(os.Interrupt) // It knows only the earlier keys.
	c.startAll(first)
	first.Unseal(c.t, c.key)
	c.join(c.active(), c.members[1:]...)
	c.awaitHealth()
}

func (c *plainCluster) destroy() {
	c.backUp()
	c.stopAll(os.Interrupt)
	for _, m := range c.members {
		must.NoError(c.t, os.RemoveAll(m.config.Data))
	}
}
