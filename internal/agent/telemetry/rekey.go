package telemetry

import (
	"github.com/prometheus/client_golang/prometheus"

	"github.com/strongroom/strongroom/internal/cluster/raftdata"
)

var rekeyTorn = desc("hostcheck_rekey_torn", "1 if this node's data contains only the first writes of a rekey.")

type tornRekey struct {
	read func() (raftdata.Tear, error)
}

// ExportTear adds a metric that each scrape reads. Call it once.
func (e *Exporter) ExportTear(read func() (raftdata.Tear, error)) {
	e.registry.MustRegister(tornRekey{read})
}

func (tornRekey) Describe(ch chan<- *prometheus.Desc) { ch <- rekeyTorn }

func (t tornRekey) Collect(ch chan<- prometheus.Metric) {
	tear, err := t.read()
	switch {
	case tear.Exists():
		ch <- newGauge(rekeyTorn, 1)
	case err == nil:
		ch <- newGauge(rekeyTorn, 0)
	}
}
