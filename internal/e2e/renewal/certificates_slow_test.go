//go:build slow

package renewal

import (
	"bytes"
	"cmp"
	"errors"
	"io"
	"os"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/strongroom/strongroom/internal/node"
	"github.com/strongroom/strongroom/internal/testkit/certtest"
	"github.com/strongroom/strongroom/internal/testkit/eventually"
	"github.com/strongroom/strongroom/internal/testkit/must"
	"github.com/strongroom/strongroom/internal/testkit/world"
	"github.com/strongroom/strongroom/internal/vault"
)

const bootstrapBlock = `bootstrap {
  here      = true
  threshold = 1
  nodes     = ["vault.example.net"]
  share "alice" {
    age = "age1wv2ang5u5c4clhxa9ykhe7lartlnxnkcuwfa05cq5fsn6vtsavwqefxl75"
  }
  login "admins" {
    policy = "admin"
    names  = ["*.admins.example.net"]
  }
  login "break-glass" {
    policy = "break-glass"
    names  = ["*.glass.example.net"]
  }
  provisioner {
    age = "age1wv2ang5u5c4clhxa9ykhe7lartlnxnkcuwfa05cq5fsn6vtsavwqefxl75"
  }
}
`

func TestNewClusterLooksAfterItsCertificates(t *testing.T) {
	s := newSite(t)
	if s == nil {
		return
	}
	own := config + world.IssuerBlock(balancer)
	s.write("node.hcl", own+bootstrapBlock)
	if out := s.succeeds("node check node.hcl"); strings.Contains(out, node.CredentialKey) {
		t.Error("node check asks for a key")
	}
	s.write("seal.pem", string(s.SealCA))
	s.write("seal.token", world.SealToken)
	s.succeeds("node seed node.hcl --output seed.iso --credential strongroom.tls.ca=ca/ca.pem" +
		" --credential strongroom.operator.ca=operators/operator-ca.crt" +
		" --credential strongroom.seal.ca=seal.pem --credential strongroom.seal.token=seal.token")
	s.image.RenewOften()
	s.startAndSign(own+bootstrapBlock, own, own)
	s.renew()
	s.awaitNothingDue()
	s.renewUnattended()
	s.addNames(own)
	s.succeeds("node reset --yes --node " + host(2))
	s.awaitHealth()
	s.startColdAfterExpiry()
	s.renew()
	s.succeeds("snapshot take --all --yes")
	for i, m := range s.machines {
		if strings.Contains(m.Journal(), "PRIVATE KEY") {
			t.Errorf("the journal of %s contains a key", host(i))
		}
	}
}

func (s *site) startAndSign(configs ...string) {
	for i, m := range s.machines {
		m.Provide(map[string][]byte{node.CredentialConfig: []byte(configs[i])})
		m.Start()
	}
	s.addContext()
	for i, m := range s.machines {
		s.succeeds("node context trust " + host(i) + " " + m.AwaitRequest())
	}
	s.shows("node status", node.SignCommand)
	s.succeeds("certificate sign ca --yes --timeout 3m")
	s.awaitHealth()
	for i, m := range s.machines {
		if journal := m.Journal("--unit=hostcheck*"); strings.Contains(journal, "Failed with result") {
			s.t.Errorf("a unit has failed in the first boot of %s:\n%s", host(i), journal)
		}
	}
}

func (s *site) awaitNothingDue() {
	s.shows("node status --format json", `"tls.cert/issuer-1"`)
	s.succeeds("node status --expiry")
	if out := s.succeeds("node status"); strings.Contains(out, "Expiry:") {
		s.t.Errorf("a healthy cluster asks for attention:\n%s", out)
	}
}

func (s *site) renewUnattended() {
	before := s.presented()
	for _, m := range s.machines {
		m.AgeCertificate(s.root)
	}
	eventually.Succeeds(s.t, "the timers have renewed the certificates", world.Patience, func() error { return s.renewedSince(before) })
	s.requireStarts(len(s.machines))
}

func (s *site) addNames(own string) {
	reloadWith := func(name string) string {
		s.write("node.hcl", strings.Replace(own, `"] }`+"\n}", `", "`+name+`"] }`+"\n}", 1))
		return "node reload --yes --node-config node.hcl --node " + host(1)
	}
	s.fails(reloadWith("alice.admins.example.net"), "not allowed by this role")
	s.fails(reloadWith("10.98.0.1"), "has no certificate for 10.98.0.1")
	s.succeeds(reloadWith("eu." + balancer))
	must.NoError(s.t, s.presented()[1].VerifyHostname("eu."+balancer))
}

func (s *site) startColdAfterExpiry() {
	s.shows("node status --format json --node "+host(0), `"voter": true`)
	starts := s.starts() + len(s.machines)
	for _, m := range s.machines {
		m.Kill()
		m.ExpireCertificate(s.root)
	}
	for _, m := range s.machines {
		m.Start()
	}
	s.shows("node status", "do not pass: tls-certificate-valid")
	if out, err := s.run("certificate renew --all --yes"); err == nil || !strings.Contains(out, node.SignCommand) {
		s.t.Errorf("got %v, want a failure that names the remedy", err)
	}
	s.succeeds("certificate sign ca --yes")
	s.awaitHealth()
	s.requireStarts(starts)
}

const caFile = "/var/lib/hostcheck/ca.pem"

// adoptingBlock lacks the name of the load balancer, which the nodes must keep all the same.
const adoptingBlock = `tls {
  ca = "file:` + caFile + `"
  issuer "cluster" { names = ["eu.vault.example.net"] }
  fallback {}
}
`

func TestExistingClusterAdoptsTheIssuerByAReload(t *testing.T) {
	s := newSite(t)
	if s == nil {
		return
	}
	token := s.startWithCredentials()
	asRoot := []string{"VAULT_ADDR=https://" + host(0) + ":8200", "VAULT_CACERT=ca/ca.pem", "VAULT_TOKEN=" + string(token)}
	const install = "roles install --yes --ca ca/ca.pem --nodes " + balancer
	const renew = "certificate renew --all --yes"
	s.succeeds(install, asRoot...)
	s.awaitHealth()
	s.addContext()
	s.fails(renew, `no issuer "cluster"`)

	s.trust(s.root.PEM)
	s.write("node.hcl", config+adoptingBlock)
	out := s.succeeds("node reload --all --yes --node-config node.hcl")
	for _, warning := range []string{"uses its fallback", "node.hcl does not list " + balancer} {
		if !strings.Contains(out, warning) {
			t.Errorf("the reload lacks the warning %q", warning)
		}
	}
	s.fails(renew, "cannot log in")
	s.succeeds(install+" --issuer", asRoot...)
	s.fails(renew, "set up the cluster's intermediate CA")
	backup := s.backUp(token)
	s.succeeds("certificate sign ca --yes")
	s.renew()

	s.restore(token, backup)
	s.fails(renew, "set up the cluster's intermediate CA")
	s.succeeds("certificate sign ca --yes")
	s.renew()

	s.changeCA(asRoot)

	// A node whose own server is sealed renews at another member.
	sealed := s.active()
	must.NoError(t, s.server(sealed).Write(t.Context(), "sys/seal", token, nil, nil))
	eventually.Succeeds(t, "the sealed node renews", world.Patience, func() error {
		_, err := s.run("certificate renew --yes --node " + host(sealed))
		return err
	})
	s.requireStarts(len(s.machines))
}

// trust replaces the CA certificates of the operator, and those at the nodes' source.
func (s *site) trust(cas []byte) {
	s.write("trusted.pem", string(cas))
	s.succeeds("node context set prod --cluster-ca trusted.pem")
	for _, m := range s.machines {
		must.NoError(s.t, os.WriteFile(m.Path(caFile), cas, 0o644))
	}
}

func (s *site) changeCA(asRoot []string) {
	s.succeeds("certificate create-ca new-ca --nodes " + balancer + " --nodes 10.99.0.0/24")
	next := certtest.LoadCA(s.t, s.read("new-ca/ca.pem"), s.read("new-ca/ca-key.pem"))
	s.succeeds("roles trust new-ca/ca.pem --yes", asRoot...)
	s.trust(slices.Concat(s.root.PEM, next.PEM))
	s.succeeds("node reload --all --yes")
	s.succeeds("certificate sign new-ca --yes")
	s.succeeds("certificate renew --all --yes")
	s.root = next
	s.trust(next.PEM)
	s.succeeds("node reload --all --yes")
	s.renew()
	s.awaitHealth()
}

// startWithCredentials starts a cluster whose certificates were issued by hand, and returns its root token.
func (s *site) startWithCredentials() []byte {
	year := certtest.Validity{From: time.Now(), Until: time.Now().AddDate(1, 0, 0)}
	for i, m := range s.machines {
		cert, key := s.root.Issue(year, host(i), balancer)
		m.Provide(map[string][]byte{node.CredentialConfig: []byte(config), node.CredentialCert: cert, node.CredentialKey: key})
		m.Start()
	}
	return s.initialise()
}

// initialise returns the root token of a new cluster on the first machine.
func (s *site) initialise() []byte {
	var made struct {
		Root string `json:"root_token"`
	}
	eventually.Succeeds(s.t, "the cluster is initialised", world.Patience, func() error {
		return s.server(0).Write(s.t.Context(), "sys/init", nil, map[string]int{"recovery_shares": 1, "recovery_threshold": 1}, &made)
	})
	token := []byte(made.Root)
	s.Write(s.server(0), token, "sys/storage/raft/autopilot/configuration", map[string]any{"server_stabilization_time": "1s"})
	return token
}

func (s *site) active() (index int) {
	eventually.Succeeds(s.t, "a node is active", world.Patience, func() (err error) {
		for index = range s.machines {
			if err = s.server(index).Read(s.t.Context(), "sys/health", nil, nil); err == nil {
				break
			}
		}
		return err
	})
	return index
}

const snapshotPath = "sys/storage/raft/snapshot"

func (s *site) backUp(token []byte) []byte {
	stream, err := s.server(s.active()).Open(s.t.Context(), vault.Request{Path: snapshotPath, Token: token}, 0)
	must.NoError(s.t, err)
	defer stream.Close()
	return must.Get(io.ReadAll(stream))
}

// restore returns when each server answers from a backup that has no role in its PKI engine.
func (s *site) restore(token, backup []byte) {
	must.NoError(s.t, s.server(s.active()).Upload(s.t.Context(), snapshotPath, token, bytes.NewReader(backup)))
	for i := range s.machines {
		eventually.Succeeds(s.t, "the backup is in effect", world.Patience, func() error {
			err := s.server(i).Read(s.t.Context(), node.ClusterPKIMount+"/roles/"+node.ClusterPKIRole, token, nil)
			if vault.IsNotFound(err) {
				return nil
			}
			return cmp.Or(err, errors.New("the role still exists"))
		})
	}
	s.awaitHealth()
}
