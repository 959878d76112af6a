package vault

import (
	"context"
	"io"
	"net/http"
)

// maxMetrics is many times the page of a busy server.
const maxMetrics = 16 << 20

// Metrics opens the server's own metrics in Prometheus' text format. A standby does not forward the request: OpenBao's
// answers for itself, and Vault's responds with a redirect.
func (c *Client) Metrics(ctx context.Context, token []byte) (io.ReadCloser, error) {
	header := http.Header{"X-Vault-No-Request-Forwarding": {"true"}}
	return c.Open(ctx, Request{Path: "sys/metrics?format=prometheus", Token: token, Header: header}, maxMetrics)
}
