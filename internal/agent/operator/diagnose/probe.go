package diagnose

import (
	"cmp"
	"context"
	"crypto/tls"
	"crypto/x509"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"net"
	"net/netip"
	"net/url"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"sync"
	"syscall"
	"time"

	"github.com/strongroom/strongroom/internal/agent/operator"
	"github.com/strongroom/strongroom/internal/agent/operator/worker"
	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/base/proxy"
	"github.com/strongroom/strongroom/internal/base/text"
	"github.com/strongroom/strongroom/internal/node"
)

// Prober tries the connections that node.hcl makes the node open. The client cannot name a destination, so the node
// cannot be used to explore its network. A probe sends no data, and presents no certificate.
type Prober struct {
	Root     string        // "/" on a node
	Resolver *net.Resolver // nil: the machine's
	Timeout  time.Duration // of each step; zero: five seconds
}

// ProbeResult is the result of the operation probe.
type ProbeResult struct {
	Attempts []Attempt `json:"attempts"`
}

// Attempt is a connection to one address of a destination.
type Attempt struct {
	Key     string `json:"key"` // the place in node.hcl
	Host    string `json:"host"`
	Port    string `json:"port,omitempty"`
	Address string `json:"address,omitempty"` // empty if the name could not be resolved
	Proxy   string `json:"proxy,omitempty"`   // if it is set, the steps "dns" and "tcp" and the address concern the proxy
	// Step is the last step that was tried: "dns", "tcp", "proxy" or "tls". It has failed if there is a Problem.
	Step    string `json:"step"`
	Problem string `json:"problem,omitempty"`
	Hint    string `json:"hint,omitempty"`
	Detail  string `json:"detail,omitempty"` // what a success has shown, or has not shown
}

// Failed reports whether a destination cannot be reached at any of its addresses. The node tries all addresses of a
// name, so one that fails, as those of IPv6 often do, is no failure of the destination.
func (r ProbeResult) Failed() bool {
	return slices.ContainsFunc(r.Attempts, func(a Attempt) bool {
		return !slices.ContainsFunc(r.Attempts, func(b Attempt) bool {
			return b.Problem == "" && b.Key == a.Key && b.Host == a.Host && b.Port == a.Port
		})
	})
}

// Handlers returns the operation probe.
func (p Prober) Handlers() worker.Handlers {
	probe := func(ctx context.Context, _ *worker.Call, _ struct{}) (ProbeResult, error) { return p.Probe(ctx) }
	return worker.Handlers{operator.Probe: worker.Handle(probe)}
}

// Limits keep a name with many records, or a long node.hcl, from opening thousands of connections.
const (
	maxAddresses = 8 // of one name, for each of IPv4 and IPv6; and targets of one SRV record
	maxParallel  = 16
	maxList      = 16 << 20
)

// Probe tries every destination. A destination that fails is part of the result, and no error.
func (p Prober) Probe(ctx context.Context) (ProbeResult, error) {
	content, err := text.ReadFileUpTo(filepath.Join(p.Root, node.DestinationsPath), maxList)
	if errors.Is(err, fs.ErrNotExist) {
		return ProbeResult{}, operator.Errorf(operator.Refused,
			"see why with: imagebuild node logs --unit hostcheck-configure",
			"the node has not read a valid node.hcl in this boot, so it knows no destinations")
	}
	var list node.DestinationList
	if err == nil {
		err = json.Unmarshal(content, &list)
	}
	if err != nil {
		return ProbeResult{}, fmt.Errorf("cannot read %s: %w", node.DestinationsPath, err)
	}
	p.Timeout, p.Resolver = cmp.Or(p.Timeout, 5*time.Second), cmp.Or(p.Resolver, net.DefaultResolver)
	attempts := each(list.Destinations, func(d node.Destination) []Attempt {
		return p.destination(ctx, d, list.ClusterCA)
	})
	return ProbeResult{append([]Attempt{}, attempts...)}, ctx.Err()
}

// each runs try for several items at once, and returns the attempts in the order of the items.
func each[T any](items []T, try func(T) []Attempt) []Attempt {
	results := make([][]Attempt, len(items))
	slots := make(chan struct{}, maxParallel)
	var running sync.WaitGroup
	for i, item := range items {
		slots <- struct{}{}
		running.Go(func() {
			results[i] = try(item)
			<-slots
		})
	}
	running.Wait()
	return slices.Concat(results...)
}

func (p Prober) destination(ctx context.Context, d node.Destination, clusterCA string) []Attempt {
	lookup, cancel := context.WithTimeout(ctx, 2*p.Timeout) // a resolver waits for its first server before the second
	defer cancel()
	a := Attempt{Key: d.Key, Host: d.Host, Port: d.Port, Step: "dns"}
	unresolved := func(err error) []Attempt {
		a.Problem, a.Hint = err.Error(), "check the DNS servers that the node has been given"
		if e, ok := errors.AsType[*net.DNSError](err); ok && e.IsNotFound {
			a.Problem, a.Hint = "the name does not exist", "correct the name in node.hcl, or add it to DNS"
		}
		return []Attempt{a}
	}
	if d.Protocol == node.OverSRV {
		_, records, err := p.Resolver.LookupSRV(lookup, "", "", d.Host)
		if len(records) == 0 {
			return unresolved(cmp.Or(err, error(&net.DNSError{IsNotFound: true})))
		}
		return each(records[:min(len(records), maxAddresses)], func(r *net.SRV) []Attempt {
			target := d
			target.Protocol, target.Host, target.Port = node.OverTLS, strings.TrimSuffix(r.Target, "."), strconv.Itoa(int(r.Port))
			return p.destination(ctx, target, clusterCA)
		})
	}
	through, err := proxyFor(d)
	if err != nil {
		a.Step = "proxy"
		a.Problem = hints.Render(err)
		return []Attempt{a}
	}
	host := d.Host
	if through != nil { // the proxy looks the destination up
		host, a.Proxy = through.Hostname(), through.Host
	}
	addresses, err := p.Resolver.LookupNetIP(lookup, "ip", host)
	if err != nil {
		return unresolved(err)
	}
	count := map[bool]int{}
	addresses = slices.DeleteFunc(addresses, func(ip netip.Addr) bool {
		count[ip.Unmap().Is4()]++
		return count[ip.Unmap().Is4()] > maxAddresses
	})
	return each(addresses, func(ip netip.Addr) []Attempt {
		a := a
		a.Address = ip.Unmap().String()
		if d.Protocol == node.OverUDP {
			a.Detail = "UDP, which gives no answer"
			return []Attempt{a}
		}
		return []Attempt{p.connect(ctx, a, d, through, clusterCA)}
	})
}

func proxyFor(d node.Destination) (*url.URL, error) {
	if !d.Proxied {
		return nil, nil
	}
	return proxy.For(&url.URL{Scheme: "https", Host: net.JoinHostPort(d.Host, d.Port)})
}

func (p Prober) connect(ctx context.Context, a Attempt, d node.Destination, through *url.URL, clusterCA string) Attempt {
	a.Step = "tcp"
	port := d.Port
	if through != nil {
		port, a.Detail = through.Port(), "the address is that of the proxy "+through.Host
	}
	conn, err := (&net.Dialer{Timeout: p.Timeout}).DialContext(ctx, "tcp", net.JoinHostPort(a.Address, port))
	if err != nil {
		a.Problem, a.Hint = explainDial(err, p.Timeout)
		return a
	}
	defer conn.Close()
	if d.Protocol != node.OverTLS {
		return a
	}
	if through != nil {
		a.Step = "proxy"
		_ = conn.SetDeadline(time.Now().Add(2 * p.Timeout)) // for the tunnel and the handshake
		if err := proxy.Tunnel(ctx, conn, through, net.JoinHostPort(d.Host, d.Port)); err != nil {
			a.Problem, a.Hint = hints.Line(err), hints.Of(err)
			return a
		}
	}
	a.Step = "tls"
	var chain []*x509.Certificate
	wantsCertificate := false
	ctx, cancel := context.WithTimeout(ctx, p.Timeout)
	defer cancel()
	name := cmp.Or(d.ServerName, d.Host)
	err = tls.Client(conn, &tls.Config{
		ServerName: name, MinVersion: tls.VersionTLS12,
		InsecureSkipVerify: true, // verify does it, and can then describe the certificate; no data is sent
		VerifyConnection: func(state tls.ConnectionState) error {
			chain = state.PeerCertificates
			return nil
		},
		GetClientCertificate: func(*tls.CertificateRequestInfo) (*tls.Certificate, error) {
			wantsCertificate = true
			return &tls.Certificate{}, nil
		},
	}).HandshakeContext(ctx)
	if len(chain) == 0 || err != nil && !wantsCertificate {
		a.Problem, a.Hint = fmt.Sprintf("the handshake failed: %v", err), "check that this port speaks TLS 1.2 or later"
		return a
	}
	a.Detail = fmt.Sprintf("certificate of %q, valid until %s", clipName(chain[0].Issuer.String()),
		chain[0].NotAfter.UTC().Format(time.DateOnly))
	a.Problem, a.Hint = verify(chain, name, d, clusterCA)
	if d.CAFrom != "" && d.CA == "" {
		a.Detail += "; not compared with " + string(d.CAFrom) + ", which was not read"
	}
	return a
}

func clipName(name string) string { return strings.ToValidUTF8(name[:min(len(name), 200)], "") }

func explainDial(err error, timeout time.Duration) (problem, hint string) {
	const firewalls = "check the firewall block of node.hcl, then the firewalls and routes on the way"
	var network net.Error
	switch {
	case errors.Is(err, syscall.ECONNREFUSED):
		return "the connection was refused", "check that the service runs and listens on this port, and " + firewalls
	case errors.Is(err, syscall.EPERM), errors.Is(err, syscall.EACCES):
		return "the node's firewall does not allow the connection", "add the address to the firewall block of node.hcl"
	case errors.Is(err, syscall.ENETUNREACH), errors.Is(err, syscall.EHOSTUNREACH):
		return "there is no route to the address", firewalls
	case errors.As(err, &network) && network.Timeout():
		return fmt.Sprintf("no answer within %s", timeout), firewalls
	}
	return err.Error(), firewalls
}

// verify checks a chain against the destination's own CA, or else against the image's CAs and the cluster's.
func verify(chain []*x509.Certificate, name string, d node.Destination, clusterCA string) (problem, hint string) {
	options := x509.VerifyOptions{DNSName: name, Roots: x509.NewCertPool(), Intermediates: x509.NewCertPool()}
	for _, cert := range chain[1:] {
		options.Intermediates.AddCert(cert)
	}
	switch {
	case d.CA != "":
		options.Roots.AppendCertsFromPEM([]byte(d.CA))
	case d.CAFrom != "": // name and dates can still be checked
		options.Roots.AddCert(chain[len(chain)-1])
	default:
		if system, err := x509.SystemCertPool(); err == nil {
			options.Roots = system
		}
		options.Roots.AppendCertsFromPEM([]byte(clusterCA))
	}
	_, err := chain[0].Verify(options)
	if err == nil {
		return "", ""
	}
	hint = "give the service a certificate that the node trusts, or give the node its CA in node.hcl"
	if e, ok := errors.AsType[x509.CertificateInvalidError](err); ok && e.Reason == x509.Expired {
		hint = "renew the service's certificate, or check the node's clock"
	} else if _, ok := errors.AsType[x509.HostnameError](err); ok {
		hint = "use a name of the certificate in node.hcl, or add this name to the certificate"
	}
	return clipName(strings.TrimPrefix(err.Error(), "x509: ")), hint
}
