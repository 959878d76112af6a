package node

import "context"

// Upload is [Fetcher.Upload] with the reader's CAs and client certificate.
func (r Reader) Upload(ctx context.Context, rawURL string, document []byte) error {
	fetcher := r.Fetcher
	fetcher.Certificates = r.Certificate
	return fetcher.Upload(ctx, rawURL, r.RootCAs, document)
}
