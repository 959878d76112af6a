package nodeops

import (
	"context"
	"errors"
	"fmt"
	"net"
	"slices"
	"sync"
	"time"

	"github.com/strongroom/strongroom/internal/agent/operator"
	"github.com/strongroom/strongroom/internal/agent/operator/diagnose"
	"github.com/strongroom/strongroom/internal/agent/operator/link"
	"github.com/strongroom/strongroom/internal/agent/operator/messages"
	"github.com/strongroom/strongroom/internal/base/wait"
	"github.com/strongroom/strongroom/internal/operate/nodeclient"
)

// observer opens new connections that a reload of one node could break.
type observer struct {
	name    string
	connect func(context.Context) ([]link.Link, error)
	member  bool        // it is another member, and connects to the node's API and cluster port
	before  []link.Link // how far the connections got before the reload
}

// proof are the observers that had a working connection before a reload.
type proof []observer

const (
	// proofPaces is for how many paces a connection may fail after a reload: ten seconds in imagebuild. One lost packet
	// must not take a change back.
	proofPaces = 40
	// proofTimeout leaves time to deliver the verdict within the minute for which a node waits.
	proofTimeout = 45 * time.Second
)

// observe records what works before the reload of a node. What does not, such as a dead member, proves nothing later.
func observe(ctx context.Context, m Member, members []*nodeclient.Node) (proof, error) {
	own := observer{name: "this client", connect: func(ctx context.Context) ([]link.Link, error) {
		return m.Node.Links(ctx, m.Result.APIAddr), nil
	}}
	all := []observer{own, destinationsOf(m.Node)}
	others := slices.DeleteFunc(slices.Clone(members), func(n *nodeclient.Node) bool { return n == m.Node })
	for _, other := range SurveyAll(ctx, others, messages.SurveyParameters{}) {
		if other.Err == nil && other.Result.NodeID != m.Result.NodeID {
			all = append(all, memberObserver(other, m.Result.NodeID))
		}
	}

	var running sync.WaitGroup
	for i := range all {
		running.Go(func() { all[i].before, _ = all[i].connect(ctx) })
	}
	running.Wait()
	hasNothingToLose := func(o observer) bool {
		return !slices.ContainsFunc(o.before, func(l link.Link) bool { return l.Stage > link.Silent })
	}
	return slices.DeleteFunc(all, hasNothingToLose), ctx.Err()
}

// memberObserver has a member connect to the node with an id.
func memberObserver(m Member, nodeID string) observer {
	name := "the member " + m.Node.Address
	return observer{name: name, member: true, connect: func(ctx context.Context) ([]link.Link, error) {
		return nodeclient.Call[[]link.Link](ctx, m.Node, operator.Connect, messages.ConnectParameters{Member: nodeID}, nodeclient.Options{})
	}}
}

// destinationsOf has a node connect to all that its node.hcl names, such as its seal and its backup store.
func destinationsOf(n *nodeclient.Node) observer {
	return observer{name: "the node", connect: func(ctx context.Context) ([]link.Link, error) {
		result, err := nodeclient.Call[diagnose.ProbeResult](ctx, n, operator.Probe, nil, nodeclient.Options{})
		return linksOf(result), err
	}}
}

// linksOf returns a link for each destination, and one for each key of node.hcl, so that a destination is also compared
// with the one that it replaces. Either works if one of its addresses does.
func linksOf(result diagnose.ProbeResult) []link.Link {
	var links []link.Link
	for _, a := range result.Attempts {
		for _, name := range []string{a.Key, a.Key + " at " + net.JoinHostPort(a.Host, a.Port)} {
			at := slices.IndexFunc(links, func(l link.Link) bool { return l.Name == name })
			if at < 0 {
				at = len(links)
				links = append(links, link.Link{Name: name, Stage: link.Silent, Problem: a.Problem})
			}
			if a.Problem == "" {
				links[at] = link.Link{Name: name, Stage: link.Verified}
			}
		}
	}
	return links
}

func (p proof) includesMembers() bool {
	return slices.ContainsFunc(p, func(o observer) bool { return o.member })
}

// compare connects again, and returns an error that names what stays worse than before. sealed is as for [link.Worse].
func (r Runner) compare(ctx context.Context, p proof, sealed bool) error {
	ctx, cancel := context.WithTimeout(ctx, proofTimeout)
	defer cancel()
	errs := make([]error, len(p))
	var running sync.WaitGroup
	for i, o := range p {
		running.Go(func() {
			errs[i] = wait.Every(4*r.Pace).For(proofPaces*r.Pace).Retry(ctx, func() error { return o.compare(ctx, sealed) })
		})
	}
	running.Wait()
	return errors.Join(errs...)
}

func (o observer) compare(ctx context.Context, sealed bool) error {
	after, err := o.connect(ctx)
	if err != nil {
		return fmt.Errorf("%s can no longer be asked: %w", o.name, err)
	}
	if worse := link.Worse(o.before, after, sealed); worse != nil {
		return fmt.Errorf("%s can no longer connect to %w", o.name, worse)
	}
	return nil
}
