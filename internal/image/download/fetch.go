package download

import (
	"bytes"
	"context"
	"crypto/sha256"
	"crypto/tls"
	"encoding/hex"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/url"
	"os"
	"strings"
	"time"

	"github.com/strongroom/strongroom/internal/base/certificates"
	"github.com/strongroom/strongroom/internal/base/proxy"
	"github.com/strongroom/strongroom/internal/base/safeurl"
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

const connectTimeout = 15 * time.Second

// stallTimeout is how long a server may send nothing. Tests change it.
var stallTimeout = time.Minute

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
		Transport: proxy.FromEnvironment(&http.Transport{
			DialContext: (&net.Dialer{Timeout: connectTimeout}).DialContext, TLSHandshakeTimeout: connectTimeout,
			ResponseHeaderTimeout: stallTimeout, TLSClientConfig: config, ForceAttemptHTTP2: true,
		}),
		CheckRedirect: func(r *http.Request, via []*http.Request) error {
			if r.URL.Scheme != "https" {
				return refused{fmt.Errorf("redirect to %s, which is not https", safeurl.Text(r.URL.String()))}
			}
			if len(via) > maxRedirects {
				return refused{fmt.Errorf("more than %d redirects", maxRedirects)}
			}
			return nil
		},
	}}, nil
}

// splitURL separates a URL from its credentials. It accepts only https URLs to which a path can be appended.
func splitURL(text string) (address string, user *url.Userinfo, err error) {
	u, err := safeurl.Parse(text)
	if err != nil {
		return "", nil, err
	}
	user = u.User
	u.User = nil
	if u.Scheme != "https" || u.Host == "" || u.RawQuery != "" || u.Fragment != "" {
		return "", nil, fmt.Errorf("%q is not an https URL without query and fragment", safeurl.Value(u.String()))
	}
	return u.String(), user, nil
}

// get downloads a small file.
func (c client) get(ctx context.Context, address string, limit int64) ([]byte, error) {
	var content bytes.Buffer
	t := transfer{client: c, address: address, limit: limit, to: &content, rewind: func() error {
		content.Reset()
		return nil
	}}
	err := t.complete(ctx)
	return content.Bytes(), err
}

// download downloads a large file to a new file at path and returns its SHA-256.
func (c client) download(ctx context.Context, address, path string, limit int64) (sum string, err error) {
	f, err := os.OpenFile(path, os.O_WRONLY|os.O_CREATE|os.O_EXCL, 0o644)
	if err != nil {
		return "", err
	}
	defer func() { err = errors.Join(err, f.Close()) }()
	h := sha256.New()
	t := transfer{client: c, address: address, limit: limit, to: io.MultiWriter(f, h), resumes: true, rewind: func() error {
		h.Reset()
		return empty(f)
	}}
	if err := t.complete(ctx); err != nil {
		return "", err
	}
	return hex.EncodeToString(h.Sum(nil)), f.Sync()
}

// transfer is the download of one file, over several attempts.
type transfer struct {
	client
	address string
	limit   int64
	to      io.Writer
	rewind  func() error // discards what was written
	// resumes lets an attempt continue the previous one. It is for files whose digest is known, and so cannot change.
	resumes bool

	written  int64
	furthest int64 // that an attempt has written
	failures int
}

// receive writes the response of one attempt.
func (t *transfer) receive(response *http.Response) error {
	defer response.Body.Close()
	if err := t.accept(response); err != nil {
		return err
	}
	stalled := time.AfterFunc(stallTimeout, func() { response.Body.Close() })
	size := t.written + response.ContentLength
	n, err := io.Copy(t.to, io.LimitReader(watched{response.Body, stalled}, t.limit-t.written+1))
	t.written += n
	hasStalled := !stalled.Stop()
	switch {
	case err != nil && hasStalled:
		return errStalled
	case errors.Is(err, io.ErrUnexpectedEOF) && response.ContentLength >= 0:
		return fmt.Errorf("connection closed after %d of %d bytes", t.written, size)
	case err == nil && t.written > t.limit:
		return refused{fmt.Errorf("size is over the limit of %d bytes", t.limit)}
	}
	return err
}

func (t *transfer) askForRest(request *http.Request) error {
	request.Header.Del("Range")
	if t.resumes && t.written > 0 {
		request.Header.Set("Range", fmt.Sprintf("bytes=%d-", t.written))
	}
	return nil
}

// accept prepares for the body of a response, which is either the whole file or its rest.
func (t *transfer) accept(response *http.Response) error {
	isRest := response.StatusCode == http.StatusPartialContent &&
		strings.HasPrefix(response.Header.Get("Content-Range"), fmt.Sprintf("bytes %d-", t.written))
	switch {
	case isRest:
		return nil
	case response.StatusCode != http.StatusOK:
		return newStatusError(response)
	case response.ContentLength > t.limit:
		return refused{fmt.Errorf("size %d is over the limit of %d bytes", response.ContentLength, t.limit)}
	}
	t.written = 0
	return t.rewind()
}

// watched postpones a timer with each read.
type watched struct {
	io.Reader
	stalled *time.Timer
}

func (w watched) Read(p []byte) (int, error) {
	w.stalled.Reset(stallTimeout)
	return w.Reader.Read(p)
}
