package configure

import (
	"bytes"
	"crypto/x509"
	"errors"
	"fmt"
	"net/netip"
	"reflect"
	"slices"
	"strings"

	"github.com/strongroom/strongroom/internal/base/certificates"
	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/node"
	"github.com/strongroom/strongroom/internal/node/keyring"
	"github.com/strongroom/strongroom/internal/node/nodekey"
	"github.com/strongroom/strongroom/internal/node/reference"
	"github.com/strongroom/strongroom/internal/node/source"
)

// ifIntended ends the hint of a refusal that depends on the [Terms], which an admin can waive.
const ifIntended = "; if the change is intended, an admin can use imagebuild node reload --no-proof"

// checkTried refuses a node.hcl that is known to be worse than the previous one, before any of it takes effect.
func (t *trialRun) checkTried(tried source.Document) error {
	config, invalid := parse(t.image, tried)
	if invalid != nil {
		return nil // A later step reports what is wrong.
	}
	terms := t.Terms
	cluster := recordedCluster(t.root)
	var peers node.Networks
	if previous, invalid := parse(t.image, source.Document{Content: t.Previous}); invalid == nil {
		cluster = previous.Cluster.Name
		peers = previous.Firewall.ClusterPeers
	}

	if cluster != "" && config.Cluster.Name != cluster && !terms.NoData {
		return hints.With(fmt.Errorf("%s is for the cluster %q, and this node belongs to %q",
			tried.Source, config.Cluster.Name, cluster), "check that it is this cluster's file")
	}
	for _, member := range terms.Members {
		if admits(peers, member) && !admits(config.Firewall.ClusterPeers, member) {
			return hints.With(fmt.Errorf("firewall.cluster_peers would shut out the member at %s", member.Unmap()),
				"add its network, or remove the member from the cluster first"+ifIntended)
		}
	}
	api, _ := lastOperator(t.root) // It also runs on a node that is not configured.
	if admits(api.Block.Clients, terms.Client) && !admits(operatorClients(config), terms.Client) {
		return hints.With(fmt.Errorf("the operator's API would shut out this client at %s", terms.Client),
			"add that address to operator.clients"+ifIntended)
	}
	return nil
}

// checkLasts refuses a sent file that the next boot would not use. It only warns if the file was sent earlier, if the
// client cannot sign, or if the admin insists.
func (t *trialRun) checkLasts(e examiner, sent kept) error {
	why := e.atNextBoot(sent)
	if why == nil {
		return nil
	}
	problem := "the next boot would not use the file that was sent: " + hints.Line(why)
	remedy := "put the file into the node's source, or send it with this imagebuild and a certificate that the source's node.hcl accepts"
	isNewAndSigned := t.Sent != nil && sent.Voucher != nil
	if isNewAndSigned && !t.Terms.NoProof {
		return hints.With(errors.New(problem), remedy+ifIntended)
	}
	t.Noted.IfAccepted = append(t.Noted.IfAccepted, problem+"; "+remedy)
	return nil
}

func admits(networks node.Networks, address netip.Addr) bool {
	address = address.Unmap().WithZone("")
	return slices.ContainsFunc(networks.Prefixes(), func(p netip.Prefix) bool { return p.Contains(address) })
}

func operatorClients(config *node.Config) node.Networks {
	if config.Operator == nil {
		return nil
	}
	return config.Operator.Clients
}

// checkClientsIssuer refuses CA certificates with which the client of a reload could not connect again.
func checkClientsIssuer(ca []byte, issuers []string) error {
	if len(issuers) == 0 {
		return nil
	}
	cas, err := certificates.Parse(ca)
	if err != nil {
		return err
	}
	issuedClient := func(c *x509.Certificate) bool { return slices.Contains(issuers, nodekey.Fingerprint(c)) }
	if !slices.ContainsFunc(cas, issuedClient) {
		return hints.With(errors.New("it no longer contains the CA of this client's certificate"),
			"add the new CA beside the old one, and then remove the old one with a certificate of the new one"+ifIntended)
	}
	return nil
}

// checkTriedTLS refuses new TLS material that is not valid now, as a renewal does. A boot has to accept some of that.
// Material that has not changed passes even if it has expired, because the reload may be about something else.
func (t *trialRun) checkTriedTLS(config *node.Config, m reference.Material, apiAddr string) error {
	if t.copy == nil {
		return nil
	}
	old := t.copy.material()
	sameCertificate := bytes.Equal(m.Cert, old.Cert)
	wasInvalid := checkRenewed(t.now(), old, apiAddr) != nil
	if err := checkRenewed(t.now(), m, apiAddr); err != nil && !(sameCertificate && wasInvalid) {
		return err
	}
	loggedIn := config.Auth != nil && checkClient(t.now(), old.Cert, old.CA) == nil
	if err := checkClient(t.now(), m.Cert, m.CA); err != nil && loggedIn && !sameCertificate {
		return fmt.Errorf("the agent could no longer log in: %w", err)
	}
	if m.ClientCert == nil || bytes.Equal(m.ClientCert, old.ClientCert) {
		return nil
	}
	chain, err := certificates.Parse(m.ClientCert)
	if err != nil {
		return fmt.Errorf("tls: client_cert: %w", err)
	}
	if now := t.now(); now.Before(chain[0].NotBefore) || now.After(chain[0].NotAfter) {
		return hints.With(errors.New("tls: client_cert: the new certificate has expired or is not valid yet"),
			"issue a new one, or check the node's clock")
	}
	return nil
}

// checkTriedClientListener refuses a reload that changes the block or its credentials, and does not get the certificate.
// Any other reload only gets a warning, because it may be about something else.
func (t *trialRun) checkTriedClientListener(block *node.ClientListener, problem error) error {
	if problem == nil || t.copy == nil {
		return nil
	}
	before, invalid := parse(t.image, source.Document{Content: t.Previous})
	hasNewBlock := invalid != nil || !reflect.DeepEqual(before.ClientListener, block)
	isNew := func(name string) bool { return slices.Contains(t.Differing, name) }
	if hasNewBlock || slices.ContainsFunc(block.Credentials(), isNew) {
		return problem
	}
	t.Noted.IfAccepted = append(t.Noted.IfAccepted, hints.Line(problem))
	return writeJSON(t.root, trialPath, t.Trial)
}

// checkTriedNames refuses a reload that asks for a name and does not get it. Any other reload at most gets a warning, because it
// may be what repairs the cluster.
func (t *trialRun) checkTriedNames(pair keyring.Pair, names []string, notRenewed error) error {
	if missing := keyring.Missing(pair.Chain[0], t.addedNames(names)); len(missing) > 0 {
		refusal := fmt.Errorf("the node has no certificate for %s", strings.Join(missing, ", "))
		return errors.Join(hints.With(refusal, beforeReloadHint), notRenewed)
	}
	warn := func(warning string) { t.Noted.IfAccepted = append(t.Noted.IfAccepted, warning) }
	if notRenewed != nil {
		warn(hints.Line(notRenewed))
	}
	if unlisted := pair.Unlisted(names); len(unlisted) > 0 {
		warn(fmt.Sprintf("node.hcl does not list %s, which this node's certificate contains, and a new node's would lack",
			strings.Join(unlisted, ", ")))
	}
	return writeJSON(t.root, trialPath, t.Trial)
}

// addedNames returns the names that the trial adds on a node that had this issuer before.
func (t *trialRun) addedNames(names []string) []string {
	before, invalid := parse(t.image, source.Document{Content: t.Previous})
	if invalid != nil || t.copy == nil || before.TLS.ClusterIssuer() == nil {
		return nil
	}
	had := certificateNames(before, addresses{t.copy.Identity.APIAddr, t.copy.Identity.ClusterAddr})
	return slices.DeleteFunc(slices.Clone(names), func(name string) bool { return slices.Contains(had, name) })
}
