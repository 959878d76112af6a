package outbound

import (
	"fmt"
	"net"
	"net/netip"
	"os/exec"
	"slices"
	"testing"
	"time"

	"github.com/miekg/dns"

	"github.com/strongroom/strongroom/internal/testkit/must"
)

// expectBlocked compares the entries that would allow the blocked connections of an account.
func (w *world) expectBlocked(account string, want ...string) {
	w.t.Helper()
	var got []string
	for _, b := range must.Get(Blocked(w.t.Context(), w.root, account)) {
		got = append(got, b.Entry())
		if age := time.Since(b.Last); age < -time.Second || age > 10*time.Minute {
			w.t.Errorf("%s was blocked %s ago", b.To, age)
		}
	}
	slices.Sort(got)
	if !slices.Equal(got, want) {
		w.t.Errorf("%s: got %q, want %q", account, got, want)
	}
}

func (w *world) nft(command string) {
	w.t.Helper()
	if out, err := exec.Command("nft", command).CombinedOutput(); err != nil {
		w.t.Fatalf("nft %s: %v\n%s", command, err, out)
	}
}

func TestBlockedConnectionsAreListedUntilTheyAreAllowed(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	if w == nil {
		return
	}
	w.plan(kms)
	w.start(0)
	w.connect("tcp4", "kms.example.net:443").Close()
	w.expectBlocked("root")

	address := must.Get(net.DefaultResolver.LookupNetIP(t.Context(), "ip4", "idp"))[0]
	if _, err := net.DialTimeout("tcp", net.JoinHostPort(address.String(), "443"), time.Second); err == nil {
		t.Fatal("the connection was not blocked")
	}
	for _, to := range []string{"kms.example.net:5432", "198.19.0.9:636", "198.19.0.9:637", "[2001:db8:1::ffff]:636"} {
		w.passes(to)
	}
	w.expectBlocked("root", "198.19.0.9:636", "198.19.0.9:637", "[2001:db8:1::ffff]:636", "idp.example.net:443", "kms.example.net:5432")
	w.expectBlocked("nobody")

	w.plan(map[string][]uint16{"kms.example.net": {443}, "idp.example.net": {443}})
	w.nft("add element inet strongroom egress_ports4 { 198.19.0.0/24 . 636 }")
	w.nft("add element inet strongroom egress6 { 2001:db8:1::ff00/120 }")
	w.expectBlocked("root", "198.19.0.9:637", "kms.example.net:5432")
}

func TestFullRecordBlocksAllTheSameAndNeedsNoResolver(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	if w == nil {
		return
	}
	for port := 1000; port < 1400; port++ {
		if w.passes(fmt.Sprint("198.19.0.9:", port)) {
			t.Fatalf("port %d is open", port)
		}
	}
	if got := must.Get(Blocked(t.Context(), w.root, "root")); len(got) != maxBlocked {
		t.Errorf("got %d connections, want %d", len(got), maxBlocked)
	}
}

func TestRulesetOfAnEarlierReleaseListsNothing(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	if w == nil {
		return
	}
	w.Firewall.Filter.RecordRefused = false
	w.Load(w.Firewall)
	w.passes("198.19.0.9:636")
	w.expectBlocked("root")
}

func TestNameCountsOnlyIfItWasLookedUpNearTheAttempt(t *testing.T) {
	address := netip.MustParseAddr("192.0.2.7")
	r := &Resolver{lookups: lookups{last: map[lookup]time.Time{
		{address, "idp.example.net"}:         time.Now().Add(-21 * time.Minute),
		{address, "ntp.example.net"}:         time.Now().Add(-40 * time.Minute),
		{address.Next(), "ldap.example.net"}: time.Now(),
	}}}
	listener := must.Get(net.Listen("tcp", "127.0.0.1:0"))
	defer listener.Close()
	go (&dns.Server{Listener: listener, Handler: dns.HandlerFunc(r.serve)}).ActivateAndServe()
	port := netip.MustParseAddrPort(listener.Addr().String()).Port()
	names := must.Get(namesOf(t.Context(), port, address, time.Now().Add(-20*time.Minute)))
	if !slices.Equal(names, []string{"idp.example.net"}) {
		t.Errorf("got %q", names)
	}
}

func TestLookupsAreLimited(t *testing.T) {
	var l lookups
	for i := range 3 * maxLookups {
		name := fmt.Sprintf("host%d.example.net.", i)
		l.note(dns.Question{Name: name}, &dns.Msg{Answer: []dns.RR{&dns.A{Hdr: dns.RR_Header{Name: name}, A: net.IPv4(192, 0, 2, 7)}}})
	}
	if len(l.last) > maxLookups {
		t.Errorf("the resolver remembers %d lookups", len(l.last))
	}
}
