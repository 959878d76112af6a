package twoyears

import (
	"bytes"
	"crypto"
	"crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"encoding/base64"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/strongroom/strongroom/internal/agent/operator"
	"github.com/strongroom/strongroom/internal/agent/operator/worker"
	"github.com/strongroom/strongroom/internal/base/digest"
	"github.com/strongroom/strongroom/internal/base/disk/volume"
	"github.com/strongroom/strongroom/internal/catalogue/feature"
	"github.com/strongroom/strongroom/internal/cluster"
	"github.com/strongroom/strongroom/internal/cluster/keyshares"
	"github.com/strongroom/strongroom/internal/cluster/raftdata"
	"github.com/strongroom/strongroom/internal/cluster/roles"
	"github.com/strongroom/strongroom/internal/node"
	"github.com/strongroom/strongroom/internal/node/lineage"
	"github.com/strongroom/strongroom/internal/node/nodekey"
	"github.com/strongroom/strongroom/internal/node/seed"
	"github.com/strongroom/strongroom/internal/platform/vm"
	"github.com/strongroom/strongroom/internal/testkit/certtest"
	"github.com/strongroom/strongroom/internal/testkit/must"
)

// machine is a node with its server. Unless a method takes the model's lock, its caller holds it.
type machine struct {
	vm.Machine
	model    *model
	root     string // of its files
	image    operator.Image
	handlers worker.Handlers

	bootID string // empty while it is off
	booted time.Time
	files  map[string][]byte // node.hcl and the credentials
	config *node.Config
	// isReloading means that a reload was interrupted.
	isReloading bool

	readShares func() (operator.SharesStatus, error)

	ownKey, tlsKey crypto.Signer
	certificate    *tls.Certificate // nil until the first one is signed
	presented      tls.Certificate  // by the operator's API

	data      *raft   // nil until the server is initialised, or begins to join
	seal      storage // the entries outside the barrier, as far as it has replicated them
	challenge storage // the seal with which the leader has answered its join
	unsealed  bool
	given     []string // the shares so far
}

func (m *model) newMachine(which vm.Machine, disk, seedImage []byte) *machine {
	n := &machine{Machine: which, model: m, root: filepath.Join(m.dir, which.Label), ownKey: certtest.NewKey(m.t), tlsKey: certtest.NewKey(m.t),
		image: operator.Image{Version: string(disk), RootHash: digest.Bytes(disk), FeatureLevel: feature.Current}}
	n.NodeID = which.Label
	n.setLineage(lineage.New(time.Now()))
	attached := must.Get(volume.Open(bytes.NewReader(seedImage)))
	n.files = must.Get(attached.Files())
	n.config = must.Get(parseConfig(n.files[seed.Config]))
	ticket := must.Get(tls.X509KeyPair(n.files[node.CredentialTicket], n.files[node.CredentialTicket]))
	n.endorse(&ticket)
	n.handlers = n.operations()
	n.boot()
	return n
}

func parseConfig(content []byte) (*node.Config, error) {
	return node.Parse(seed.Config, content, node.ImageOf("vault", nil))
}

func (n *machine) lineage() lineage.ID { return lineage.Read(filepath.Join(n.root, lineage.Directory)) }

func (n *machine) setLineage(id lineage.ID) {
	folder := filepath.Join(n.root, lineage.Directory)
	must.Do(os.MkdirAll(folder, 0o700))
	must.Do(lineage.Write(folder, id))
}

func (n *machine) boot() {
	n.bootID = strings.ToLower(rand.Text())
	n.booted = time.Now()
	n.outdateShares()
}

func (n *machine) isOn() bool          { return n.bootID != "" }
func (n *machine) here() operator.Node { return operator.Node{NodeID: n.NodeID, BootID: n.bootID} }

func (n *machine) stopServer() {
	n.unsealed = false
	n.given = nil
	if n.data != nil {
		n.data.elect()
	}
}

func (n *machine) condition() cluster.Condition {
	switch {
	case n.certificate == nil || !n.isOn():
		return cluster.Down
	case n.data == nil:
		return cluster.Uninitialized
	case n.seal != nil && !slices.Contains(n.data.members, n):
		return cluster.Removed
	case !n.unsealed:
		return cluster.AwaitsKeys
	case n.data.leader == nil:
		return cluster.Leaderless
	case n.data.leader == n:
		return cluster.Active
	}
	return cluster.Standby
}

// advance replicates, joins through the leaders of node.hcl, or bootstraps.
func (n *machine) advance() {
	if n.condition().Serves() {
		n.seal = n.data.seal
	}
	if n.condition() != cluster.Uninitialized {
		return
	}
	for _, leader := range n.config.Join.Leaders {
		if other := n.model.runningAt(node.Host(leader.Address)); other != nil && other.condition().Serves() {
			n.data = other.data
			n.challenge = other.data.seal
			n.setLineage(other.lineage())
			return
		}
	}
	if n.config.Bootstrap != nil && n.config.Bootstrap.Here {
		n.bootstrap(n.config.Bootstrap)
	}
}

func (n *machine) bootstrap(b *node.Bootstrap) {
	made := n.initialise(b.Threshold, len(b.Shares))
	n.unsealed = true
	n.data.elect()
	e := keyshares.Envelope{Cluster: n.config.Cluster.Name, Node: n.NodeID, Kind: keyshares.UnsealKey, Threshold: b.Threshold,
		Shares: len(made), Made: time.Now().UTC(), Storage: n.requiredKeys().Digest}
	if n.sealType() != "shamir" {
		e.Kind = keyshares.RecoveryKey
	}
	for _, share := range b.Shares {
		e.Holders = append(e.Holders, keyshares.Holder{Name: share.Name, Key: share.Age})
	}
	for i, h := range e.Holders {
		e.What = "share " + h.Name
		e.Recipient = h.Key
		must.Do(keyshares.Kept(n.root).Put(must.Get(e.Encrypt(base64.StdEncoding.AppendEncode(nil, made[i])))))
	}
	ca := string(n.files[node.CredentialCA])
	logins := append(roles.ForNodes(ca, b.Nodes), roles.ForIssuer(ca, b.Nodes)...)
	for _, l := range b.Logins {
		logins = append(logins, roles.Wanted{Name: l.Name, Policy: "strongroom-" + l.Policy, CA: ca, Names: l.Names})
	}
	for _, l := range logins {
		n.data.entries[rolesPath+l.Name] = toJSON(certRole{l.CA, l.Names, []string{l.Policy}})
	}
}

func (n *machine) requiredKeys() raftdata.Keys { return must.Get(raftdata.KeysOf(n.seal)) }

func (n *machine) endorse(by *tls.Certificate) {
	bundle, _, err := nodekey.Bundle(n.ownKey, by)
	must.Do(err)
	n.presented = must.Get(tls.X509KeyPair(bundle, bundle))
}

func (n *machine) install(chain []byte) {
	n.certificate = new(must.Get(tls.X509KeyPair(chain, certtest.KeyPEM(n.model.t, n.tlsKey))))
	n.endorse(n.certificate)
}

func (n *machine) chain() []*x509.Certificate {
	if n.certificate == nil {
		return nil
	}
	return must.Get(x509.ParseCertificates(slices.Concat(n.certificate.Certificate...)))
}

func (n *machine) canLogIn(role string) bool {
	return n.condition().Serves() && n.data.role(role).accepts(n.chain())
}

func (n *machine) renewIfDue() {
	if !n.canLogIn(node.CertificateLoginRole) || time.Until(n.certificate.Leaf.NotAfter) > roles.NodeLifetime/3 {
		return
	}
	ca := n.data.defaultIssuer()
	if ca.Certificate == "" {
		return
	}
	valid := certtest.Validity{From: time.Now().Add(-5 * time.Minute), Until: time.Now().Add(roles.NodeLifetime)}
	renewed := certtest.LoadCA(n.model.t, []byte(ca.Certificate), ca.Key).Redate(n.certificate.Leaf, valid)
	n.install(append(certtest.PEM(renewed), strings.Join(n.data.defaultChain(), "")...))
}
