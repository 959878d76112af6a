package telemetry

import (
	"net"
	"net/http"
	"net/netip"

	"github.com/strongroom/strongroom/internal/cluster/leftout"
	"github.com/strongroom/strongroom/internal/node/timekeeper"
)

// Peers is what the agent's port does for the other members. The zero value does nothing.
type Peers struct {
	// Record is the path of the record of recoveries.
	Record string
	// Clock serves the node's time. It may be nil.
	Clock http.Handler
	// IsOnlyPeer reports whether the firewall admits an address for no other reason than that it may be a member's.
	IsOnlyPeer func(netip.Addr) bool
}

// Serve adds the record of recoveries and the clock to the endpoints, and keeps the members away from all others. Both need no
// credentials, because the members have none for each other.
func (p Peers) Serve(others http.Handler) http.Handler {
	if p.Record == "" {
		return others
	}
	mux := http.NewServeMux()
	mux.Handle("GET "+leftout.Endpoint, secured(http.HandlerFunc(p.serveRecord)))
	if p.Clock != nil {
		mux.Handle("GET "+timekeeper.Endpoint, secured(p.Clock))
	}
	mux.HandleFunc("/", func(w http.ResponseWriter, r *http.Request) {
		client, err := netip.ParseAddrPort(r.RemoteAddr)
		if err == nil && !isFromThisHost(r, client.Addr()) && p.IsOnlyPeer(client.Addr()) {
			http.Error(w, "this address is in neither firewall.monitoring nor firewall.load_balancers", http.StatusForbidden)
			return
		}
		others.ServeHTTP(w, r)
	})
	return mux
}

func isFromThisHost(r *http.Request, client netip.Addr) bool {
	own, known := r.Context().Value(http.LocalAddrContextKey).(*net.TCPAddr)
	return client.IsLoopback() || known && own.AddrPort().Addr().Unmap() == client
}

func (p Peers) serveRecord(w http.ResponseWriter, _ *http.Request) {
	var content []byte
	record, err := leftout.Read(p.Record)
	if err == nil {
		content, err = record.Encode()
	}
	if err != nil {
		http.Error(w, err.Error(), http.StatusServiceUnavailable)
		return
	}
	w.Header().Set("Content-Type", "application/json")
	_, _ = w.Write(content) // The client asks again.
}
