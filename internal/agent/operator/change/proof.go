package change

import (
	"context"
	"errors"
	"fmt"
	"net"
	"os"
	"slices"

	"github.com/strongroom/strongroom/internal/agent/operator/link"
	"github.com/strongroom/strongroom/internal/agent/operator/messages"
	"github.com/strongroom/strongroom/internal/agent/operator/worker"
	"github.com/strongroom/strongroom/internal/base/certificates"
	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/base/page"
	"github.com/strongroom/strongroom/internal/base/wait"
	"github.com/strongroom/strongroom/internal/cluster"
	"github.com/strongroom/strongroom/internal/cluster/raftdata"
	"github.com/strongroom/strongroom/internal/node"
	"github.com/strongroom/strongroom/internal/node/configure"
)

// baseline is the node before a reload. Only what is worse afterwards is evidence against the reload.
type baseline struct {
	condition   cluster.Condition
	identity    node.Identity // zero: the node is not configured
	certificate []byte
	noData      bool
	others      []raftdata.Peer // the other members
	ownLinks    []link.Link
	memberLinks []link.Link
}

const proofHint = "correct node.hcl or what it refers to; if the change is intended, an admin can use imagebuild node reload --no-proof"

// observe records the node before a reload.
func (o *operation) observe(ctx context.Context, p messages.ReloadParameters) (baseline, error) {
	b := baseline{condition: o.look(ctx).Condition, certificate: o.certificate()}
	data, err := o.inspect(ctx)
	b.noData = err == nil && data.Last == (raftdata.Position{}) && len(data.Members) == 0
	j, unconfigured := o.Joiner()
	if unconfigured != nil {
		return b, nil
	}
	b.identity = j.Identity
	if p.NoProof {
		return b, nil
	}
	if err != nil && b.condition.Serves() {
		return b, hints.With(fmt.Errorf("cannot list the members that must still reach this node: %w", err),
			"try again; an admin can use imagebuild node reload --no-proof")
	}
	b.others = slices.DeleteFunc(slices.Clone(data.Members), func(m raftdata.Peer) bool { return m.ID == b.identity.NodeID })
	if p.Move != "" {
		return b, nil
	}
	b.ownLinks = o.links(ctx, ownTarget(b.identity, certificates.Pool([]byte(b.identity.CA))))
	b.memberLinks = o.links(ctx, b.members(b.identity)...)
	return b, nil
}

// certificate returns the certificate that configure has given to the server, or nil.
func (n *Node) certificate() []byte {
	content, _ := os.ReadFile(n.path(node.AgentTLS + "/tls.crt"))
	return content
}

// members returns the other members, as a node with an identity connects to them.
func (b baseline) members(own node.Identity) []target {
	var targets []target
	for _, member := range b.others {
		targets = append(targets, memberTarget(own, member))
	}
	return targets
}

// terms returns what configure has to check before the new node.hcl takes effect.
func (o *operation) terms(p messages.ReloadParameters, b baseline) configure.Terms {
	terms := configure.Terms{NoData: b.noData, NoProof: p.NoProof, Confirmed: p.Confirm, Vouchers: p.Vouchers}
	if p.NoProof {
		return terms
	}
	terms.Issuers = o.call.Origin.Issuers
	if p.Move != "" { // The client and the members may have other addresses in the new network.
		return terms
	}
	terms.Client = o.call.Origin.Address
	for _, l := range b.memberLinks {
		// A silent member of a working cluster may return. Without an active node, the members may have moved for good.
		if l.Stage > link.Silent || b.condition.Serves() {
			terms.Members = append(terms.Members, l.Addresses...)
		}
	}
	return terms
}

// keepsOwnAddress refuses another member's node.hcl. A new connection cannot show that mistake, because it succeeds.
func (o *operation) keepsOwnAddress(b baseline) error {
	j, err := o.Joiner()
	if err != nil {
		return err
	}
	address := cluster.RaftAddress(j.Identity.ClusterAddr)
	for _, member := range b.others {
		if member.Address == address && b.condition.Serves() {
			return hints.With(fmt.Errorf("cluster_addr is %s, which belongs to the member %s", address, member.ID),
				"send each node its own file, or write the addresses as templates")
		}
	}
	return nil
}

// prove returns an error unless new connections get as far as they did before the reload. The node tries its own, and
// then waits for the client to try the others.
func (o *operation) prove(ctx context.Context, p messages.ReloadParameters, trial *configure.Trial, b baseline) error {
	if p.NoProof {
		return nil
	}
	if p.Move != "" {
		o.call.Progress("waiting for the client at the new address")
		return o.awaitVerdict(ctx, trial)
	}
	o.call.Progress("opening new connections")
	err := wait.Every(o.Limits.Pace).For(o.Limits.Settle).Retry(ctx, func() error { return o.compare(ctx, p, b) })
	if err != nil {
		return hints.With(err, proofHint)
	}
	if !p.Confirm {
		return nil
	}
	o.call.Progress("waiting for new connections from the client and the other members")
	if err := o.call.Item(messages.Challenge{Token: trial.Token, Sealed: o.sealed(ctx)}); err != nil {
		return fmt.Errorf("the client has gone away before it could confirm the change: %w", err)
	}
	return o.awaitVerdict(ctx, trial)
}

// compare opens the node's own connections again.
func (o *operation) compare(ctx context.Context, p messages.ReloadParameters, b baseline) error {
	j, err := o.Joiner()
	if err != nil {
		return err
	}
	if err := o.presentsNewCertificate(ctx, j); err != nil {
		return err
	}
	// If no member checks this node's certificate, the node does so with the CAs that the members probably still have.
	cas := j.Identity.CA
	if len(b.others) > 0 && !p.MembersConnect {
		cas = b.identity.CA
	}
	after := o.links(ctx, append(b.members(j.Identity), ownTarget(j.Identity, certificates.Pool([]byte(cas))))...)
	if worse := link.Worse(slices.Concat(b.memberLinks, b.ownLinks), after, o.sealed(ctx)); worse != nil {
		return fmt.Errorf("the node can no longer connect to %w", worse)
	}
	return nil
}

func (n *Node) sealed(ctx context.Context) bool {
	return !messages.ListensToMembers(n.look(ctx).Condition)
}

// presentsNewCertificate returns an error until a running server has acted on its signal. Before that, new connections
// would prove the previous certificate.
func (o *operation) presentsNewCertificate(ctx context.Context, j *cluster.Joiner) error {
	written, err := certificates.Parse(o.certificate())
	if err != nil {
		return nil // configure has checked it, and a server without one does not answer.
	}
	host, port := hostAndPort(j.Local)
	local := link.Endpoint{Address: net.JoinHostPort(host, port), CAs: certificates.Pool([]byte(j.Identity.CA)), Names: []string{host}}
	presented := o.connect(ctx, local).Certificate
	if presented != nil && !presented.Equal(written[0]) {
		return errors.New("the server still presents its previous certificate")
	}
	return nil
}

// awaitVerdict counts the client's silence against the change, which may be what keeps it out.
func (o *operation) awaitVerdict(ctx context.Context, trial *configure.Trial) error {
	for range wait.Every(o.Limits.Pace).For(o.Limits.Proof).Attempts(ctx) {
		if trial.Verdict() != nil {
			break
		}
	}
	verdict := trial.Verdict() // It also counts if it has arrived just before the context ended.
	if verdict == nil {
		return hints.With(fmt.Errorf("the client has not confirmed the change on a new connection within %s", o.Limits.Proof),
			proofHint)
	}
	if verdict.Objection != "" {
		return hints.With(errors.New(page.Printable(verdict.Objection)), proofHint)
	}
	return nil
}

// confirm is the operation confirm. It runs beside the reload, which holds the lock.
func (n *Node) confirm(_ context.Context, _ *worker.Call, v messages.Verdict) (struct{}, error) {
	if err := configure.Verdict(v).Deliver(n.Root); err != nil {
		return struct{}{}, refused(err)
	}
	return struct{}{}, nil
}
