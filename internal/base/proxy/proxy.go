// Package proxy decides which connections use a proxy, and names the proxy in their errors.
//
// On a node, it is the proxy of node.hcl, and the environment is never consulted. hostcheck configure writes the settings
// to one file, and every client reads that file for each request. So the agent, which starts before the node is
// configured, needs no restart.
//
// On a workstation, downloads, clouds and object stores use the proxy of the environment: see [FromEnvironment]. Nodes are
// reached directly, unless their directory or their context names a proxy: see [Fixed] and [Exempt].
package proxy

import (
	"bufio"
	"context"
	"encoding/base64"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"net"
	"net/http"
	"net/url"
	"strings"

	"golang.org/x/net/http/httpproxy"

	"github.com/strongroom/strongroom/internal/base/text"
)

// Path is the file with the [Settings]. It exists only on a node with a proxy. Tests change it.
var Path = "/run/hostcheck/proxy.json"

// ServerEnvironment is the EnvironmentFile= of the server's unit, which contains [Settings.Environment].
const ServerEnvironment = "/run/hostcheck/proxy.env"

// Settings are a proxy and its exceptions.
type Settings struct {
	URL    string   `json:"url"`    // with the user name and the password, if there are any
	Direct []string `json:"direct"` // the entries of NO_PROXY
}

// String keeps the password out of logs.
func (s Settings) String() string { return "proxy settings" }

// For returns the proxy for a URL, or nil. It decides with the same code as the server does for [Settings.Environment].
func (s Settings) For(target *url.URL) *url.URL {
	config := httpproxy.Config{HTTPProxy: s.URL, HTTPSProxy: s.URL, NoProxy: strings.Join(s.Direct, ",")}
	through, _ := config.ProxyFunc()(target) // only CGI programs get an error
	return through
}

// Environment returns the settings as a file for systemd. A URL contains no quotes, because it escapes them.
func (s Settings) Environment() []byte {
	return fmt.Appendf(nil, "HTTP_PROXY='%[1]s'\nHTTPS_PROXY='%[1]s'\nNO_PROXY='%s'\n", s.URL, strings.Join(s.Direct, ","))
}

// For returns this node's proxy for a URL, or nil if the node connects directly.
func For(target *url.URL) (*url.URL, error) {
	content, err := text.ReadFileUpTo(Path, 1<<20)
	if errors.Is(err, fs.ErrNotExist) {
		return nil, nil
	} else if err != nil {
		return nil, fmt.Errorf("cannot read the settings of the proxy: %w", err)
	}
	var s Settings
	if json.Unmarshal(content, &s) != nil { // the error may quote the password
		return nil, fmt.Errorf("cannot read the settings of the proxy: %s is damaged", Path)
	}
	return s.For(target), nil
}

// Use makes a transport use this node's proxy, and returns the transport.
func Use(t *http.Transport) *http.Transport {
	t.Proxy = func(r *http.Request) (*url.URL, error) { return For(r.URL) }
	t.OnProxyConnectResponse = Refusal
	return t
}

// Refusal is the [http.Transport.OnProxyConnectResponse] of a node.
func Refusal(_ context.Context, through *url.URL, request *http.Request, response *http.Response) error {
	return Advice{
		Login: "check proxy.credentials in node.hcl",
		Allow: "allow the destination in the proxy, or add it to proxy.no_proxy in node.hcl",
	}.refusal(through, request.Host, response)
}

// Tunnel asks the proxy at the other end of conn to connect it to a TLS server. The caller sets the deadline.
func Tunnel(ctx context.Context, conn net.Conn, through *url.URL, address string) error {
	request := &http.Request{Method: http.MethodConnect, URL: &url.URL{Opaque: address}, Host: address, Header: http.Header{}}
	if password, ok := through.User.Password(); ok {
		pair := through.User.Username() + ":" + password
		request.Header.Set("Proxy-Authorization", "Basic "+base64.StdEncoding.EncodeToString([]byte(pair)))
	}
	if err := request.Write(conn); err != nil {
		return fmt.Errorf("cannot write to the proxy %s: %w", through.Host, err)
	}
	// The buffer takes nothing of the tunnel, because a TLS server waits for its client.
	response, err := http.ReadResponse(bufio.NewReader(io.LimitReader(conn, 16<<10)), request)
	if err != nil {
		return fmt.Errorf("cannot read the response of the proxy %s: %w", through.Host, err)
	}
	return Refusal(ctx, through, request, response)
}
