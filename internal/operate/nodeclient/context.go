package nodeclient

import (
	"bytes"
	"cmp"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"net"
	"net/netip"
	"net/url"
	"path/filepath"
	"slices"
	"strconv"
	"strings"

	"github.com/strongroom/strongroom/internal/agent/operator"
	"github.com/strongroom/strongroom/internal/base/certificates"
	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/base/names"
	"github.com/strongroom/strongroom/internal/base/text"
	"github.com/strongroom/strongroom/internal/node/nodekey"
)

// Address returns the form HOST:PORT of a host name or an IP address, which may have a port already.
func (c *Context) Address(given string) (string, error) {
	host, port, err := net.SplitHostPort(given)
	if err != nil {
		host, port = strings.Trim(given, "[]"), strconv.Itoa(cmp.Or(c.Port, operator.DefaultPort))
	}
	ip, notIP := netip.ParseAddr(host)
	if n, err := strconv.ParseUint(port, 10, 16); err != nil || n == 0 || notIP != nil && !names.IsHost(host) {
		return "", hints.With(fmt.Errorf("%q is not the address of a node", given),
			"write HOST or HOST:PORT, without https://")
	}
	if notIP == nil {
		return net.JoinHostPort(ip.String(), port), nil
	}
	return net.JoinHostPort(strings.ToLower(host), port), nil
}

// Entry returns the entry with an address in the form of [Context.Address], which it adds if there is none. The pointer
// is valid until the next entry is added or removed.
func (c *Context) Entry(address string) *Entry {
	i := slices.IndexFunc(c.Nodes, func(e Entry) bool { return e.Address == address })
	if i < 0 {
		i, c.Nodes = len(c.Nodes), append(c.Nodes, Entry{Address: address})
	}
	return &c.Nodes[i]
}

// Find returns the address of the node that a user has named by its address, its id, or the first eight or more
// characters of its id.
func (c *Context) Find(given string) (string, error) {
	address, err := c.Address(given)
	var found []string
	for _, e := range c.Nodes {
		if e.Address == address {
			return address, nil
		}
		if e.NodeID == given && given != "" || len(given) >= 8 && strings.HasPrefix(e.NodeID, given) {
			found = append(found, e.Address)
		}
	}
	switch len(found) {
	case 0:
		return address, err
	case 1:
		return found[0], nil
	}
	return "", fmt.Errorf("%q names several nodes: %s", given, strings.Join(found, ", "))
}

// normalize checks a context that a person may have edited.
func (c *Context) normalize() (err error) {
	if c.Port < 0 || c.Port > 65535 {
		return fmt.Errorf("%d is not a port", c.Port)
	}
	if _, err := c.proxy(); err != nil {
		return err
	}
	for i := range c.Nodes {
		e := &c.Nodes[i]
		if e.Address, err = c.Address(e.Address); err != nil {
			return err
		}
		if slices.ContainsFunc(c.Nodes[:i], func(other Entry) bool { return other.Address == e.Address }) {
			return fmt.Errorf("the node %s is listed twice", e.Address)
		}
		if e.Key != "" {
			if e.Key, err = nodekey.ParseFingerprint(e.Key); err != nil {
				return err
			}
		}
	}
	return nil
}

func (c *Context) proxy() (*url.URL, error) {
	if c.Proxy == "" {
		return nil, nil
	}
	return ParseProxy(c.Proxy)
}

// ParseProxy parses the URL of a proxy for the connections to nodes.
func ParseProxy(value string) (*url.URL, error) {
	u, err := url.Parse(value)
	if err != nil || u.Host == "" || !slices.Contains([]string{"http", "socks5", "socks5h"}, u.Scheme) {
		// The URL is not quoted, because it may contain a password.
		return nil, errors.New("the proxy must be http://HOST:PORT or socks5://HOST:PORT")
	}
	return u, nil
}

func isPEM(value string) bool { return strings.Contains(value, "-----BEGIN ") }

// Material reads the operator's certificate and the cluster's CA. dir is the directory of the context file.
func (c *Context) Material(dir string) (tls.Certificate, *x509.CertPool, error) {
	var errs []error
	read := func(key, value string) []byte {
		if isPEM(value) {
			return []byte(value)
		}
		if value == "" {
			errs = append(errs, fmt.Errorf("%s is missing", key))
			return nil
		}
		if !filepath.IsAbs(value) {
			value = filepath.Join(dir, value)
		}
		content, err := text.ReadFile(value)
		if err != nil {
			errs = append(errs, fmt.Errorf("%s: %w", key, err))
		}
		return content
	}
	cert := read("certificate", c.Certificate)
	key, ca := cert, []byte(nil)
	if cert != nil && !bytes.Contains(cert, []byte("PRIVATE KEY-----")) {
		key = read("key", c.Key)
	}
	if c.ClusterCA != "" {
		ca = read("cluster_ca", c.ClusterCA)
	}
	if len(errs) > 0 {
		return tls.Certificate{}, nil, errors.Join(errs...)
	}
	if _, err := certificates.Parse(ca); err != nil && c.ClusterCA != "" {
		return tls.Certificate{}, nil, fmt.Errorf("cluster_ca: %w", err)
	}
	pair, err := tls.X509KeyPair(cert, key)
	if err != nil {
		return pair, nil, fmt.Errorf("certificate and key: %w", err)
	}
	return pair, certificates.Pool(ca), nil
}
