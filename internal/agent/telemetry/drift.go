package telemetry

import (
	"maps"
	"slices"
	"sync"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/strongroom/strongroom/internal/catalogue/control"
	"github.com/strongroom/strongroom/internal/catalogue/report"
)

// drift counts the controls that stop passing. update is called by one goroutine.
type drift struct {
	passed map[string]bool
	// tentative are the controls that have begun to pass while the node was settling, and have not passed since it has.
	tentative map[string]bool
	// unseen are the controls that have been unknown since they last passed. A failure after that is a drift of its own.
	unseen map[string]bool
	total  *prometheus.CounterVec

	mu   sync.Mutex
	new  map[string]int       // by control, since take
	last map[string]time.Time // by control
}

// since returns the controls that have drifted after a time, sorted.
func (d *drift) since(t time.Time) (controls []string) {
	d.mu.Lock()
	defer d.mu.Unlock()
	for id, last := range d.last {
		if last.After(t) {
			controls = append(controls, id)
		}
	}
	slices.Sort(controls)
	return controls
}

// take returns the drift since the last call, by control.
func (d *drift) take() map[string]int {
	d.mu.Lock()
	defer d.mu.Unlock()
	defer clear(d.new)
	return maps.Clone(d.new)
}

func newDrift() *drift {
	return &drift{
		passed:    map[string]bool{},
		tentative: map[string]bool{},
		unseen:    map[string]bool{},
		new:       map[string]int{},
		last:      map[string]time.Time{},
		total: prometheus.NewCounterVec(prometheus.CounterOpts{
			Name: "hostcheck_drift_total",
			Help: "Number of times that a control stopped passing since the agent started.",
		}, []string{"check"}),
	}
}

// update compares a report with the previous ones. A control that is pending or not applicable keeps its last state: the server is
// just not running.
func (d *drift) update(doc *report.Document, settling bool) {
	for _, c := range doc.Controls {
		switch {
		case c.Outcome == control.Pass:
			d.unseen[c.ID] = false
			if !d.passed[c.ID] {
				d.passed[c.ID] = true
				d.tentative[c.ID] = settling && doc.Stage != control.StageBoot
				d.total.WithLabelValues(c.ID) // a series that starts at 0 has an increase from the first drift on
			}
			if !settling {
				d.tentative[c.ID] = false
			}
		case needsAttention(c.Outcome) && d.tentative[c.ID] && settling: // such as a service that starts, and then exits
			d.passed[c.ID] = false
		case needsAttention(c.Outcome) && d.passed[c.ID] && !settling:
			d.passed[c.ID] = false
			d.unseen[c.ID] = c.Outcome == control.Unknown
			d.count(c.ID)
		case c.Outcome == control.Fail && d.unseen[c.ID] && !settling:
			d.unseen[c.ID] = false
			d.count(c.ID)
		}
	}
}

func (d *drift) count(id string) {
	d.total.WithLabelValues(id).Inc()
	d.mu.Lock()
	defer d.mu.Unlock()
	d.new[id]++
	d.last[id] = time.Now()
}
