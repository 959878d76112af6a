//go:build slow

package moving

import (
	"crypto/tls"
	"errors"
	"fmt"
	"net/http"
	"os"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/strongroom/strongroom/internal/base/certificates"
	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/cluster/snapshot"
	"github.com/strongroom/strongroom/internal/node/nodetest"
	"github.com/strongroom/strongroom/internal/operate/rollout"
	"github.com/strongroom/strongroom/internal/testkit/eventually"
	"github.com/strongroom/strongroom/internal/testkit/must"
	"github.com/strongroom/strongroom/internal/testkit/servertest"
	"github.com/strongroom/strongroom/internal/testkit/world"
	"github.com/strongroom/strongroom/internal/vault"
)

// seal is a block of node.hcl. That of shamir is empty.
type seal struct{ kind, block string }

func (s seal) disabled() string { return strings.Replace(s.block, "{\n", "{\n  disabled = true\n", 1) }

var (
	shamir   = seal{kind: "shamir"}
	firstKey = seal{"transit", world.SealBlock}
	// secondKey has a token of its own, which may not use the first key.
	secondKey = seal{"transit", strings.NewReplacer(`"unseal"`, `"second"`, "strongroom.seal.token", "strongroom.seal2.token").Replace(world.SealBlock)}
)

const sealedConfig = `cluster { name = "prod" }
api_addr     = "https://%[1]s:8200"
cluster_addr = "https://%[1]s:8201"
firewall {
  api_clients   = ["10.99.0.1"]
  cluster_peers = ["10.99.0.0/24"]
  monitoring    = ["10.99.0.1"]
  egress        = ["10.99.0.1"]
}
join {
  leader { address = "https://10.99.0.11:8200" }
  leader { address = "https://10.99.0.12:8200" }
}
`

// migration follows docs/operate/seals.md#change-the-seal on three nodes.
type migration struct {
	*cluster
	nodes   map[string]*world.Node
	secrets map[string]string
	keeper  *vault.Client // of the transit keys
	kms     seal
}

func newMigration(t *testing.T, programs string) *migration {
	m := &migration{cluster: newCluster(t, 11, 12, 13), nodes: map[string]*world.Node{}}
	kms := nodetest.NewKMS(t, m.ca, world.Hub)
	listener, err := tls.Listen("tcp", world.Hub+":8443", kms.TLS)
	must.NoError(m.t, err)
	go func() { _ = http.Serve(listener, kms.Config.Handler) }() // until the world ends
	m.kms, m.secrets = seal{"awskms", kms.Seal("https://" + world.Hub + ":8443")}, kms.Credentials

	m.keeper = vault.New(vault.Options{Address: world.SealAddress, CAs: certificates.Pool(m.SealCA), Timeout: time.Minute})
	m.secrets["strongroom.seal2.token"] = "second"
	m.Write(m.keeper, []byte(world.SealToken), "transit/keys/second", object{})
	m.Write(m.keeper, []byte(world.SealToken), "sys/policies/acl/second", object{"policy": `path "transit/+/second" { capabilities = ["update"] }`})
	m.Write(m.keeper, []byte(world.SealToken), "auth/token/create", object{"id": "second", "policies": []string{"second"}})

	image := m.NewImage(programs+"/hostcheck", os.Getenv(servertest.Variable()))
	image.Add("/etc/ssl/certs/ca-certificates.crt", m.ca.PEM, 0o644)
	for i, host := range m.hosts {
		m.nodes[host] = m.NewNode(fmt.Sprint("node-", i+1), host, image, 256)
		m.boot(host, firstKey.block)
	}
	// A node without a token accepts a cluster that was initialised by hand only while it has no join block.
	first := m.hosts[0]
	alone, _, _ := strings.Cut(fmt.Sprintf(sealedConfig, first), "join {")
	m.bootWith(first, alone+firstKey.block)
	m.initialize()
	m.awaitReady()
	m.boot(first, firstKey.block)
	m.awaitReady()
	return m
}

// boot cuts the power of a node, and starts it with these seal blocks.
func (m *migration) boot(host, seals string) {
	m.bootWith(host, fmt.Sprintf(sealedConfig, host)+seals)
}

func (m *migration) bootWith(host, config string) {
	n, credentials := m.nodes[host], m.credentials(config)
	for name, value := range m.secrets {
		credentials[name] = []byte(value)
	}
	n.Kill()
	n.Provide(credentials)
	n.Start()
}

func (m *migration) awaitReady() {
	m.t.Helper()
	m.awaitVoters(m.hosts...)
	for _, host := range m.hosts {
		m.awaitPage(host, "/healthz", http.StatusOK)
	}
}

func (m *migration) unseal(host string, migrate bool) {
	m.t.Helper()
	eventually.Succeeds(m.t, host+" is unsealed", world.Patience, func() error {
		var status vault.SealStatus
		err := m.clients[host].Write(m.t.Context(), "sys/unseal", nil, object{"key": m.share, "migrate": migrate}, &status)
		if err == nil && status.Sealed {
			err = errors.New("it is sealed")
		}
		return err
	})
}

// prepare starts a node with both seals, and checks what it says while it waits for its key holders.
func (m *migration) prepare(host string, from, to seal) {
	m.t.Helper()
	m.boot(host, from.disabled()+to.block)
	m.awaitPage(host, "/healthz", http.StatusServiceUnavailable, "its seal is being changed to "+to.kind, "unseal -migrate")
	m.awaitPage(host, "/livez", http.StatusOK)
	m.awaitPage(host, "/metrics", http.StatusOK, `hostcheck_seal_change{phase="pending"} 1`)
}

// finish starts a node with only the new seal.
func (m *migration) finish(host string, to seal) {
	m.t.Helper()
	if m.boot(host, to.block); to == shamir {
		m.unseal(host, false)
	}
	m.awaitPage(host, "/metrics", http.StatusOK, `hostcheck_join_state{hostcheck_join_state="ready"} 1`,
		`hostcheck_seal_change{phase="pending"} 0`, `hostcheck_seal_change{phase="done"} 0`)
	m.awaitVoters(m.hosts...)
}

func (m *migration) roles() (active string, standbys []string) {
	active = m.awaitActive()
	return active, slices.DeleteFunc(slices.Clone(m.hosts), func(host string) bool { return host == active })
}

// change is the whole procedure from an auto-unseal. halfway runs when both standbys have been unsealed with -migrate.
func (m *migration) change(from, to seal, halfway func(active string, standbys []string)) {
	m.t.Helper()
	began := time.Now()
	active, standbys := m.roles()
	for _, host := range standbys {
		m.prepare(host, from, to)
		m.unseal(host, true)
		m.awaitReady()
	}
	if halfway != nil {
		halfway(active, standbys)
	}
	eventually.Succeeds(m.t, "a former standby has changed the seal", world.Patience, func() error {
		if m.active() == active {
			_ = m.clients[active].Write(m.t.Context(), "sys/step-down", m.root, nil, nil) // it is repeated
			time.Sleep(3 * time.Second)
		}
		for _, host := range standbys {
			if s, err := m.clients[host].SealStatus(m.t.Context()); err != nil || s.Migration || s.Type != to.kind {
				return fmt.Errorf("%s: %+v, %v", host, s, err)
			}
		}
		return nil
	})
	m.awaitVoters(m.hosts...)
	m.finish(active, to)
	m.awaitPage(standbys[0], "/metrics", http.StatusOK, `hostcheck_seal_change{phase="done"} 1`)
	if to != shamir {
		m.boot(standbys[0], from.disabled()+to.block)
		m.awaitPage(standbys[0], "/healthz", http.StatusServiceUnavailable, "remove the disabled seal block")
	}
	for _, host := range standbys {
		m.finish(host, to)
	}
	m.awaitReady()
	m.onActive("a snapshot names the new seal", func(v *vault.Client) error {
		archive, err := v.Open(m.t.Context(), vault.Request{Path: "sys/storage/raft/snapshot", Token: m.root}, 0)
		if err != nil {
			return err
		}
		defer archive.Close()
		content, err := snapshot.Verify(archive)
		if err == nil && content.Seal != to.kind {
			m.t.Errorf("the snapshot needs the seal %s", content.Seal)
		}
		return err
	})
	m.Summary(fmt.Sprintf("from %s to %s in %.0f s", from.kind, to.kind, time.Since(began).Seconds()))
}

// refusesRollout checks that a rollout of another image leaves the cluster alone.
func (m *migration) refusesRollout(active string) {
	m.t.Helper()
	must.NoError(m.t, os.WriteFile(world.Directory+"/ca.pem", m.ca.PEM, 0o600))
	m.t.Setenv("VAULT_ADDR", "https://"+active+":8200")
	m.t.Setenv("VAULT_CACERT", world.Directory+"/ca.pem")
	m.t.Setenv("VAULT_TOKEN", string(m.root))
	source, err := rollout.FromEnvironment(8200, 9810)
	must.NoError(m.t, err)
	r := rollout.Rollout{Cluster: source, All: true, Timeout: time.Minute, Interval: time.Second, Print: func(string) {}}
	if err := r.Apply(m.t.Context()); err == nil || !strings.Contains(hints.Render(err), "nothing was changed") || !strings.Contains(hints.Render(err), "is changing its seal") {
		m.t.Fatalf("the rollout ends with %v", err)
	}
}

func TestSealChangesToAnotherKeyToAnotherKindAndToShamir(t *testing.T) {
	programs := world.Build(t, "hostcheck")
	if !world.Enter(t) {
		return
	}
	m := newMigration(t, programs)
	writer := m.startWriter()

	// Before the step-down, the old node.hcl takes the change back.
	active, standbys := m.roles()
	m.prepare(standbys[0], firstKey, secondKey)
	m.refusesRollout(active)
	m.unseal(standbys[0], true)
	m.awaitReady()
	m.refusesRollout(active)
	m.finish(standbys[0], firstKey)

	m.change(firstKey, secondKey, func(active string, standbys []string) {
		for _, n := range m.nodes {
			n.Kill()
		}
		m.boot(active, firstKey.block)
		for _, host := range standbys {
			m.boot(host, firstKey.disabled()+secondKey.block)
		}
		for _, host := range standbys {
			m.unseal(host, true)
		}
		m.awaitVoters(m.hosts...)
	})

	// Nothing needs the first key any more.
	m.Write(m.keeper, []byte(world.SealToken), "transit/keys/unseal/config", object{"deletion_allowed": true})
	must.NoError(m.t, m.keeper.Do(t.Context(), vault.Request{Method: http.MethodDelete, Path: "transit/keys/unseal", Token: []byte(world.SealToken)}, nil))
	for _, host := range m.hosts {
		m.boot(host, secondKey.block)
	}
	m.awaitReady()

	m.change(secondKey, m.kms, nil)
	m.change(m.kms, shamir, nil)
	writer.Finish(t)
}
