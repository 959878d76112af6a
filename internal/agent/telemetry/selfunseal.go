package telemetry

import (
	"github.com/prometheus/client_golang/prometheus"

	"github.com/strongroom/strongroom/internal/catalogue/unsealstate"
)

var selfUnsealCondition = desc("hostcheck_self_unseal",
	"1 for the condition of the key shares that the node's TPM remembers, and 0 for the others.", "condition")

type selfUnseal struct {
	read func() *unsealstate.State
}

// ExportSelfUnseal adds a metric that each scrape reads, and that is absent while the state is nil. Call it once.
func (e *Exporter) ExportSelfUnseal(read func() *unsealstate.State) {
	e.registry.MustRegister(selfUnseal{read})
}

func (selfUnseal) Describe(ch chan<- *prometheus.Desc) { ch <- selfUnsealCondition }

func (s selfUnseal) Collect(ch chan<- prometheus.Metric) {
	state := s.read()
	if state == nil {
		return
	}
	values := map[unsealstate.Condition]float64{state.Condition: 1}
	for _, condition := range unsealstate.Conditions() {
		ch <- newGauge(selfUnsealCondition, values[condition], string(condition))
	}
}
