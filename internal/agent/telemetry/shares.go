package telemetry

import (
	"github.com/prometheus/client_golang/prometheus"

	"github.com/strongroom/strongroom/internal/cluster/keyshares"
)

var sharesOutstanding = desc("hostcheck_shares_outstanding",
	"Number of encrypted key shares or tokens that this node keeps because their owner has not fetched them.",
	"owner", "kind")

// mostOwners bounds the number of series.
const mostOwners = 50

type keptShares struct {
	list func() ([]keyshares.Envelope, error)
}

// ExportShares adds the metric of the outstanding shares, which each scrape lists. Call it once.
func (e *Exporter) ExportShares(list func() ([]keyshares.Envelope, error)) {
	e.registry.MustRegister(keptShares{list})
}

func (keptShares) Describe(ch chan<- *prometheus.Desc) { ch <- sharesOutstanding }

func (k keptShares) Collect(ch chan<- prometheus.Metric) {
	type series struct{ owner, kind string }
	counts := map[series]float64{}
	kept, err := k.list()
	if err != nil { // It may be the only copy of a share.
		counts[series{"unknown", "unreadable"}] = 1
	}
	for _, envelope := range kept {
		s := series{envelope.Owner(), envelope.Kind}
		if counts[s] > 0 || len(counts) < mostOwners {
			counts[s]++
		}
	}
	for s, n := range counts {
		ch <- newGauge(sharesOutstanding, n, s.owner, s.kind)
	}
}
