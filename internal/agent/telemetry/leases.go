package telemetry

import (
	"github.com/prometheus/client_golang/prometheus"

	"github.com/strongroom/strongroom/internal/vault/leases"
)

var (
	leaseCount    = desc("hostcheck_leases", "Number of leases of tokens and secrets on the active node.")
	leaseCapacity = desc("hostcheck_leases_capacity", "Estimated number of leases that fit into the active node's memory and data partition.")
	leaseWarning  = desc("hostcheck_leases_warning", "1 if the leases are near the capacity, or will reach it within four days. It is absent otherwise.", "limit", "mount")
	leaseDescs    = []*prometheus.Desc{leaseCount, leaseCapacity, leaseWarning}
)

// SetLeases sets the status of the leases; nil: it is unknown, as on a standby.
func (e *Exporter) SetLeases(s *leases.Status) { e.leases.Store(s) }

// Leases returns the last value of SetLeases.
func (e *Exporter) Leases() *leases.Status { return e.leases.Load() }

func (e *Exporter) collectLeases(ch chan<- prometheus.Metric) {
	s := e.Leases()
	if s == nil {
		return
	}
	ch <- newGauge(leaseCount, float64(s.Count))
	ch <- newGauge(leaseCapacity, float64(s.Capacity))
	if s.Warning {
		ch <- newGauge(leaseWarning, 1, string(s.Limit), s.Mount)
	}
}
