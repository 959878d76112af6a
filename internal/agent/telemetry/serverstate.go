package telemetry

import (
	"sync/atomic"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/strongroom/strongroom/internal/agent/operator"
)

// ServerState is what the alerts about the service depend on.
type ServerState struct {
	State     string // as in the node's status
	HasJoined bool   // the node is a member of a cluster, or has been one
}

var (
	serverState = desc("hostcheck_server_state", "State of the server, as imagebuild status shows it. The value is always 1.", "state")
	hasJoined   = desc("hostcheck_has_joined", "1 if the node has been a member of a cluster; 0 if it still waits for its first.")
)

type serverStates struct {
	read      func() ServerState
	wasActive *atomic.Bool
}

// ExportServerState adds the metrics for which each scrape asks the server. Call it once.
func (e *Exporter) ExportServerState(read func() ServerState) {
	e.registry.MustRegister(serverStates{read, &e.wasActive})
}

func (serverStates) Describe(ch chan<- *prometheus.Desc) {
	ch <- serverState
	ch <- hasJoined
}

func (s serverStates) Collect(ch chan<- prometheus.Metric) {
	now := s.read()
	s.wasActive.Store(now.State == operator.ServerActive)
	ch <- newGauge(serverState, 1, now.State)
	ch <- newGauge(hasJoined, boolValue(now.HasJoined))
}
