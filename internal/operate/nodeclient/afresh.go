package nodeclient

import (
	"cmp"
	"context"
	"net"
	"net/url"

	"github.com/strongroom/strongroom/internal/agent/operator"
	"github.com/strongroom/strongroom/internal/agent/operator/link"
	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/node/configsig"
)

// Afresh returns the same node without its established connections. done closes the new ones.
func (n *Node) Afresh() (fresh *Node, done func()) {
	fresh = n.session.newNode(n.Address)
	return fresh, fresh.http.CloseIdleConnections
}

// Links opens new connections to the node's operator port, and to the port of its server's API. apiAddr is the node's
// api_addr, or empty.
func (n *Node) Links(ctx context.Context, apiAddr string) []link.Link {
	own := n.operatorLink(ctx)
	own.Name = "the operator's API"
	api, err := url.Parse(apiAddr)
	if err != nil || api.Host == "" || n.session.context.Proxy != "" {
		return []link.Link{own}
	}
	connect := n.session.Connect
	if connect == nil {
		connect = link.Connect
	}
	// The host is the node's, because api_addr may be a load balancer.
	host, _, _ := net.SplitHostPort(n.Address)
	server := connect(ctx, link.Endpoint{
		Address: net.JoinHostPort(host, cmp.Or(api.Port(), "443")),
		CAs:     n.session.clusterCA,
		Names:   []string{host, cmp.Or(n.session.context.ServerName, api.Hostname())},
	})
	server.Name = "the server's API"
	return []link.Link{own, server}
}

// operatorLink is only verified if the node's certificate is valid. A known key is not enough, because a client that
// has never seen the node does not know it.
func (n *Node) operatorLink(ctx context.Context) link.Link {
	fresh, done := n.Afresh()
	defer done()
	_, chain, err := fresh.hello(ctx)
	if err != nil {
		return link.Link{Stage: link.Silent, Problem: operator.ErrorOf(err).Message}
	}
	if _, why := n.session.certified(n.Address, chain); why != nil {
		return link.Link{Stage: link.Connected, Problem: hints.Render(why)}
	}
	return link.Link{Stage: link.Verified}
}

// Cluster returns the nodes of the context and the members that they name, including those that do not answer.
func (n *Node) Cluster(ctx context.Context) []*Node {
	members, _ := n.session.Members(ctx) // After an error, the list contains what is known.
	var nodes []*Node
	for _, m := range members {
		if m.Node != nil {
			nodes = append(nodes, m.Node)
		}
	}
	return nodes
}

// Vouch signs the node.hcl with a digest with the client's key.
func (n *Node) Vouch(p configsig.Purpose, digest string) (*configsig.Voucher, error) {
	return configsig.Sign(*n.session.certificateFor(n.Address), p, digest)
}
