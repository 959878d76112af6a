package download

import (
	"context"
	"crypto/sha256"
	"crypto/tls"
	"encoding/hex"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"os"
	"time"

	"golang.org/x/net/http/httpproxy"

	"github.com/strongroom/strongroom/internal/base/certificates"
)

// Limits for downloads, several times the usual sizes in bytes.
const (
	maxIndex     = 64 << 20
	maxSums      = 1 << 20
	maxSignature = 64 << 10
	maxArchive   = 1 << 30
	maxProgram   = 2 << 30
	maxRedirects = 5
)

// errNotFound is returned for a file that the server does not have.
var errNotFound = errors.New("404 Not Found")

// client downloads over HTTPS only, also after a redirect.
type client struct {
	http *http.Client
	// user is kept out of the addresses, because messages show them. It may be nil.
	user *url.Userinfo
}

func newClient(caCertificates []byte) (client, error) {
	config := &tls.Config{MinVersion: tls.VersionTLS12}
	if len(caCertificates) > 0 {
		if _, err := certificates.Parse(caCertificates); err != nil {
			return client{}, err
		}
		config.RootCAs = certificates.Pool(caCertificates)
	}
	return client{http: &http.Client{
		Transport: &http.Transport{
			Proxy: proxyOf, TLSClientConfig: config, ForceAttemptHTTP2: true,
			TLSHandshakeTimeout: 15 * time.Second, ResponseHeaderTimeout: 30 * time.Second,
		},
		CheckRedirect: func(r *http.Request, via []*http.Request) error {
			if r.URL.Scheme != "https" {
				return fmt.Errorf("redirect to %s, which is not https", r.URL.Redacted())
			}
			if len(via) > maxRedirects {
				return fmt.Errorf("more than %d redirects", maxRedirects)
			}
			return nil
		},
	}}, nil
}

// proxyOf differs from http.ProxyFromEnvironment when http_proxy and HTTP_PROXY are both set: like apt and curl it takes the lower-case one, so that
// packages and releases come through the same proxy.
func proxyOf(r *http.Request) (*url.URL, error) {
	return httpproxy.FromEnvironment().ProxyFunc()(r.URL)
}

// splitURL separates a URL from its credentials. It accepts only https URLs to which a path can be appended.
func splitURL(text string) (address string, user *url.Userinfo, err error) {
	u, err := url.Parse(text)
	if err != nil {
		return "", nil, errors.New("it is not a valid URL") // The cause may quote a password.
	}
	user = u.User
	u.User = nil
	if u.Scheme != "https" || u.Host == "" || u.RawQuery != "" || u.Fragment != "" {
		return "", nil, fmt.Errorf("%q is not an https URL without query and fragment", u)
	}
	return u.String(), user, nil
}

func (c client) open(ctx context.Context, address string, limit int64) (*http.Response, error) {
	request, err := http.NewRequestWithContext(ctx, http.MethodGet, address, nil)
	if err != nil {
		return nil, err
	}
	request.URL.User = c.user
	response, err := c.http.Do(request)
	if err != nil {
		var wrapped *url.Error // it would repeat the address
		if errors.As(err, &wrapped) {
			err = wrapped.Err
		}
		return nil, fmt.Errorf("cannot download %s: %w", address, err)
	}
	switch {
	case response.StatusCode == http.StatusNotFound:
		err = errNotFound
	case response.StatusCode != http.StatusOK:
		err = errors.New(response.Status)
	case response.ContentLength > limit:
		err = fmt.Errorf("size %d is over the limit of %d bytes", response.ContentLength, limit)
	}
	if err != nil {
		response.Body.Close()
		return nil, fmt.Errorf("cannot download %s: %w", address, err)
	}
	return response, nil
}

// get downloads a small file.
func (c client) get(ctx context.Context, address string, limit int64) ([]byte, error) {
	response, err := c.open(ctx, address, limit)
	if err != nil {
		return nil, err
	}
	defer response.Body.Close()
	text, err := io.ReadAll(io.LimitReader(response.Body, limit+1))
	if err == nil && int64(len(text)) > limit {
		err = fmt.Errorf("size is over the limit of %d bytes", limit)
	}
	if err != nil {
		return nil, fmt.Errorf("cannot download %s: %w", address, err)
	}
	return text, nil
}

// download downloads a large file to a new file at path and returns its SHA-256.
func (c client) download(ctx context.Context, address, path string, limit int64) (sum string, err error) {
	response, err := c.open(ctx, address, limit)
	if err != nil {
		return "", err
	}
	defer response.Body.Close()
	f, err := os.OpenFile(path, os.O_WRONLY|os.O_CREATE|os.O_EXCL, 0o644)
	if err != nil {
		return "", err
	}
	defer func() { err = errors.Join(err, f.Close()) }()
	h := sha256.New()
	n, err := io.Copy(io.MultiWriter(f, h), io.LimitReader(response.Body, limit+1))
	switch {
	case errors.Is(err, io.ErrUnexpectedEOF):
		return "", fmt.Errorf("cannot download %s: connection closed after %d of %d bytes", address, n, response.ContentLength)
	case err == nil && n > limit:
		err = fmt.Errorf("size is over the limit of %d bytes", limit)
	}
	if err != nil {
		return "", fmt.Errorf("cannot download %s: %w", address, err)
	}
	return hex.EncodeToString(h.Sum(nil)), f.Sync()
}
