package certify

import (
	"context"
	"crypto"
	"crypto/x509"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/strongroom/strongroom/internal/agent/operator"
	"github.com/strongroom/strongroom/internal/agent/operator/messages"
	"github.com/strongroom/strongroom/internal/base/certificates"
	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/base/page"
	"github.com/strongroom/strongroom/internal/base/wait"
	"github.com/strongroom/strongroom/internal/cluster/roles"
	"github.com/strongroom/strongroom/internal/node"
	"github.com/strongroom/strongroom/internal/operate/nodeclient"
	"github.com/strongroom/strongroom/internal/operate/pki"
)

// Request is a node's signing request that has passed all checks.
type Request struct {
	Node  *nodeclient.Node
	Names []string
	// Dropped are the names in its present certificate that no node may have.
	Dropped []string
	Reason  string // why the node needs a certificate; empty if it needs none
	key     crypto.PublicKey
	cross   pki.Cross
	// onlyForChain means that the certificate itself is right.
	onlyForChain bool
}

// noCertificate is the Reason of a new node.
const noCertificate = "it has no certificate"

// errOtherSource is the error of a node that does not get its certificate from its cluster.
var errOtherSource = errors.New("it does not get its certificate from the cluster")

// Examine gets the signing request of a node, and changes nothing. The certificate is to contain the extra names too.
func (s Signer) Examine(ctx context.Context, n *nodeclient.Node, extra ...string) (Request, error) {
	if err := n.CheckClusterCA(s.Root.Certificate); err != nil {
		return Request{}, err
	}
	if err := awaitListener(ctx, n); err != nil {
		return Request{}, err
	}
	offer, err := callWhenIdle[messages.SigningRequest](ctx, n, operator.RequestCertificate, nil)
	switch {
	case errors.Is(err, operator.ErrNoClusterIssuer):
		return Request{}, fmt.Errorf(`%w: its node.hcl has no issuer "cluster"`, errOtherSource)
	case err != nil:
		return Request{}, err
	}
	if !s.Root.IsTrustedBy([]byte(offer.CA)) {
		return Request{}, hints.With(fmt.Errorf("the node, of the cluster %.64q, does not trust this CA", offer.Cluster),
			"name the CA of its cluster, or add this CA to its tls.ca beside the present one")
	}
	isRequired := func(name string) bool { return slices.Contains(offer.Names, name) }
	r := Request{Node: n, Names: slices.Concat(offer.Names, slices.DeleteFunc(slices.Clone(extra), isRequired))}
	for _, name := range offer.Unlisted {
		switch {
		case !s.Root.Nodes.Contains(name):
			r.Dropped = append(r.Dropped, page.Printable(name))
		case !slices.Contains(r.Names, name):
			r.Names = append(r.Names, name)
		}
	}
	if err := s.Root.CheckNames(r.Names); err != nil {
		return Request{}, err
	}
	r.key, err = pki.ParseRequest([]byte(offer.Request))
	if err != nil {
		return Request{}, err
	}
	current, _ := certificates.Parse([]byte(offer.Current)) // A certificate that cannot be read is missing.
	if err := checkClock(ctx, n, current); err != nil {
		return Request{}, err
	}
	r.Reason = s.whyNodeIsDue(current, certificates.Pool([]byte(offer.CA)), r.Names)
	if r.Reason == "" && len(r.Dropped) > 0 {
		r.Reason = "its certificate contains names that the cluster cannot renew"
	}
	r.cross = s.Root.Cross.For(r.Names)
	if r.Reason == "" {
		r.Reason = s.whyChainIsDue(current, r.cross)
		r.onlyForChain = r.Reason != ""
	}
	r.cross = r.cross.OrInUse(current, s.Root.Certificate).For(r.Names)
	return r, nil
}

// ExamineUnattended is [Signer.Examine] for a certificate that no person reviews, such as the first one of a new machine.
// The node must ask only for the names of the node.hcl that the inventory gives it, and must lose none.
func (s Signer) ExamineUnattended(ctx context.Context, n *nodeclient.Node, expected *node.Config) (Request, error) {
	r, err := s.Examine(ctx, n)
	if err != nil || r.Reason == "" || r.onlyForChain {
		return Request{}, err
	}
	if len(r.Dropped) > 0 {
		return Request{}, hints.With(fmt.Errorf("it would lose the names %s", strings.Join(r.Dropped, ", ")),
			"run imagebuild certificate sign, which asks first")
	}
	stated, complete := expected.FixedNames()
	for _, name := range r.Names {
		if complete && !slices.Contains(stated, name) {
			return Request{}, hints.With(fmt.Errorf("it asks for the name %s, which the inventory does not give it", name),
				"if the name is right, run imagebuild certificate sign")
		}
	}
	return r, nil
}

// checkClock keeps a computer whose clock is behind from replacing good certificates with ones that are about to expire.
func checkClock(ctx context.Context, n *nodeclient.Node, chain []*x509.Certificate) error {
	if len(chain) == 0 || time.Now().After(chain[0].NotBefore) {
		return nil
	}
	status, err := nodeclient.Status(ctx, n)
	if err != nil || status.Time.Before(chain[0].NotBefore) {
		return err
	}
	return hints.With(fmt.Errorf("the node's clock is at %s, and this computer's clock at %s",
		status.Time.UTC().Format(time.RFC3339), time.Now().UTC().Format(time.RFC3339)), "correct the one that is wrong")
}

func (s Signer) whyNodeIsDue(chain []*x509.Certificate, trusted *x509.CertPool, names []string) string {
	if len(chain) == 0 {
		return noCertificate
	}
	leaf := chain[0]
	if time.Now().After(leaf.NotAfter) {
		return "its certificate has expired"
	}
	if time.Now().Before(leaf.NotBefore) {
		return "its certificate is not valid yet"
	}
	for _, name := range names {
		if certificates.VerifyAt(chain, trusted, name, time.Now()) != nil {
			return "its certificate is not valid for " + name
		}
	}
	if s.Root.Supersedes(chain...) {
		return "its certificate is from before the last change of keys"
	}
	// A node renews when a third of the time is left, so its own attempts have failed by now.
	margin := min(leaf.NotAfter.Sub(leaf.NotBefore), roles.NodeLifetime) / 4
	if s.endsWithin(leaf, margin) {
		return "its certificate expires on " + leaf.NotAfter.Format(time.DateOnly)
	}
	return ""
}

// endsWithin reports whether a certificate expires soon, and the root CA could sign one that lasts longer.
func (s Signer) endsWithin(cert *x509.Certificate, margin time.Duration) bool {
	return time.Until(cert.NotAfter) < margin && cert.NotAfter.Before(s.Root.Certificate.NotAfter)
}

// Grant signs a request, and installs the certificate on its node.
func (s Signer) Grant(ctx context.Context, r Request) error {
	cert, err := s.Root.SignNode(r.key, r.Names, roles.NodeLifetime)
	if err != nil {
		return err
	}
	chain := messages.InstallParameters{Chain: string(s.withCross(r.cross).Root.Chain(cert))}
	outcome, err := callWhenIdle[messages.Outcome](ctx, r.Node, operator.InstallCertificate, chain)
	if err != nil {
		return err
	}
	s.Say(fmt.Sprintf("%s: %s.", r.Node.Address, page.Printable(outcome.Summary)))
	return nil
}

// Renew has the cluster issue a new certificate to one node after the other. It stops at the first failure.
func Renew(ctx context.Context, nodes []*nodeclient.Node) []nodeclient.Outcome[messages.Outcome] {
	var outcomes []nodeclient.Outcome[messages.Outcome]
	failed := false
	for _, n := range nodes {
		o := nodeclient.Outcome[messages.Outcome]{Node: n, Err: nodeclient.ErrSkipped}
		if !failed {
			o.Result, o.Err = callWhenIdle[messages.Outcome](ctx, n, operator.RenewCertificate, nil)
		}
		failed = o.Err != nil
		outcomes = append(outcomes, o)
	}
	return outcomes
}

// awaitListener allows for a node whose console shows its key shortly before its API accepts connections.
func awaitListener(ctx context.Context, n *nodeclient.Node) (err error) {
	for range wait.Every(time.Second).For(15 * time.Second).Attempts(ctx) {
		_, err = n.Hello(ctx)
		if err == nil || nodeclient.MayBeAlive(err) {
			break
		}
	}
	return err
}

// callWhenIdle repeats a request that a node turns down because it is still starting, or runs another operation.
func callWhenIdle[R any](ctx context.Context, n *nodeclient.Node, operation string, parameters any) (result R, err error) {
	for range wait.Every(pace).For(time.Minute).Attempts(ctx) {
		result, err = nodeclient.Call[R](ctx, n, operation, parameters, nodeclient.Options{})
		if !hasCode(err, operator.Busy) {
			break
		}
	}
	return result, err
}

func hasCode(err error, code operator.Code) bool {
	return err != nil && operator.ErrorOf(err).Code == code
}
