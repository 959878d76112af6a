package telemetry

import (
	"fmt"
	"net"
	"net/http"
	"net/netip"

	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/cluster"
	"github.com/strongroom/strongroom/internal/cluster/leftout"
	"github.com/strongroom/strongroom/internal/node/lineage"
	"github.com/strongroom/strongroom/internal/node/timekeeper"
)

// Peers is what the agent's port does for the other members. The zero value does nothing.
type Peers struct {
	// Record is the path of the record of recoveries.
	Record string
	// Lineage returns the node's lineage. It may be nil.
	Lineage func() lineage.ID
	// Clock serves the node's time. It may be nil.
	Clock http.Handler
	// IsOnlyPeer reports whether the firewall admits an address for no other reason than that it may be a member's.
	IsOnlyPeer func(netip.Addr) bool
	// Quiet serves [cluster.QuietEndpoint]. It may be nil.
	Quiet http.Handler
	// IsPeer reports whether an address may be a member's.
	IsPeer func(netip.Addr) bool
	// IsLoadBalancer reports whether an address is in firewall.load_balancers, and not in firewall.monitoring.
	IsLoadBalancer func(netip.Addr) bool
}

// Serve adds the members' pages to the endpoints, and keeps the members away from all others. Those pages need no
// credentials, because the members have none for each other.
func (p Peers) Serve(others http.Handler) http.Handler {
	if p.Record == "" {
		return others
	}
	mux := http.NewServeMux()
	mux.Handle("GET "+leftout.Endpoint, p.guard(http.HandlerFunc(p.serveRecord)))
	if p.Lineage != nil {
		mux.Handle("GET "+lineage.Endpoint, p.guard(http.HandlerFunc(p.serveLineage)))
	}
	if p.Clock != nil {
		mux.Handle("GET "+timekeeper.Endpoint, p.guard(p.Clock))
	}
	if p.Quiet != nil {
		mux.Handle("GET "+cluster.QuietEndpoint, p.guard(p.Quiet))
	}
	mux.HandleFunc("/", func(w http.ResponseWriter, r *http.Request) {
		if comesFrom(p.IsOnlyPeer, r) {
			http.Error(w, "this address is in neither firewall.monitoring nor firewall.load_balancers", http.StatusForbidden)
			return
		}
		others.ServeHTTP(w, r)
	})
	return mux
}

// guard keeps load balancers away from the members' pages, unless they share their network.
func (p Peers) guard(next http.Handler) http.Handler {
	return secured(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if comesFrom(p.IsLoadBalancer, r) && !comesFrom(p.IsPeer, r) {
			refuseLoadBalancer(w)
			return
		}
		next.ServeHTTP(w, r)
	}))
}

func refuseLoadBalancer(w http.ResponseWriter) {
	http.Error(w, "this address is not in firewall.monitoring, so it gets only /livez and /healthz", http.StatusForbidden)
}

// comesFrom is [isFrom] for a request.
func comesFrom(group func(netip.Addr) bool, r *http.Request) bool {
	local, _ := r.Context().Value(http.LocalAddrContextKey).(net.Addr)
	return isFrom(group, r.RemoteAddr, local)
}

// isFrom reports whether a connection comes from another host, which is in a group. A nil group is empty.
func isFrom(group func(netip.Addr) bool, remote string, local net.Addr) bool {
	client, err := netip.ParseAddrPort(remote)
	if err != nil || group == nil {
		return false
	}
	own, known := local.(*net.TCPAddr)
	isThisHost := client.Addr().IsLoopback() || known && own.AddrPort().Addr().Unmap() == client.Addr()
	return !isThisHost && group(client.Addr())
}

func (p Peers) serveRecord(w http.ResponseWriter, _ *http.Request) {
	var content []byte
	record, err := leftout.Read(p.Record)
	if err == nil {
		content, err = record.Encode()
	}
	if err != nil {
		http.Error(w, hints.Render(err), http.StatusServiceUnavailable)
		return
	}
	w.Header().Set("Content-Type", "application/json")
	_, _ = w.Write(content) // The client asks again.
}

func (p Peers) serveLineage(w http.ResponseWriter, _ *http.Request) {
	w.Header().Set("Content-Type", "text/plain")
	_, _ = fmt.Fprintln(w, p.Lineage()) // The client asks again.
}
