package diagnose

import (
	"context"
	"crypto/tls"
	"encoding/json"
	"fmt"
	"io"
	"net"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/miekg/dns"

	"github.com/strongroom/strongroom/internal/agent/operator"
	"github.com/strongroom/strongroom/internal/node"
	"github.com/strongroom/strongroom/internal/testkit/certtest"
	"github.com/strongroom/strongroom/internal/testkit/porttest"
)

func writeFile(t *testing.T, root, path string, content []byte) {
	t.Helper()
	path = filepath.Join(root, path)
	if err := os.MkdirAll(filepath.Dir(path), 0o755); err != nil {
		t.Fatal(err)
	}
	if err := os.WriteFile(path, content, 0o644); err != nil {
		t.Fatal(err)
	}
}

// serve accepts connections on the loopback interface, and returns the port.
func serve(t *testing.T, handle func(net.Conn)) string {
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { l.Close() })
	go func() {
		for conn, err := l.Accept(); err == nil; conn, err = l.Accept() {
			go func() {
				handle(conn)
				conn.Close()
			}()
		}
	}()
	return strconv.Itoa(l.Addr().(*net.TCPAddr).Port)
}

// resolver knows the names below good.test as 127.0.0.1, each with an SRV record for a port.
func resolver(t *testing.T, srvPort string) *net.Resolver {
	conn, err := net.ListenPacket("udp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { conn.Close() })
	go dns.ActivateAndServe(nil, conn, dns.HandlerFunc(func(w dns.ResponseWriter, m *dns.Msg) {
		reply, q := new(dns.Msg).SetReply(m), m.Question[0]
		reply.RecursionAvailable = true
		data := map[uint16]string{dns.TypeA: "A 127.0.0.1", dns.TypeSRV: "SRV 0 0 " + srvPort + " good.test."}[q.Qtype]
		if !strings.HasSuffix(q.Name, "good.test.") {
			reply.Rcode = dns.RcodeNameError
		} else if data != "" {
			record, _ := dns.NewRR(q.Name + " " + data)
			reply.Answer = append(reply.Answer, record)
		}
		_ = w.WriteMsg(reply)
	}))
	return &net.Resolver{PreferGo: true, Dial: func(context.Context, string, string) (net.Conn, error) {
		return net.Dial("udp", conn.LocalAddr().String())
	}}
}

func TestProbeNamesTheStepThatFails(t *testing.T) {
	cluster, other := certtest.NewCA(t, certtest.Today()), certtest.NewCA(t, certtest.Today())
	withTLS := func(ca *certtest.CA, valid certtest.Validity, config *tls.Config) string {
		pair, err := tls.X509KeyPair(ca.Issue(valid, "good.test"))
		if err != nil {
			t.Fatal(err)
		}
		config.Certificates = []tls.Certificate{pair}
		return serve(t, func(conn net.Conn) {
			if data, _ := io.ReadAll(tls.Server(conn, config)); len(data) > 0 {
				t.Errorf("the probe sent %q", data)
			}
		})
	}
	good, foreign := withTLS(cluster, certtest.Today(), &tls.Config{}), withTLS(other, certtest.Today(), &tls.Config{})
	past := certtest.Validity{From: time.Now().Add(-2 * time.Hour), Until: time.Now().Add(-time.Hour)}
	mutual := &tls.Config{ClientAuth: tls.RequireAnyClientCert, MaxVersion: tls.VersionTLS12}
	plain := serve(t, func(conn net.Conn) { fmt.Fprint(conn, "HTTP/1.1 400 Bad Request\r\n\r\n") })
	at := func(port string, change func(*node.Destination)) node.Destination {
		d := node.Destination{Protocol: node.OverTLS, Host: "good.test", Port: port}
		if change != nil {
			change(&d)
		}
		return d
	}
	cases := []struct {
		d             node.Destination
		step, problem string
	}{
		{at(good, nil), "tls", ""},
		{at(good, func(d *node.Destination) { d.Host, d.ServerName = "127.0.0.1", "good.test" }), "tls", ""},
		{at("", func(d *node.Destination) { d.Protocol, d.Host = node.OverSRV, "_vault._tcp.good.test" }), "tls", ""},
		{at(withTLS(cluster, certtest.Today(), mutual), nil), "tls", ""},
		{at(foreign, func(d *node.Destination) { d.CAFrom, d.CA = "file:/ca", string(other.PEM) }), "tls", ""},
		{at(foreign, func(d *node.Destination) { d.CAFrom = "https://good.test/ca" }), "tls", ""},
		{at(plain, func(d *node.Destination) { d.Protocol = node.OverTCP }), "tcp", ""},
		{at("8125", func(d *node.Destination) { d.Protocol = node.OverUDP }), "dns", ""},
		{at(good, func(d *node.Destination) { d.Host = "typo.test" }), "dns", "does not exist"},
		{at(strconv.Itoa(porttest.Reserve(t)), nil), "tcp", "refused"},
		{at(plain, nil), "tls", "handshake failed"},
		{at(foreign, nil), "tls", "unknown authority"},
		{at(good, func(d *node.Destination) { d.CAFrom, d.CA = "file:/ca", string(other.PEM) }), "tls", "unknown authority"},
		{at(good, func(d *node.Destination) { d.Host = "other.good.test" }), "tls", "not other.good.test"},
		{at(withTLS(cluster, past, &tls.Config{}), nil), "tls", "expired"},
	}
	list := node.DestinationList{ClusterCA: string(cluster.PEM)}
	for i, c := range cases {
		c.d.Key = strconv.Itoa(i)
		list.Destinations = append(list.Destinations, c.d)
	}
	p := Prober{Root: t.TempDir(), Resolver: resolver(t, good), Timeout: time.Minute}
	if _, err := p.Probe(t.Context()); err == nil || operator.ErrorOf(err).Code != operator.Refused {
		t.Errorf("without a node.hcl: %v", err)
	}
	content, _ := json.Marshal(list)
	writeFile(t, p.Root, node.DestinationsPath, content)
	result, err := p.Probe(t.Context())
	if err != nil || len(result.Attempts) != len(cases) {
		t.Fatalf("got %+v, %v", result, err)
	}
	for i, c := range cases {
		a := result.Attempts[i]
		failed := a.Problem != ""
		if a.Step != c.step || failed != (c.problem != "") || !strings.Contains(a.Problem, c.problem) || failed == (a.Hint == "") {
			t.Errorf("case %d: got %+v, want step %s and problem %q", i, a, c.step, c.problem)
		}
	}
	if !result.Failed() || (ProbeResult{result.Attempts[:8]}).Failed() {
		t.Error("the result must fail exactly if a destination fails")
	}
}

func TestADestinationIsReachedIfOneOfItsAddressesIs(t *testing.T) {
	result := ProbeResult{[]Attempt{
		{Key: "seal", Host: "kms", Address: "2001:db8::1", Problem: "no route"}, {Key: "seal", Host: "kms", Address: "192.0.2.1"},
	}}
	if result.Failed() {
		t.Error("the result fails")
	}
}
