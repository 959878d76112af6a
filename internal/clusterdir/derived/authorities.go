package derived

import (
	"crypto/x509"
	"errors"
	"slices"

	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/clusterdir"
	"github.com/strongroom/strongroom/internal/operate/pki"
)

// This file compares the names of the nodes with what the root CA and the company's CA permit. It needs no private key.

// rootCertificate returns the first CA of the bundle, which is the one that signs. Each use of that CA reports why it is nil.
func rootCertificate(dir clusterdir.Directory) *x509.Certificate {
	cas, _, err := pki.ReadCertificates(dir.Path(clusterdir.ClusterCA))
	if err != nil {
		return nil
	}
	return cas[0]
}

func (f Facts) statedNames() []string {
	var names []string
	for _, n := range f.NodeNames {
		names = append(names, n.Name)
	}
	return names
}

// certifiedNames returns what the CAs must permit. In a cloud, a node may get any address of the listed networks.
func (f Facts) certifiedNames(dir clusterdir.Directory) []string {
	names := f.statedNames()
	if len(f.Targets) > 0 {
		return names
	}
	scope, _ := pki.ReadScope(dir.Path(clusterdir.KeysDir)) // Each use of the CA reports the error.
	return append(names, pki.Scope{Networks: scope.Networks}.Samples()...)
}

// Cross returns the chain of the company's CA that the nodes should serve.
func (f Facts) Cross(dir clusterdir.Directory) pki.Cross {
	root := rootCertificate(dir)
	if root == nil {
		return pki.Cross{}
	}
	return pki.ReadCross(dir.Path(clusterdir.KeysDir), root).For(f.certifiedNames(dir))
}

func (f Facts) checkRootConstraints(dir clusterdir.Directory) error {
	root := rootCertificate(dir)
	if root == nil {
		return nil
	}
	return pki.CheckConstraints(root, f.certifiedNames(dir))
}

// NeedsWiderRoot reports whether the nodes' names were edited after init, and no node or server has got the root CA yet.
func NeedsWiderRoot(r *clusterdir.Run, record clusterdir.Record, v clusterdir.View) bool {
	isInUse := HasStarted(record, v) || r.Options.Restore != "" || r.Provider.Cluster().Adopted
	if isInUse || slices.ContainsFunc(v.Nodes, clusterdir.Node.Answers) {
		return false
	}
	f := FactsOf(r)
	scope, _ := pki.ReadScope(r.Dir.Path(clusterdir.KeysDir)) // No name is in an empty scope.
	f.extend(&scope)
	isRefusedAnyway := func(name string) bool { return !scope.Contains(name) }
	return f.checkRootConstraints(r.Dir) != nil && !slices.ContainsFunc(f.certifiedNames(r.Dir), isRefusedAnyway)
}

// rootDifferences says what follows if the root CA does not permit a name.
func (f Facts) rootDifferences(r *clusterdir.Run, excluded error) Differences {
	isOnlyListed := pki.CheckConstraints(rootCertificate(r.Dir), f.statedNames()) == nil
	switch {
	case isOnlyListed: // A cloud's nodes get the next root CA only by a change.
		return Differences{{excluded, NeedsEdit}, {excluded, BlocksFirstStart}}
	case r.Options.Restore != "":
		excluded = hints.With(errors.New(hints.Line(excluded)), "restore with a name and addresses within these, and change the root CA afterwards")
	}
	return Differences{{excluded, BlocksChanges}}
}

func (f Facts) compareAuthorities(r *clusterdir.Run, record clusterdir.Record, v clusterdir.View) Differences {
	var all Differences
	if err := f.checkRootConstraints(r.Dir); err != nil && !NeedsWiderRoot(r, record, v) {
		all = append(all, f.rootDifferences(r, err)...)
	}
	cross := f.Cross(r.Dir)
	switch {
	case errors.Is(cross.Err, pki.ErrCrossExpired): // A date must not hold up a repair, an upgrade or a restore.
		return append(all, Difference{cross.Err, NeedsEdit}, Difference{cross.Err, BlocksFirstStart})
	case cross.Err != nil && r.Options.Restore != "": // Only clients need the chain.
		return append(all, Difference{cross.Err, NeedsEdit})
	case cross.Err != nil:
		return append(all, Difference{cross.Err, BlocksChanges})
	}
	return all
}
