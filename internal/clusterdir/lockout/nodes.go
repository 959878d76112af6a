package lockout

import (
	"context"
	"crypto/x509"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/strongroom/strongroom/internal/base/certificates"
	"github.com/strongroom/strongroom/internal/base/text"
	"github.com/strongroom/strongroom/internal/clusterdir"
	"github.com/strongroom/strongroom/internal/node"
	"github.com/strongroom/strongroom/internal/node/credential"
	"github.com/strongroom/strongroom/internal/node/expiry"
	"github.com/strongroom/strongroom/internal/operate/nodeclient"
	"github.com/strongroom/strongroom/internal/operate/nodeops"
	"github.com/strongroom/strongroom/internal/operate/pki"
)

// bundle is a file of CAs that the nodes trust.
type bundle struct{ file, credential, setting string }

var (
	operatorCAs = bundle{clusterdir.OperatorCA, node.CredentialOperatorCA, "operator.ca"}
	clusterCAs  = bundle{clusterdir.ClusterCA, node.CredentialCA, "tls.ca"}
)

// subjects returns those of the bundle in a list of expiries, which is where nodes of all releases name their CAs.
func (b bundle) subjects(entries []expiry.Entry) []string {
	var all []string
	for _, e := range entries {
		if b.contains(e) {
			all = append(all, e.Subject)
		}
	}
	slices.Sort(all)
	return all
}

// differsOn is false if the node lists no CAs, or the file cannot be read. status reports both.
func (b bundle) differsOn(dir clusterdir.Directory, n clusterdir.Node) bool {
	cas, _, err := pki.ReadCertificates(dir.Path(b.file))
	inEffect := b.subjects(n.Status.Expiry)
	if err != nil || len(inEffect) == 0 {
		return false
	}
	wanted := expiry.Entry{Name: b.setting}.Bundle(cas, nil)
	lacksRenewal := func(w expiry.Entry) bool {
		return b.endOf(w.Subject, n.Status.Expiry).Before(b.endOf(w.Subject, wanted))
	}
	return !slices.Equal(inEffect, b.subjects(wanted)) || slices.ContainsFunc(wanted, lacksRenewal)
}

// endOf returns the latest end of the bundle's CAs with a subject.
func (b bundle) endOf(subject string, entries []expiry.Entry) (end time.Time) {
	for _, e := range entries {
		if b.contains(e) && e.Subject == subject && e.Expires.After(end) {
			end = e.Expires
		}
	}
	return end
}

func (b bundle) contains(e expiry.Entry) bool {
	setting, _, _ := strings.Cut(e.Name, "/")
	return setting == b.setting && e.Subject != ""
}

func otherCAs(dir clusterdir.Directory, n clusterdir.Node) []bundle {
	var all []bundle
	// A node takes the reload of an interrupted run back.
	if n.EarlierCertificate() != nil || operatorCAs.differsOn(dir, n) || n.Status.IsReloading() {
		all = append(all, operatorCAs)
	}
	if clusterCAs.differsOn(dir, n) {
		all = append(all, clusterCAs)
	}
	return all
}

// OfNodes sends the directory's CAs to each node that trusts others. A node keeps them across boots and upgrades. One that
// fails does not keep the others open.
func OfNodes(ctx context.Context, r *clusterdir.Run, runner nodeops.Runner) error {
	v, err := r.Observe(ctx)
	if err != nil {
		return err
	}
	var failures []error
	for _, n := range changeable(r, v) {
		bundles := otherCAs(r.Dir, n)
		if len(bundles) == 0 || !HasEscrow(r.Dir, v) {
			continue
		}
		if err := sendCAs(ctx, r.Dir, runner, n, bundles); err != nil {
			failures = append(failures, fmt.Errorf("%s: %w", n.Name, err))
			continue
		}
		r.Say(n.Name + " trusts only the CAs of the directory.")
	}
	return errors.Join(failures...)
}

func sendCAs(ctx context.Context, dir clusterdir.Directory, runner nodeops.Runner, n clusterdir.Node, bundles []bundle) (err error) {
	values := credential.Values{}
	for _, b := range bundles {
		values[b.credential], err = text.ReadFile(dir.Path(b.file))
		if err != nil {
			return err
		}
	}
	// A node drops a CA only for a client that has connected with another one.
	if own := n.EarlierCertificate(); own != nil {
		both, err := presentCAsWithIssuer(dir, own)
		if err != nil {
			return err
		}
		if err := reload(ctx, runner, n, credential.Values{operatorCAs.credential: both}); err != nil {
			return err
		}
		fresh, done, err := n.WithNewestCertificate(ctx)
		if err != nil {
			return err
		}
		defer done()
		n.Node = fresh
	}
	return reload(ctx, runner, n, values)
}

func presentCAsWithIssuer(dir clusterdir.Directory, client *x509.Certificate) ([]byte, error) {
	cas, _, err := pki.ReadCertificates(dir.Path(operatorCAs.file))
	if err != nil {
		return nil, err
	}
	operators, err := pki.OpenOperators(dir.Path(clusterdir.KeysDir))
	if err != nil {
		return nil, err
	}
	for _, earlier := range operators.Earlier {
		if client.CheckSignatureFrom(earlier.Certificate) == nil {
			cas = append(cas, earlier.Certificate)
		}
	}
	return certificates.Encode(cas), nil
}

func reload(ctx context.Context, runner nodeops.Runner, n clusterdir.Node, values credential.Values) error {
	changes, err := runner.Reload(ctx, []*nodeclient.Node{n.Node}, nodeops.Reload{Credentials: credential.Request{Values: values}})
	if err != nil {
		return err
	}
	return changes[0].Err
}
