package outbound

import (
	"net"
	"net/netip"
	"os"
	"runtime"
	"slices"
	"sync"
	"syscall"
	"testing"
	"time"

	"github.com/miekg/dns"

	"github.com/strongroom/strongroom/internal/catalogue/control"
	"github.com/strongroom/strongroom/internal/catalogue/host"
	"github.com/strongroom/strongroom/internal/testkit/eventually"
	"github.com/strongroom/strongroom/internal/testkit/must"
)

var kms = map[string][]uint16{"kms.example.net": {443}}

func TestAThousandConnectionsToARotatingNameSucceedAndNoOthers(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	if w == nil {
		return
	}
	w.plan(kms)
	w.start(0)
	seen := map[string]bool{}
	for i := range 1000 {
		c := w.connect([]string{"tcp4", "tcp6"}[i%2], "kms.example.net:443")
		seen[c.RemoteAddr().String()] = true
		c.Close()
	}
	if len(seen) != 1000 {
		t.Errorf("the connections went to %d addresses, want 1000", len(seen))
	}
	var dials sync.WaitGroup
	others := []string{"kms.example.net:5432", "other.example.net:443", "a.kms.example.net:443", "198.19.0.9:443"}
	for i := range 100 {
		address := others[i%4]
		if name, port, _ := net.SplitHostPort(address); net.ParseIP(name) == nil {
			addresses, err := net.DefaultResolver.LookupIP(t.Context(), []string{"ip4", "ip6"}[i/4%2], name)
			must.NoError(w.t, err)
			address = net.JoinHostPort(addresses[0].String(), port)
		}
		dials.Go(func() {
			if _, err := net.DialTimeout("tcp", address, 700*time.Millisecond); err == nil {
				t.Errorf("a connection to %s (%s) succeeded", others[i%4], address)
			}
		})
	}
	dials.Wait()
	if refused, ok := Refused(); !ok || refused < 90 {
		t.Errorf("the counter shows %d refused packets (%v) after 100 attempts", refused, ok)
	}
	live, err := host.Live(host.LiveOptions{})
	must.NoError(w.t, err)
	defer live.Close()
	for _, o := range w.Firewall.Verify(t.Context(), live, control.StageBoot) {
		if o.Outcome != control.Pass {
			t.Errorf("the gate does not accept the filled ruleset: %+v", o)
		}
	}
}

func TestNamesWorkThroughAliasesSearchDomainsWildcardsAndTCP(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	if w == nil {
		return
	}
	w.useDNS("nameserver 2001:db8::2\nsearch example.net\n")
	w.plan(map[string][]uint16{"kms.example.net": {443}, "db": {5432}, "*.s3.example.net": {443}, "large.example.net": {443}})
	w.start(0)
	for _, address := range []string{
		"KMS.example.net:443", "pool.example.org:443", "db:5432", "a.b.s3.example.net:443", "large.example.net:443",
	} {
		w.connect("tcp", address).Close()
	}
	if w.passes("s3.example.net:443") {
		t.Error("a wildcard allows its domain")
	}
	answer, err := dns.Exchange(new(dns.Msg).SetQuestion("kms.example.net.", dns.TypeA), "[2001:db8::2]:53")
	if must.NoError(w.t, err); answer.Answer[1].Header().Ttl != 300 {
		t.Errorf("a cache may keep the address for longer than it is open: %v", answer.Answer[1])
	}
	w.plan(map[string][]uint16{"new.example.net": {443}})
	w.connect("tcp", "new.example.net:443").Close()
	if w.passes(net.JoinHostPort(answer.Answer[1].(*dns.A).A.String(), "443")) || w.passes("pool.example.org:443") {
		t.Error("a name that was removed from the plan is still allowed")
	}
}

func TestAnOldAddressExpiresAndItsConnectionSurvives(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	if w == nil {
		return
	}
	w.plan(kms)
	w.start(2 * time.Second)
	c := w.connect("tcp4", "kms.example.net:443")
	eventually.True(w.t, "the address expires", 20*time.Second, func() bool { return !w.passes(c.RemoteAddr().String()) })
	c.SetDeadline(time.Now().Add(5 * time.Second))
	c.Write([]byte{1})
	if _, err := c.Read(make([]byte, 1)); err != nil {
		t.Errorf("the established connection was cut: %v", err)
	}
}

func TestTheNodeKeepsDNSWithoutTheResolver(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	if w == nil {
		return
	}
	w.plan(kms)
	stop := w.start(0)
	address := w.connect("tcp4", "kms.example.net:443").RemoteAddr().String()
	stop()
	// A resolver that is killed leaves its lease behind.
	_, err := new(sets).restrict(restrictions{ports: []uint16{53, 123}, dnsServers: []netip.Addr{netip.MustParseAddr("192.0.2.2")}}, time.Second)
	must.NoError(w.t, err)
	eventually.True(w.t, "DNS and NTP work again", 20*time.Second, func() bool {
		_, err := net.LookupHost("member.example.net")
		return err == nil && w.passes("198.19.0.1:123")
	})
	w.start(0)
	w.connect("tcp4", address).Close()
	w.Load(w.Firewall)
	eventually.True(w.t, "the resolver notices the reload", 20*time.Second, running)
	w.connect("tcp4", "kms.example.net:443").Close()
	must.NoError(w.t, os.Remove(w.root+PlanPath))
	eventually.True(w.t, "the resolver stops", 20*time.Second, func() bool { return !running() })
}

func TestADeadDNSServerIsPassedOver(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	if w == nil {
		return
	}
	w.useDNS("nameserver 192.0.2.99\nnameserver 192.0.2.2\n")
	w.plan(kms)
	w.start(0)
	w.connect("tcp4", "kms.example.net:443").Close()
}

// as calls f with sockets that belong to another account.
func as(uid int, f func() bool) bool {
	runtime.LockOSThread()
	defer runtime.UnlockOSThread()
	syscall.Setfsuid(uid)
	defer syscall.Setfsuid(0)
	return f()
}

func TestDNSTimeAndMetadataAreRestrictedOnlyWhileTheResolverRuns(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	if w == nil {
		return
	}
	udp := func(address string) func() bool { return func() bool { return w.passes(address) } }
	tcp := func(address string) func() bool {
		return func() bool {
			before, _ := Refused()
			net.DialTimeout("tcp", address, 200*time.Millisecond)
			after, _ := Refused()
			return after == before
		}
	}
	cases := []struct {
		what    string
		uid     int
		try     func() bool
		allowed bool
	}{
		{"DNS to another server", 0, udp("198.19.0.1:53"), false},
		{"DNS over TCP to another server", 800, tcp("198.19.0.1:53"), false},
		{"NTP of chrony to its server", 101, udp("198.19.0.123:123"), true},
		{"NTP of chrony to another server", 101, udp("198.19.0.1:123"), false},
		{"NTP of the server", 800, udp("198.19.0.123:123"), false},
		{"NTS of the server", 800, tcp("198.19.0.123:4460"), false},
		{"metadata for hostcheck", 0, tcp("169.254.169.254:80"), true},
		{"metadata for the server", 800, tcp("169.254.169.254:80"), true},
		{"metadata for chrony", 101, tcp("169.254.169.254:80"), false},
	}
	for _, c := range cases {
		if !as(c.uid, c.try) {
			t.Errorf("%s is refused without the resolver", c.what)
		}
	}
	w.write("/etc/chrony/chrony.conf", "sourcedir /run/chrony-dhcp\n")
	w.write("/run/chrony-dhcp/eth0.sources", "server 198.19.0.123 iburst\n")
	w.plan(kms)
	w.start(0)
	for _, c := range cases {
		if got := as(c.uid, c.try); got != c.allowed {
			t.Errorf("%s: allowed is %v", c.what, got)
		}
	}
	w.write("/etc/chrony/chrony.conf", "server time.example.net nts\n")
	eventually.True(w.t, "chrony may use NTS", 20*time.Second, func() bool { return as(101, udp("198.19.0.7:123")) && as(101, tcp("198.19.0.7:4460")) })
}

func TestOnlyKnownDNSServersAreRestricted(t *testing.T) {
	for resolvConf, want := range map[string]struct {
		redirected int
		restricted bool
	}{
		"nameserver 192.0.2.2\nnameserver 2001:db8::2\n":  {2, true},
		"nameserver 127.0.0.53\nnameserver 192.0.2.2\n":   {1, false},
		"nameserver fe80::1%eth0\nnameserver 192.0.2.2\n": {1, false},
		"# nameserver 192.0.2.2\nnameserver x\n":          {0, false},
	} {
		r := restrictionsOf(&Plan{}, parseResolvConf([]byte(resolvConf)), timeServers{}, true)
		if len(r.dnsServers) != want.redirected || slices.Contains(r.ports, 53) != want.restricted || slices.Contains(r.ports, 123) {
			t.Errorf("%q: got %+v, want %+v", resolvConf, r, want)
		}
	}
}

func FuzzAnswer(f *testing.F) {
	seed := new(dns.Msg).SetQuestion("a.example.", dns.TypeA)
	for _, text := range []string{"a.example. CNAME b.example.", "b.example. CNAME a.example.", "b.example. A 192.0.2.1"} {
		record, _ := dns.NewRR(text)
		seed.Answer = append(seed.Answer, record)
	}
	packed, _ := seed.Pack()
	f.Add(packed)
	f.Add([]byte("nameserver 192.0.2.2\nsearch example.net.\n"))
	f.Fuzz(func(t *testing.T, content []byte) {
		parseResolvConf(content).redirected(true)
		var answer dns.Msg
		if answer.Unpack(content) != nil {
			return
		}
		if names, addresses := follow("a.example", answer.Answer); len(names) > maxChain || len(addresses) > len(answer.Answer) {
			t.Errorf("%d names and %d addresses from %d records", len(names), len(addresses), len(answer.Answer))
		}
	})
}
