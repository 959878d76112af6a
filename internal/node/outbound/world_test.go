package outbound

import (
	"context"
	"encoding/json"
	"fmt"
	"log/slog"
	"net"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/miekg/dns"

	"github.com/strongroom/strongroom/internal/base/atomicfile"
	"github.com/strongroom/strongroom/internal/node/outbound/outboundtest"
	"github.com/strongroom/strongroom/internal/testkit/eventually"
	"github.com/strongroom/strongroom/internal/testkit/must"
)

// world is a node whose DNS server gives a new address in each answer, with servers at ports 80, 443 and 5432.
type world struct {
	*outboundtest.Network
	t       testing.TB
	root    string
	answers atomic.Uint32
}

func newWorld(t testing.TB) *world {
	n := outboundtest.Enter(t)
	if n == nil {
		return nil
	}
	w := &world{Network: n, t: t, root: t.TempDir()}
	n.Outside(func() {
		packets, err := net.ListenPacket("udp", ":53")
		if err != nil {
			t.Error(err)
			return
		}
		go (&dns.Server{PacketConn: packets, Handler: w}).ActivateAndServe()
		for _, port := range []string{"53", "80", "443", "5432"} {
			l, err := net.Listen("tcp", ":"+port)
			if err != nil {
				t.Error(err)
			} else if port == "53" {
				go (&dns.Server{Listener: l, Handler: w}).ActivateAndServe()
			} else {
				go echo(l)
			}
		}
	})
	n.Replace("/etc/resolv.conf", "")
	w.useDNS("nameserver 192.0.2.2\nsearch example.net\n")
	return w
}

func echo(l net.Listener) {
	for {
		c, err := l.Accept()
		if err != nil {
			return
		}
		go func() {
			defer c.Close()
			b := make([]byte, 1)
			if _, err := c.Read(b); err == nil {
				c.Write(b)
			}
		}()
	}
}

func (w *world) write(path, content string) {
	must.NoError(w.t, os.MkdirAll(filepath.Dir(w.root+path), 0o755))
	must.NoError(w.t, atomicfile.WriteFile(w.root+path, []byte(content), 0o644))
}

func (w *world) useDNS(resolvConf string) {
	w.write("/etc/resolv.conf", resolvConf)
	must.NoError(w.t, os.WriteFile("/etc/resolv.conf", []byte(resolvConf), 0o644))
}

func (w *world) ServeDNS(out dns.ResponseWriter, query *dns.Msg) {
	answer, q := new(dns.Msg).SetReply(query), query.Question[0]
	answer.RecursionAvailable = true
	add := func(format string, arguments ...any) {
		record, _ := dns.NewRR(fmt.Sprintf(format, arguments...))
		answer.Answer = append(answer.Answer, record)
	}
	name, count := q.Name, 1
	if strings.EqualFold(name, "kms.example.net.") {
		name = "pool.example.org."
		add("%s 86400 CNAME %s", q.Name, name)
	} else if name == "large.example.net." {
		count = 300
	}
	for range count {
		if n := w.answers.Add(1); q.Qtype == dns.TypeA {
			add("%s 86400 A 198.18.%d.%d", name, n>>8&255, n&255)
		} else {
			add("%s 86400 AAAA 2001:db8:1::%x", name, n&0xffff)
		}
	}
	add("stranger.example.org. 60 A 198.19.0.9")
	if out.LocalAddr().Network() == "udp" {
		answer.Truncate(1232)
	}
	out.WriteMsg(answer)
}

func (w *world) plan(names map[string][]uint16) {
	content, err := json.Marshal(Plan{
		Port: uint16(w.Firewall.Filter.ResolverPort), Names: names, MetadataAccounts: []uint32{0, 800}, TimeAccounts: []uint32{101},
	})
	must.NoError(w.t, err)
	w.write(PlanPath, string(content))
}

// start runs a resolver until stop is called.
func (w *world) start(keep time.Duration) (stop func()) {
	ctx, cancel := context.WithCancel(context.Background())
	done := make(chan error)
	r := &Resolver{Root: w.root, Log: slog.New(slog.DiscardHandler), Keep: keep, Lease: 1500 * time.Millisecond}
	go func() { done <- r.Run(ctx) }()
	stop = sync.OnceFunc(func() {
		cancel()
		must.NoError(w.t, <-done)
	})
	w.t.Cleanup(stop)
	eventually.True(w.t, "the resolver runs", 20*time.Second, running)
	return stop
}

func running() bool { ok, _ := Running(); return ok }

// connect fails the test unless the first packet of the connection passes the firewall.
func (w *world) connect(network, address string) net.Conn {
	w.t.Helper()
	before, _ := Refused()
	c, err := net.DialTimeout(network, address, 10*time.Second)
	if after, _ := Refused(); err != nil || after != before {
		w.t.Fatalf("%s %s: %d packets were refused, error %v", network, address, after-before, err)
	}
	return c
}

// passes reports whether the firewall lets a UDP packet leave. The kernel tells the sender at once.
func (w *world) passes(address string) bool {
	w.t.Helper()
	c, err := net.Dial("udp", address)
	must.NoError(w.t, err)
	defer c.Close()
	_, err = c.Write([]byte{0})
	if err != nil && !strings.Contains(err.Error(), "not permitted") {
		w.t.Fatal(err)
	}
	return err == nil
}
