package telemetry

import (
	"github.com/prometheus/client_golang/prometheus"

	"github.com/strongroom/strongroom/internal/agent/operator"
)

var (
	operatorRequests = desc("hostcheck_operator_requests_total",
		"Requests to the operator's API, including refused ones.", "operation", "role", "result")
	operatorCAExpiry = desc("hostcheck_operator_ca_expiry_timestamp_seconds",
		"Unix time at which the last of the operators' CA certificates expires.")
)

// operatorCounters exports the file that the listener of the operator's API writes.
type operatorCounters struct{ path string }

// ExportOperator adds the metrics of the operator's API. They are absent while the API is off. Call it once.
func (e *Exporter) ExportOperator(path string) {
	counters := operatorCounters{path}
	e.operator.Store(&counters)
	e.registry.MustRegister(counters)
}

func (operatorCounters) Describe(ch chan<- *prometheus.Desc) {
	ch <- operatorRequests
	ch <- operatorCAExpiry
}

func (o operatorCounters) Collect(ch chan<- prometheus.Metric) {
	c, _ := operator.ReadCounters(o.path) // an error would cost the scrape all other metrics
	if c == nil {
		return
	}
	for _, n := range c.Requests {
		ch <- prometheus.MustNewConstMetric(operatorRequests, prometheus.CounterValue, float64(n.Total),
			n.Operation, n.Role, n.Result)
	}
	if !c.CAExpiry.IsZero() {
		ch <- newGauge(operatorCAExpiry, seconds(c.CAExpiry))
	}
}
