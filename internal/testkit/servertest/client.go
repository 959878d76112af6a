package servertest

import (
	"bytes"
	"crypto/tls"
	"crypto/x509"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"testing"
	"time"

	"github.com/strongroom/strongroom/internal/testkit/eventually"
	"github.com/strongroom/strongroom/internal/testkit/must"
)

const patience = 2 * time.Minute

// Client prepares and examines a server without the product's own client. It follows no redirects.
type Client struct {
	URL   string
	Token string
	CA    []byte // PEM
	HTTP  *http.Client
	TLS   *tls.Config // a test may add a server name or a certificate before the first request
}

// NewClient returns a client without a token. The CA is nil for plain HTTP.
func NewClient(url string, ca []byte) *Client {
	config := &tls.Config{RootCAs: x509.NewCertPool()}
	config.RootCAs.AppendCertsFromPEM(ca)
	return &Client{URL: url, CA: ca, TLS: config, HTTP: &http.Client{
		Timeout:       patience,
		Transport:     &http.Transport{TLSClientConfig: config},
		CheckRedirect: func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse },
	}}
}

func (c *Client) send(method, path string, in any) (status int, body []byte, err error) {
	var content []byte
	if in != nil {
		if content, err = json.Marshal(in); err != nil {
			return 0, nil, err
		}
	}
	request, err := http.NewRequest(method, c.URL+"/v1/"+path, bytes.NewReader(content))
	if err != nil {
		return 0, nil, err
	}
	request.Header.Set("X-Vault-Token", c.Token)
	response, err := c.HTTP.Do(request)
	if err != nil {
		return 0, nil, err
	}
	defer response.Body.Close()
	body, err = io.ReadAll(response.Body)
	return response.StatusCode, body, err
}

// Try sends a request to a path below /v1/, and decodes the response into out. Both in and out may be nil.
func (c *Client) Try(method, path string, in, out any) error {
	status, body, err := c.send(method, path, in)
	if err != nil {
		return err
	}
	if status >= http.StatusMultipleChoices {
		return fmt.Errorf("%s %s: %d %s: %s", method, path, status, http.StatusText(status), body)
	}
	if out == nil || status == http.StatusNoContent {
		return nil
	}
	return json.Unmarshal(body, out)
}

// Call is like Try, but ends the test on an error.
func (c *Client) Call(t testing.TB, method, path string, in, out any) {
	t.Helper()
	must.NoError(t, c.Try(method, path, in, out))
}

// Write is Call with the method PUT.
func (c *Client) Write(t testing.TB, path string, in, out any) {
	t.Helper()
	c.Call(t, http.MethodPut, path, in, out)
}

// Ping returns nil if the server responds, in whatever state it is.
func (c *Client) Ping() error { return c.Try(http.MethodGet, "sys/seal-status", nil, nil) }

// Health returns the status code of sys/health for a query.
func (c *Client) Health(t testing.TB, query string) int {
	t.Helper()
	status, _, err := c.send(http.MethodGet, "sys/health?"+query, nil)
	must.NoError(t, err)
	return status
}

// AwaitHealth waits until sys/health returns a status code.
func (c *Client) AwaitHealth(t testing.TB, want int) {
	t.Helper()
	eventually.Succeeds(t, fmt.Sprintf("the health of %s is %d", c.URL, want), patience, func() error {
		status, _, err := c.send(http.MethodGet, "sys/health", nil)
		if err == nil && status != want {
			return fmt.Errorf("it is %d", status)
		}
		return err
	})
}

// AwaitServing waits until the server serves a request with the client's token.
func (c *Client) AwaitServing(t testing.TB) {
	t.Helper()
	eventually.Succeeds(t, c.URL+" serves requests", patience, func() error {
		return c.Try(http.MethodGet, "sys/mounts", nil, nil)
	})
}

// Initialize waits until the server responds, initializes it with one key share, and keeps the root token. It returns
// the unseal key, which is empty if the server unseals itself.
func (c *Client) Initialize(t testing.TB) (key string) {
	t.Helper()
	var seal struct {
		Automatic bool `json:"recovery_seal"`
	}
	eventually.Succeeds(t, c.URL+" responds", patience, func() error {
		return c.Try(http.MethodGet, "sys/seal-status", nil, &seal)
	})
	request := map[string]int{"secret_shares": 1, "secret_threshold": 1}
	if seal.Automatic {
		request = map[string]int{"recovery_shares": 1, "recovery_threshold": 1}
	}
	var made struct {
		Keys  []string `json:"keys_base64"`
		Token string   `json:"root_token"`
	}
	c.Write(t, "sys/init", request, &made)
	c.Token = made.Token
	if seal.Automatic {
		return ""
	}
	return made.Keys[0]
}

// Unseal submits a key, and does not wait.
func (c *Client) Unseal(t testing.TB, key string) {
	t.Helper()
	c.Write(t, "sys/unseal", map[string]string{"key": key}, nil)
}

// Activate makes an empty server the active node of a new cluster. It returns the result of Initialize.
func (c *Client) Activate(t testing.TB) (key string) {
	t.Helper()
	key = c.Initialize(t)
	if key != "" {
		c.Unseal(t, key)
	}
	c.AwaitHealth(t, http.StatusOK)
	c.AwaitServing(t)
	return key
}
