package comparison

import (
	"cmp"
	"context"
	"slices"
	"time"

	"github.com/strongroom/strongroom/internal/clusterdir"
	"github.com/strongroom/strongroom/internal/clusterdir/derived"
	"github.com/strongroom/strongroom/internal/operate/pki/certify"
)

// Signatures are those that the root CA has to make. The platform signs for new nodes.
type Signatures struct {
	Signer certify.Signer
	Plan   certify.Plan
}

// CanBeSigned reports whether a node can take a certificate in place of its present one.
func CanBeSigned(n clusterdir.Node) bool {
	return n.Answers() && n.Status.Certificate != nil && !n.IsLocked()
}

// NewSigner opens the directory's root CA, for an admin.
func NewSigner(r *clusterdir.Run) (certify.Signer, error) {
	root, err := derived.FactsOf(r).OpenRoot(r.Dir)
	return certify.Signer{Root: root, Mount: cmp.Or(r.Provider.Cluster().AuthMount, "cert"), Say: r.Say}, err
}

// PlanSignatures does what imagebuild certificate sign does before it asks. It finds none unless the person is an admin.
func PlanSignatures(ctx context.Context, r *clusterdir.Run, v clusterdir.View) (s Signatures, err error) {
	certified := v.Select(CanBeSigned)
	if len(certified) == 0 || !r.IsAdmin() {
		return s, nil
	}
	s.Signer, err = NewSigner(r)
	if err != nil {
		return s, err
	}
	mayBeDue := func(n clusterdir.Node) bool {
		return mayNeedSignature(n) || s.Signer.Root.Cross.Difference(n.Presented()) != ""
	}
	// Most runs need to ask only the active node, about the intermediate CA.
	if active := v.Select(clusterdir.Node.IsActive); len(active) > 0 && !slices.ContainsFunc(certified, mayBeDue) {
		s.Plan, err = s.Signer.Plan(ctx, certify.Selection{Members: clusterdir.Clients(active), Statuses: clusterdir.Statuses(active)})
		if err != nil || len(s.Plan.Steps)+len(s.Plan.Failures) == 0 {
			return s, err
		}
	}
	all := certify.Selection{Nodes: clusterdir.Clients(certified), Members: clusterdir.Clients(v.Nodes), Statuses: clusterdir.Statuses(v.Nodes)}
	s.Plan, err = s.Signer.Plan(ctx, all)
	return s, err
}

// mayNeedSignature reports whether a node has a problem, or a certificate that it should have renewed by now.
func mayNeedSignature(n clusterdir.Node) bool {
	certificate := n.Status.Certificate
	age := time.Since(certificate.NotBefore)
	lifetime := certificate.NotAfter.Sub(certificate.NotBefore)
	return n.NotReadyReason() != "" || age < 0 || age > lifetime/3*2
}

func (s Signatures) sentences() []string {
	if len(s.Plan.Steps) == 0 {
		return nil
	}
	return slices.Concat(s.Plan.Steps, s.Plan.Warnings)
}
