package telemetry

import "github.com/prometheus/client_golang/prometheus"

// ServerState is what the alerts about the service depend on.
type ServerState struct {
	State     string // as in the node's status
	HasJoined bool   // the node is a member of a cluster, or has been one
}

var (
	serverState = desc("hostcheck_server_state", "State of the server, as imagebuild status shows it. The value is always 1.", "state")
	hasJoined   = desc("hostcheck_has_joined", "1 if the node has been a member of a cluster; 0 if it still waits for its first.")
)

type serverStates struct{ read func() ServerState }

// ExportServerState adds the metrics for which each scrape asks the server. Call it once.
func (e *Exporter) ExportServerState(read func() ServerState) {
	e.registry.MustRegister(serverStates{read})
}

func (serverStates) Describe(ch chan<- *prometheus.Desc) {
	ch <- serverState
	ch <- hasJoined
}

func (s serverStates) Collect(ch chan<- prometheus.Metric) {
	now := s.read()
	ch <- newGauge(serverState, 1, now.State)
	ch <- newGauge(hasJoined, boolValue(now.HasJoined))
}
