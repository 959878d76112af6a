package snapshot

import (
	"bytes"
	"crypto/tls"
	"crypto/x509"
	"encoding/json"
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"filippo.io/age"
	"github.com/hashicorp/vault/api"

	"github.com/strongroom/strongroom/internal/cluster"
	"github.com/strongroom/strongroom/internal/node/reference"
	"github.com/strongroom/strongroom/internal/testkit/certtest"
	"github.com/strongroom/strongroom/internal/testkit/eventually"
	"github.com/strongroom/strongroom/internal/testkit/porttest"
	"github.com/strongroom/strongroom/internal/testkit/servertest"
)

// world is real Vaults on loopback whose seal is another one.
type world struct {
	t    testing.TB
	ca   *certtest.CA
	seal string
}

type vault struct {
	w             *world
	name, ip, dir string
	api           int
}

func newWorld(t testing.TB) *world {
	seal := servertest.Dev(t, servertest.Program(t), servertest.DevOptions{})
	return &world{t: t, ca: certtest.NewCA(t, certtest.Today()), seal: seal.TransitSeal(t, "unseal")}
}

// start starts a server that joins a leader, or none.
func (w *world) start(number int, leader *vault) *vault {
	t := w.t
	v := &vault{w: w, name: fmt.Sprintf("n%d", number), ip: fmt.Sprintf("127.0.0.%d", number+50), dir: t.TempDir()}
	v.api = porttest.Reserve(t)
	cert, privateKey := w.ca.Issue(certtest.Today(), v.name+".example.net", v.ip)
	config := servertest.Config{
		NodeID: v.name, API: fmt.Sprint(v.ip, ":", v.api), Cluster: porttest.Address(t, v.ip), Data: v.dir,
		Cert: cert, Key: privateKey, Storage: "performance_multiplier = 3\n", Extra: w.seal,
	}
	if leader != nil {
		config.Storage += fmt.Sprintf("retry_join { leader_api_addr = %q, leader_ca_cert = %q }", leader.url(), w.ca.PEM)
	}
	servertest.Run(t, servertest.Program(t), config.Write(t))
	return v
}

func (v *vault) url() string { return fmt.Sprintf("https://%s:%d", v.ip, v.api) }

func (v *vault) client(token string) *api.Client {
	pool := x509.NewCertPool()
	pool.AppendCertsFromPEM(v.w.ca.PEM)
	c, err := api.NewClient(&api.Config{Address: v.url(), HttpClient: &http.Client{Transport: &http.Transport{TLSClientConfig: &tls.Config{RootCAs: pool, MinVersion: tls.VersionTLS12}}}})
	if err != nil {
		v.w.t.Fatal(err)
	}
	c.SetToken(token)
	return c
}

// initialize gives the root token.
func (v *vault) initialize() string {
	client := servertest.NewClient(v.url(), v.w.ca.PEM)
	client.Initialize(v.w.t)
	v.leads()
	return client.Token
}

func (v *vault) leads() {
	eventually.Succeeds(v.w.t, v.name+" leads", 2*time.Minute, func() error {
		l, err := v.client("").Sys().Leader()
		if err == nil && !l.IsSelf {
			err = fmt.Errorf("%+v", l)
		}
		return err
	})
}

// source is what hostcheck asks, with a token that may do nothing else.
func (v *vault) source(token string) *cluster.Source {
	return cluster.NewSource(v.url(), v.name+".example.net", string(v.w.ca.PEM), nil, cluster.NewSession(reference.NewSecret([]byte(token)), nil, nil))
}

// limited makes a token with the policy strongroom-snapshot.
func (v *vault) limited(root string) string {
	t := v.w.t
	c := v.client(root)
	policy, err := os.ReadFile("../bootstrap/policies/strongroom-snapshot.hcl")
	if err != nil {
		t.Fatal(err)
	}
	if err := c.Sys().PutPolicy("strongroom-snapshot", string(policy)); err != nil {
		t.Fatal(err)
	}
	made, err := c.Auth().Token().Create(&api.TokenCreateRequest{Policies: []string{"strongroom-snapshot"}, NoDefaultPolicy: true, TTL: "1h"})
	if err != nil {
		t.Fatal(err)
	}
	return made.Auth.ClientToken
}

// One server, asked with a token that may read a snapshot and nothing else: what lies in the sink is encrypted, whole, and names the seal's key.
// TestRealCluster has the way back, standbys and a change of the lead.
func TestRealVault(t *testing.T) {
	w := newWorld(t)
	v := w.start(1, nil)
	root := v.initialize()
	token := v.limited(root)
	k, sink := key(t), File{Directory: filepath.Join(t.TempDir(), "snapshots")}
	if _, err := taker(t, v.source("hvs.none"), k, sink).Run(t.Context(), true); err == nil || !strings.Contains(err.Error(), "403") {
		t.Errorf("a token that may not: %v", err)
	}
	empty(t, sink)
	v.taken(token, k, sink)
	if _, err := v.client(token).Sys().ListMounts(); err == nil {
		t.Error("the token may do more than read a snapshot")
	}
}

// taken has a snapshot taken and gives its manifest.
func (v *vault) taken(token string, k *age.X25519Identity, sink File) Manifest {
	t := v.w.t
	t.Helper()
	r, err := taker(t, v.source(token), k, sink).Run(t.Context(), false)
	if err != nil {
		t.Fatal(err)
	}
	text, err := os.ReadFile(filepath.Join(sink.Directory, r.Sinks[0].Archive+manifestSuffix))
	var m Manifest
	if err != nil || json.Unmarshal(text, &m) != nil {
		t.Fatal(err)
	}
	s, err := v.client("").Sys().SealStatus()
	if err != nil || m.Content.Seal != "transit" || m.Content.KeyID == "" || !m.Content.Sealed || m.ClusterID != s.ClusterID || m.Version != s.Version || m.Content.Index == 0 {
		t.Errorf("%s\n%v", text, err)
	}
	stored, err := os.ReadFile(filepath.Join(sink.Directory, m.Archive))
	if err != nil || bytes.Contains(stored, []byte("core/keyring")) || bytes.Contains(stored, []byte("state.bin")) {
		t.Errorf("what lies in the sink can be read: %v", err)
	}
	return m
}
