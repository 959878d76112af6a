package cluster

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"net"
	"net/url"
	"strconv"
	"strings"
	"time"

	"github.com/strongroom/strongroom/internal/base/certificates"
	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/node"
	"github.com/strongroom/strongroom/internal/vault"
)

// candidate is an address at which a member may respond, and the certificate expected of it.
type candidate struct {
	address    string // URL of the API: "https://vault-1.example.net:8200"
	serverName string // that its certificate must have; empty: the host of the address
	ca         string // PEM of the CAs trusted for it
}

// client returns a client that shows certificate, where it is not nil.
func (c candidate) client(certificate func() (*tls.Certificate, error)) *vault.Client {
	return vault.New(c.options(certificate))
}

func (c candidate) options(certificate Certificate) vault.Options {
	return vault.Options{Address: c.address, CAs: certificates.Pool([]byte(c.ca)), ServerName: c.serverName, Certificate: certificate,
		Timeout: changeTimeout, AnyDateOnLoopback: true}
}

// hostPort splits the address, with the default port of https.
func (c candidate) hostPort() (string, error) {
	u, err := url.Parse(c.address)
	if err != nil {
		return "", err
	}
	if u.Scheme != "https" || u.Hostname() == "" {
		return "", fmt.Errorf("%q is not an https URL", c.address)
	}
	port := u.Port()
	if port == "" {
		port = "443"
	}
	return net.JoinHostPort(u.Hostname(), port), nil
}

// Resolver looks up SRV records, as net.Resolver does.
type Resolver interface {
	LookupSRV(ctx context.Context, service, proto, name string) (string, []*net.SRV, error)
}

const (
	findTimeout = 10 * time.Second
	// maxCandidates bounds to how many hosts a name server can make this node connect. A cluster has seven voters at most.
	maxCandidates = 32
)

// find lists the candidates, each once: the leaders of node.hcl, then those of DNS and of the cloud. The error is of the sources that failed;
// the candidates of the others are returned with it.
func find(ctx context.Context, id node.Identity, resolver Resolver, discover Discover) ([]candidate, error) {
	ctx, cancel := context.WithTimeout(ctx, findTimeout)
	defer cancel()
	var found []candidate
	var errs []error
	known := map[string]bool{}
	add := func(c candidate) {
		c.address = strings.TrimSuffix(c.address, "/")
		if !known[c.address] && len(found) < maxCandidates {
			known[c.address] = true
			found = append(found, c)
		}
	}
	for _, l := range id.Join.Leaders {
		ca := l.CA
		if ca == "" {
			ca = id.CA
		}
		add(candidate{l.Address, l.ServerName, ca})
	}
	scheme := id.Join.Scheme
	if scheme == "" {
		scheme = "https"
	}
	if name := id.Join.SRV; name != "" {
		_, records, err := resolver.LookupSRV(ctx, "", "", name)
		if err != nil {
			errs = append(errs, hints.With(fmt.Errorf("cannot look up the SRV records of %s: %w", name, err), "check join.srv in node.hcl and the name servers"))
		}
		for _, r := range records {
			host := strings.TrimSuffix(r.Target, ".")
			add(candidate{scheme + "://" + net.JoinHostPort(host, strconv.Itoa(int(r.Port))), id.Join.ServerName, id.CA})
		}
	}
	if id.Join.AutoJoin != "" {
		addresses, err := discover(ctx, id.Join.AutoJoin)
		if err != nil {
			errs = append(errs, fmt.Errorf("cannot find members by auto_join: %w", err))
		}
		port := id.Join.Port
		if port == 0 {
			port = 8200
		}
		for _, a := range addresses {
			add(candidate{scheme + "://" + net.JoinHostPort(a, strconv.Itoa(port)), id.Join.ServerName, id.CA})
		}
	}
	return found, errors.Join(errs...)
}

// Discover finds the addresses of members by a go-discover string.
type Discover func(ctx context.Context, config string) ([]string, error)
