package host

import (
	"context"
	"errors"
	"io"
	"net/http"
	"strings"

	"github.com/strongroom/strongroom/internal/vault"
)

// Metrics gives the server's own metrics in Prometheus' text format. A standby must not forward the question, since the
// active node's metrics are not its own: OpenBao's then answers for itself, and Vault's has none to show, which is no
// fault. The page is read as it comes; more than 16 MiB of it, or more than 5 s, is an error.
func (a *API) Metrics(ctx context.Context) (io.ReadCloser, error) {
	if !a.HasToken() {
		return nil, errors.New("there is no agent token: see imagebuild help policies")
	}
	ctx, cancel := context.WithTimeout(ctx, apiTimeout)
	page, err := a.client.Metrics(ctx, a.secret())
	if err == nil {
		return &bounded{page, cancel}, nil
	}
	cancel()
	switch vault.StatusCode(err) {
	case 0:
		return nil, errors.New("the server does not respond")
	case http.StatusTemporaryRedirect: // to the active node
		return io.NopCloser(strings.NewReader("# This node is a standby. The server's metrics are those of the active node.\n")), nil
	}
	return nil, err
}

// bounded is a body that ends with its context.
type bounded struct {
	io.ReadCloser
	cancel context.CancelFunc
}

func (b *bounded) Close() error {
	defer b.cancel()
	return b.ReadCloser.Close()
}
