package fetch

import (
	"bytes"
	"context"
	"crypto/x509"
	"fmt"
	"net/http"

	"github.com/strongroom/strongroom/internal/base/hints"
)

// Upload puts a document to an https URL and reads it back, so that success means that the server has it. Retries are
// those of [Fetcher.Get].
func (f Fetcher) Upload(ctx context.Context, rawURL string, roots *x509.CertPool, document []byte) error {
	u, err := ParseHTTPS(rawURL)
	if err != nil {
		return err
	}
	if roots == nil {
		return fmt.Errorf("cannot upload to %s: %w", Redacted(u), errNoCA)
	}
	ctx, cancel := withDeadline(ctx, defaultTimeout)
	defer cancel()
	if _, err := f.https(ctx, Request{Method: http.MethodPut, URL: u, Body: document}, roots,
		http.StatusOK, http.StatusCreated, http.StatusNoContent); err != nil {
		return fmt.Errorf("cannot upload to %s: %w", Redacted(u), err)
	}
	stored, err := f.Get(ctx, rawURL, roots, int64(len(document)))
	if err != nil {
		return fmt.Errorf("cannot verify the upload: %w", err)
	}
	if !bytes.Equal(stored, document) {
		return hints.With(fmt.Errorf("cannot verify the upload: %s returns another document", Redacted(u)),
			"the server must store the body of a PUT unchanged and return it at the same URL")
	}
	return nil
}
