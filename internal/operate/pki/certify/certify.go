// Package certify signs what a cluster needs from its offline root CA: the certificates of nodes that cannot renew by
// themselves, and the intermediate CA at which they renew. It keeps no state, so it can be interrupted and run again.
package certify

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/strongroom/strongroom/internal/agent/operator"
	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/cluster/roles"
	"github.com/strongroom/strongroom/internal/operate/nodeclient"
	"github.com/strongroom/strongroom/internal/operate/pki"
)

// pace is the pause between two attempts.
const pace = 2 * time.Second

// Signer uses a root CA for one cluster.
type Signer struct {
	Root    *pki.Root
	Mount   string       // of the cert auth method
	Address string       // of the server's API; empty: a node's host, with the port of its api_addr
	Say     func(string) // gets printable sentences
}

// Selection names the nodes of a [Plan].
type Selection struct {
	Nodes      []*nodeclient.Node
	Members    []*nodeclient.Node // all that are known, including Nodes; any of them may lead to the server
	ExtraNames []string           // for their certificates, beside the names that node.hcl requires
	// Statuses are the answers that Members have just given. If it is nil, Plan asks them.
	Statuses []nodeclient.Outcome[operator.NodeStatus]
}

// Plan is what [Signer.Apply] will do.
type Plan struct {
	Steps    []string // empty: nothing can or needs to be signed
	Warnings []string
	// Failures are what could not be examined, or was refused. They do not hold up the steps.
	Failures []error
	// Cross is the company's chain for the intermediate CA, or the reason why it cannot be used. That holds up no step.
	Cross pki.Cross

	members      []*nodeclient.Node
	requests     []Request
	intermediate *terms // nil: it is left alone
}

// Plan examines the nodes and the cluster, and changes nothing.
func (s Signer) Plan(ctx context.Context, selection Selection) (Plan, error) {
	p := Plan{members: selection.Members, Cross: s.Root.Cross}
	if err := s.Root.CheckStored(); err != nil {
		return p, err
	}
	for _, n := range p.members {
		if err := n.CheckClusterCA(s.Root.Certificate); err != nil {
			return p, err
		}
	}
	examine := func(ctx context.Context, n *nodeclient.Node) (Request, error) {
		return s.Examine(ctx, n, selection.ExtraNames...)
	}
	allTrustRoot := len(selection.Nodes) == len(selection.Members)
	allNamesFit := allTrustRoot
	for _, o := range nodeclient.Each(ctx, selection.Nodes, examine) {
		p.addNode(o)
		allTrustRoot = allTrustRoot && o.Err == nil
		allNamesFit = allNamesFit && (o.Err == nil || errors.Is(o.Err, errOtherSource))
	}
	if end := s.Root.Certificate.NotAfter; time.Until(end) < caMargin {
		p.Warnings = append(p.Warnings, "The root CA expires on "+end.Format(time.DateOnly)+
			", and all certificates with it: see imagebuild help change-root-ca")
	}

	if selection.Statuses == nil {
		selection.Statuses = askStatuses(ctx, p.members)
	}
	client, reason, err := s.withCross(p.Cross).examineIntermediate(ctx, selection.Statuses)
	if err == nil {
		client.Logout(ctx)
	}
	switch {
	case errors.Is(err, roles.ErrNodeAsPerson):
		return p, err
	case err != nil && len(p.requests) > 0:
		p.intermediate = &terms{awaitsStart: p.startsCluster()}
		p.step("If the cluster then serves, sign an intermediate CA for %s if it needs one.", s.Root.Nodes)
	case err != nil:
		p.Failures = append(p.Failures, fmt.Errorf("cannot check the intermediate CA: %w", err))
	case reason == otherRoot && !allTrustRoot, reason == fewerNames && !allNamesFit:
		p.Failures = append(p.Failures, refusal(reason))
	case reason == otherChain:
		p.intermediate = &terms{awaitsStart: true, planned: reason}
		p.step("Change the chain that the intermediate CA gives to renewed certificates, because %s.", reason)
		p.warnOfChain(p.Cross)
	case reason != "":
		p.intermediate = &terms{awaitsStart: true, planned: reason}
		p.step("Sign an intermediate CA for %s, because %s.", s.Root.Nodes, reason)
		if reason == otherRoot {
			p.Warnings = append(p.Warnings, "Each node changes to the root CA "+roles.Describe(s.Root.Certificate)+
				" at its next renewal. All clients must trust that CA already.")
		}
	}
	return p, ctx.Err()
}

// FoundNoServer reports whether the intermediate CA could not be checked because no node has reported a server that serves.
func (p *Plan) FoundNoServer() bool { return errors.Is(errors.Join(p.Failures...), errNoServer) }

// startsCluster reports whether a bootstrap is to be expected. Otherwise a server that is sealed or not initialised waits
// for people, as does the single node with which a restore begins.
func (p *Plan) startsCluster() bool {
	hadCertificate := func(r Request) bool { return r.Reason != noCertificate }
	allAreNew := len(p.requests) == len(p.members) && !slices.ContainsFunc(p.requests, hadCertificate)
	return allAreNew && len(p.members) > 1
}

func (p *Plan) step(format string, args ...any) {
	p.Steps = append(p.Steps, fmt.Sprintf(format, args...))
}

func (p *Plan) warnOfChain(cross pki.Cross) {
	if warning := cross.Consequence(); !slices.Contains(p.Warnings, warning) {
		p.Warnings = append(p.Warnings, warning)
	}
}

func (p *Plan) addNode(o nodeclient.Outcome[Request]) {
	address := o.Node.Address
	switch {
	case errors.Is(o.Err, errOtherSource):
		p.Warnings = append(p.Warnings, address+" is left alone, because "+operator.ErrorOf(o.Err).Message)
	case nodeclient.IsUnverified(o.Err):
		p.Failures = append(p.Failures, hints.With(fmt.Errorf("%s: %w", address, o.Err),
			"for a new node, run imagebuild certificate sign --serial NUMBER with the serial number of its machine, "+
				"or imagebuild certificate sign --trust KEY with the key on its console"))
	case o.Err != nil:
		p.Failures = append(p.Failures, fmt.Errorf("%s: %w", address, o.Err))
	case o.Result.Reason != "":
		p.requests = append(p.requests, o.Result)
		p.step("Sign for %s as %s, because %s.", address, strings.Join(o.Result.Names, ", "), o.Result.Reason)
	}
	if o.Result.onlyForChain {
		p.warnOfChain(o.Result.cross)
	}
	if o.Result.cross.Err != nil { // This node would get the chain with its next renewal.
		p.Cross = o.Result.cross
	}
	if dropped := o.Result.Dropped; len(dropped) > 0 {
		p.Warnings = append(p.Warnings, fmt.Sprintf("%s loses the names %s. If clients or logins use them, add them to %s first.",
			address, strings.Join(dropped, ", "), pki.ScopeFile))
	}
}

// Apply signs the keys and the names that the plan has shown. It waits for a cluster that starts with these certificates,
// and for a server that has answered the plan and now misses an answer. The error includes the plan's failures.
func (s Signer) Apply(ctx context.Context, p Plan, patience time.Duration) error {
	errs := slices.Clone(p.Failures)
	for _, r := range p.requests {
		if err := s.Grant(ctx, r); err != nil {
			errs = append(errs, fmt.Errorf("%s: %w", r.Node.Address, err))
		}
	}
	if p.intermediate == nil {
		return errors.Join(errs...)
	}
	t := *p.intermediate
	allSigned := len(p.requests) > 0 && len(errs) == 0
	servedBefore := t.planned != ""
	if allSigned || servedBefore {
		t.patience = patience
		t.awaitsOnlyAnswer = !allSigned
	}
	switch err := s.withCross(p.Cross).keepIntermediate(ctx, p.members, t); {
	case errors.Is(err, errDormant) && !t.awaitsStart:
		s.Say("The intermediate CA was not checked, because the servers are sealed or not initialised. Run this command " +
			"again when the cluster serves.")
	case err != nil:
		errs = append(errs, hints.With(err, "run the command again; it signs only what is still missing"))
	}
	return errors.Join(errs...)
}
