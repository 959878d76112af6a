package outbound

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"log/slog"
	"net"
	"net/netip"
	"os"
	"path/filepath"
	"reflect"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/miekg/dns"
)

// Resolver is hostcheck-outbound.service.
type Resolver struct {
	Root string // "/" on a node
	Log  *slog.Logger
	// Lease is how long the firewall redirects queries to a resolver that has died. Zero: three seconds.
	Lease time.Duration
	// Keep is how long an address stays open after the last answer that contained it. Clients may cache an answer for
	// half of that time. Zero: ten minutes.
	Keep time.Duration

	sets      sets
	lookups   lookups
	servers   atomic.Pointer[nameServers]
	preferred atomic.Uint32 // the index of the server that answered last
	queries   atomic.Int32  // in progress

	mu       sync.Mutex
	plan     *Plan
	planFile fs.FileInfo
	aliases  map[string]alias
	reported map[string]bool
}

// Run serves until the context ends or the plan is removed. Open addresses stay open, so a restart cuts nothing.
func (r *Resolver) Run(ctx context.Context) error {
	r.Lease, r.Keep = cmp.Or(r.Lease, 3*time.Second), cmp.Or(r.Keep, 10*time.Minute)
	plan, err := r.currentPlan()
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	} else if err != nil {
		return err
	}
	r.servers.Store(&nameServers{})
	serving, cancel := context.WithCancelCause(ctx)
	defer cancel(nil)
	stop, haveIPv6, err := r.listen(plan.Port, cancel)
	if err != nil {
		return err
	}
	if err = r.maintain(serving, haveIPv6); ctx.Err() != nil {
		err = nil
	}
	stop()
	if errors.Is(err, fs.ErrNotExist) {
		err = r.sets.forget()
	}
	_, released := r.sets.restrict(restrictions{}, 0)
	return errors.Join(err, released)
}

// listen serves on loopback. failed is called if a socket stops working.
func (r *Resolver) listen(port uint16, failed func(error)) (stop func(), haveIPv6 bool, err error) {
	var closers []func() error
	stop = func() {
		for _, c := range closers {
			_ = c()
		}
	}
	for _, ip := range []netip.Addr{netip.AddrFrom4([4]byte{127, 0, 0, 1}), netip.IPv6Loopback()} {
		address := netip.AddrPortFrom(ip, port).String()
		packets, err := net.ListenPacket("udp", address)
		if err != nil && ip.Is6() { // IPv6 is turned off
			return stop, false, nil
		}
		var streams net.Listener
		if err == nil {
			closers = append(closers, packets.Close)
			streams, err = net.Listen("tcp", address)
		}
		if err != nil {
			stop()
			return nil, false, fmt.Errorf("cannot listen for DNS queries: %w", err)
		}
		closers = append(closers, streams.Close)
		for _, s := range []*dns.Server{{PacketConn: packets, UDPSize: 1232}, {Listener: streams}} {
			s.Handler = dns.HandlerFunc(r.serve)
			go func() { failed(fmt.Errorf("cannot serve DNS at %s: %w", address, s.ActivateAndServe())) }()
		}
	}
	return stop, true, nil
}

// maintain renews the lease, follows the files that name servers, and looks the allowed names up from time to time.
func (r *Resolver) maintain(ctx context.Context, haveIPv6 bool) error {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	var refreshing atomic.Bool
	var refreshed time.Time
	var before *Plan
	for tick := time.Tick(r.Lease / 3); ; {
		plan, err := r.currentPlan()
		if err != nil {
			return err
		}
		servers := readResolvConf(r.Root) // no servers: no redirection
		changed := !reflect.DeepEqual(r.servers.Swap(&servers), &servers) || plan != before
		lapsed, err := r.sets.restrict(restrictionsOf(plan, servers, readTimeServers(r.Root), haveIPv6), r.Lease)
		if err != nil {
			return errors.New(err.Error()) // a missing set must not look like a missing plan
		}
		if before = plan; changed || lapsed {
			r.Log.InfoContext(ctx, "filtering by name", "names", len(plan.Names), "dns_servers", servers.addresses)
			refreshed = time.Time{}
		}
		if time.Since(refreshed) > r.Keep/3 && refreshing.CompareAndSwap(false, true) {
			refreshed = time.Now()
			go func() {
				defer refreshing.Store(false)
				r.refresh(ctx, plan)
			}()
		}
		select {
		case <-tick:
		case <-ctx.Done():
			return context.Cause(ctx)
		}
	}
}

func restrictionsOf(plan *Plan, names nameServers, clocks timeServers, haveIPv6 bool) restrictions {
	r := restrictions{ports: []uint16{80}, metadata: plan.MetadataAccounts}
	var all bool
	if r.dnsServers, all = names.redirected(haveIPv6); all {
		r.ports = append(r.ports, 53)
	}
	if len(plan.TimeAccounts) > 0 {
		r.ports = append(r.ports, 123, 4460)
	}
	if clocks.anywhere {
		r.timePools = plan.TimeAccounts
	} else {
		r.chrony, r.timeServers = plan.TimeAccounts, clocks.addresses
	}
	return r
}

// refresh keeps the addresses that a name still has open for clients that look it up only once, as those of StatsD do.
func (r *Resolver) refresh(ctx context.Context, plan *Plan) {
	for name := range plan.Names {
		for _, kind := range []uint16{dns.TypeA, dns.TypeAAAA} {
			if ctx.Err() == nil && !strings.HasPrefix(name, "*") {
				r.resolve(new(dns.Msg).SetQuestion(name+".", kind).SetEdns0(1232, false), "udp")
			}
		}
	}
}

// currentPlan returns the plan, and reads it again if hostcheck configure has replaced it. Each query calls it, because
// configure connects to the names right after writing the plan.
func (r *Resolver) currentPlan() (*Plan, error) {
	path := filepath.Join(r.Root, PlanPath)
	r.mu.Lock()
	defer r.mu.Unlock()
	file, err := os.Stat(path)
	if err != nil {
		return nil, err
	}
	if r.plan != nil && os.SameFile(file, r.planFile) && file.ModTime().Equal(r.planFile.ModTime()) {
		return r.plan, nil
	}
	plan, err := readPlan(path)
	if err == nil && r.plan != nil && !reflect.DeepEqual(plan.Names, r.plan.Names) {
		r.aliases, err = nil, r.sets.forget()
	}
	if err != nil {
		return nil, err
	}
	r.plan, r.planFile = plan, file
	return plan, nil
}

// report logs a message once for each subject, and starts again after many.
func (r *Resolver) report(level slog.Level, message, key, subject string) {
	r.mu.Lock()
	known := r.reported[subject]
	if r.reported == nil || len(r.reported) >= 1024 {
		r.reported = map[string]bool{}
	}
	r.reported[subject] = true
	r.mu.Unlock()
	if !known {
		r.Log.Log(context.Background(), level, message, key, subject)
	}
}
