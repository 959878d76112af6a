// Package lockout makes a cluster trust the present keys of its directory, and none of the earlier ones.
//
// Nothing is taken away until a node's certificate contains the escrow of the new keys. The admins who stay therefore
// keep their access after any interruption, even if the copy with those keys is lost.
package lockout

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"strings"

	"github.com/strongroom/strongroom/internal/agent/operator"
	"github.com/strongroom/strongroom/internal/base/certificates"
	"github.com/strongroom/strongroom/internal/clusterdir"
	"github.com/strongroom/strongroom/internal/clusterdir/derived"
	"github.com/strongroom/strongroom/internal/clusterdir/keys"
	"github.com/strongroom/strongroom/internal/operate/pki"
	"github.com/strongroom/strongroom/internal/operate/pki/certify"
)

// Work is what a cluster lacks.
type Work struct {
	// Logins means that the server's roles, its tokens or its intermediate CA are from before the present keys.
	Logins bool
	// Renewals means that the roles contain earlier certificates of the present CAs.
	Renewals bool
	// Unsigned nodes have a certificate from before those keys, and OtherCAs trust other CAs than the directory.
	Unsigned, OtherCAs []clusterdir.Node
}

// Compare asks no node. It examines the logins only for an admin, and only in a directory that has replaced its keys
// or renewed a CA.
func Compare(ctx context.Context, r *clusterdir.Run, v clusterdir.View) (w Work, err error) {
	if !keys.HasReplaced(r.Dir) && !ChangesRoles(r.Dir) {
		w.OtherCAs = withEditedCAs(r, v)
		return w, nil
	}
	for _, n := range changeable(r, v) {
		if IsUnsigned(r.Dir, n) {
			w.Unsigned = append(w.Unsigned, n)
		}
		if len(otherCAs(r.Dir, n)) > 0 {
			w.OtherCAs = append(w.OtherCAs, n)
		}
	}
	_, role := r.Access.Person()
	if role != operator.Admin || !ChangesRoles(r.Dir) || !v.Serves() {
		return w, nil
	}
	l, err := openLogins(ctx, r, v)
	if err != nil {
		return w, err
	}
	defer l.close()
	w.Logins = keys.Generation(r.Dir) != "" && l.isDue()
	w.Renewals = len(l.renewals().Changes) > 0 || l.interrupted && !w.Logins
	return w, nil
}

// withEditedCAs returns the nodes that lack a person's change to a file of CAs.
func withEditedCAs(r *clusterdir.Run, v clusterdir.View) []clusterdir.Node {
	if !derived.FactsOf(r).SendsOwnCAs {
		return nil
	}
	isCurrent := func(n clusterdir.Node) bool {
		return !operatorCAs.differsOn(r.Dir, n) && !clusterCAs.differsOn(r.Dir, n)
	}
	return slices.DeleteFunc(changeable(r, v), isCurrent)
}

// ChangesRoles reports whether the directory's CAs may differ from those with which the login roles were created.
func ChangesRoles(dir clusterdir.Directory) bool {
	return keys.Generation(dir) != "" || keys.PastRenewals(dir) != keys.Renewals{}
}

// Sentences describes the work, and is empty if there is none.
func (w Work) Sentences() []string {
	var all []string
	if w.Logins {
		all = append(all, "Let the server's logins trust only the present keys, and revoke the tokens of earlier ones.")
	}
	if w.Renewals {
		all = append(all, "Give the server's logins the renewed CAs.")
	}
	if len(w.Unsigned) > 0 {
		all = append(all, "Sign for "+clusterdir.List(w.Unsigned)+" with the present keys.")
	}
	if len(w.OtherCAs) > 0 {
		all = append(all, "Let "+clusterdir.List(w.OtherCAs)+" trust only the CAs of the directory.")
	}
	return all
}

// changeable returns the nodes that can take a certificate and a reload, and that this run does not replace.
func changeable(r *clusterdir.Run, v clusterdir.View) []clusterdir.Node {
	return v.Select(func(n clusterdir.Node) bool {
		isConfigured := n.Answers() && n.Status.Certificate != nil && !n.IsLocked()
		return isConfigured && !slices.Contains(r.Options.Replace, n.Name)
	})
}

// IsUnsigned reports whether a node's certificate is from before the present keys.
func IsUnsigned(dir clusterdir.Directory, n clusterdir.Node) bool {
	generation := keys.Generation(dir)
	return generation != "" && certificates.EscrowOf(n.Presented()...).Generation != generation
}

// HasEscrow reports whether the present keys could be recovered from a node.
func HasEscrow(dir clusterdir.Directory, v clusterdir.View) bool {
	return slices.ContainsFunc(v.Nodes, func(n clusterdir.Node) bool { return n.Answers() && !IsUnsigned(dir, n) })
}

// OfServer gives the roles the renewed CAs, and ends the logins of all earlier keys. ownToken is the accessor of a token that
// stays. A node that cannot be signed for is an error, but does not keep those logins open.
func OfServer(ctx context.Context, r *clusterdir.Run, ownToken string) error {
	if !ChangesRoles(r.Dir) {
		return nil
	}
	v, err := r.Observe(ctx)
	if err != nil {
		return err
	}
	l, err := openLogins(ctx, r, v)
	if err != nil {
		return err
	}
	defer l.close()
	if err := l.apply(ctx, l.renewals()); err != nil {
		return err
	}
	if keys.Generation(r.Dir) == "" {
		return l.finish(ctx)
	}
	if err := l.trustPresentKeys(ctx); err != nil {
		return err
	}
	notSigned := signAll(ctx, r, v, l.root)
	v, err = r.Observe(ctx)
	if err != nil {
		return err
	}
	if !HasEscrow(r.Dir, v) {
		return errors.Join(errors.New("the earlier keys stay valid, because no node has a certificate of the new ones"), notSigned)
	}
	return errors.Join(notSigned, l.endEarlierKeys(ctx, ownToken))
}

func signAll(ctx context.Context, r *clusterdir.Run, v clusterdir.View, root *pki.Root) error {
	nodes := changeable(r, v)
	signer := certify.Signer{Root: root, Mount: authMount(r), Say: r.Say}
	clients := clusterdir.Clients(nodes)
	plan, err := signer.Plan(ctx, certify.Selection{Nodes: clients, Members: clients, Statuses: clusterdir.Statuses(nodes)})
	if err != nil {
		return err
	}
	for _, warning := range plan.Warnings {
		r.Say("warning: " + warning)
	}
	return signer.Apply(ctx, plan, r.Options.Timeout)
}

func authMount(r *clusterdir.Run) string {
	return strings.Trim(cmp.Or(r.Provider.Cluster().AuthMount, "cert"), "/")
}
