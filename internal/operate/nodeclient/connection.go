package nodeclient

import (
	"context"
	"io"
	"net/http"
)

// OnOneConnection calls use with a node that never connects again, so its requests fail once that connection has ended.
// The node ends it after some seconds without a request.
//
// A secret must use the same connection as the attestation before it. The node's key is on its disk in plain text, so a
// thief with a copy could let one connection pass to the real machine, and answer the next.
func (p *Pinned) OnOneConnection(ctx context.Context, use func(*Pinned) error) error {
	transport, hasConnections := p.http.Transport.(*http.Transport)
	if !hasConnections { // See [Session.Transport].
		return use(p)
	}
	connecting, cancel := context.WithTimeout(ctx, 4*connectTimeout)
	defer cancel()
	conn, err := transport.NewClientConn(connecting, "https", p.Address)
	if err != nil {
		return explain(err)
	}
	defer conn.Close()
	n := p.session.newNode(p.Address)
	n.http.Transport = keptOpen{conn}
	return use(&Pinned{n, p.Key, p.chain})
}

// keptOpen reads each response to its end, because net/http closes the connection otherwise.
type keptOpen struct{ conn *http.ClientConn }

func (k keptOpen) RoundTrip(request *http.Request) (*http.Response, error) {
	response, err := k.conn.RoundTrip(request)
	if err != nil {
		return nil, err
	}
	response.Body = drainedBody{response.Body}
	return response, nil
}

type drainedBody struct{ io.ReadCloser }

func (b drainedBody) Close() error {
	_, _ = io.CopyN(io.Discard, b.ReadCloser, maxReply) // The next request reports a failure.
	return b.ReadCloser.Close()
}
