package world

import (
	"crypto/x509"
	"fmt"
	"regexp"
	"strings"
	"time"

	"github.com/strongroom/strongroom/internal/node/keyring"
	"github.com/strongroom/strongroom/internal/node/keystore"
	"github.com/strongroom/strongroom/internal/testkit/certtest"
	"github.com/strongroom/strongroom/internal/testkit/eventually"
	"github.com/strongroom/strongroom/internal/testkit/must"
)

// IssuerBlock returns the tls block of a node that makes its own key, and also serves under the name of a load balancer.
// The node needs an operator block, and no certificates other than those of the two CAs.
func IssuerBlock(name string) string {
	return fmt.Sprintf("tls {\n  issuer \"cluster\" { names = [%q] }\n}\n", name)
}

// RenewOften makes the nodes look every few seconds whether their certificates are due, from their next boot.
func (i *Image) RenewOften() {
	const timer = "[Timer]\nOnActiveSec=5s\nOnUnitInactiveSec=5s\nRandomizedDelaySec=0\nAccuracySec=1s\n"
	i.Add(units+"hostcheck-renew.timer.d/often.conf", []byte(timer), 0o644)
}

// AwaitRequest returns when the node has said that it waits for a certificate. It returns the key of the operator's API,
// which a person reads from the console.
func (n *Node) AwaitRequest() (fingerprint string) {
	n.w.t.Helper()
	var console string
	eventually.Succeeds(n.w.t, n.name+" waits for a certificate", Patience, func() error {
		console = n.Journal("--unit=hostcheck-configure.service")
		if !strings.Contains(console, "waits for a certificate") {
			return fmt.Errorf("its console shows:\n%s", console)
		}
		return nil
	})
	return regexp.MustCompile(`key=(sha256:\w+)`).FindStringSubmatch(console)[1]
}

// Certificate returns the newest chain on the disk of a node with issuer "cluster".
func (n *Node) Certificate() []*x509.Certificate { return n.keyring().Pairs[0].Chain }

// AgeCertificate makes the node's certificate due for renewal. See [Image.RenewOften].
func (n *Node) AgeCertificate(root *certtest.CA) { n.redate(root, time.Now().Add(time.Hour)) }

// ExpireCertificate makes the node's certificate one that has just expired. Call it while the node is off.
func (n *Node) ExpireCertificate(root *certtest.CA) { n.redate(root, time.Now().Add(-time.Second)) }

// redate changes the certificate on the disk, because a container has no clock of its own.
func (n *Node) redate(root *certtest.CA, until time.Time) {
	ring := n.keyring()
	valid := certtest.Validity{From: until.AddDate(0, 0, -30), Until: until}
	for i, pair := range ring.Pairs {
		ring.Pairs[i].Chain = []*x509.Certificate{root.Redate(pair.Chain[0], valid)}
	}
	must.Do(keystore.Store{Root: n.directory}.Write(keyring.Secret, must.Get(ring.Encode()).Reveal()))
}

func (n *Node) keyring() keyring.Keyring {
	return must.Get(keyring.Decode(must.Get(keystore.Store{Root: n.directory}.Read(keyring.Secret))))
}
