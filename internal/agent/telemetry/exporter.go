package telemetry

import (
	"runtime"
	"slices"
	"sync/atomic"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/collectors"

	"github.com/strongroom/strongroom/internal/agent/boottime"
	"github.com/strongroom/strongroom/internal/agent/outbox"
	"github.com/strongroom/strongroom/internal/base/page"
	"github.com/strongroom/strongroom/internal/catalogue/report"
	"github.com/strongroom/strongroom/internal/node/expiry"
	"github.com/strongroom/strongroom/internal/vault/leases"
)

// Build identifies the running hostcheck.
type Build struct{ Version, Revision string }

// Exporter holds the latest state of the node and exports it as metrics and over HTTP. The Set methods for reports are called by one
// goroutine; all other methods are safe for concurrent use.
type Exporter struct {
	registry  *prometheus.Registry
	report    atomic.Pointer[report.Document]
	gateOpen  atomic.Bool
	wasActive atomic.Bool // the server, at the last scrape
	join      atomic.Pointer[Join]
	node      atomic.Pointer[Node]
	server    atomic.Pointer[Server]
	packages  atomic.Pointer[time.Time]
	snapshots atomic.Pointer[Snapshots]
	retiring  atomic.Pointer[Retirement]
	refused   atomic.Pointer[uint64]
	audit     atomic.Pointer[AuditLog]
	boot      atomic.Pointer[boottime.Boot]
	roots     atomic.Pointer[RootTokens]
	roles     atomic.Pointer[Roles]
	leases    atomic.Pointer[leases.Status]
	outbox    atomic.Pointer[outbox.Status]
	shipping  atomic.Pointer[Shipping]
	storage   atomic.Pointer[func() Storage]
	duration  prometheus.Histogram
	drift     *drift
	watched   watched
	traffic   traffic
	failures  auditFailures
	dataTrend trend
	operator  atomic.Pointer[operatorCounters]
	expiry    tlsDates
	expiring  atomic.Pointer[func() []expiry.Entry]
	runs      atomic.Uint64 // verifications by this agent
	changed   chan struct{} // wakes Push
	build     Build
}

// NewExporter returns an exporter without a report.
func NewExporter(build Build) *Exporter {
	e := &Exporter{
		registry: prometheus.NewRegistry(),
		duration: prometheus.NewHistogram(prometheus.HistogramOpts{
			Name:    "hostcheck_run_duration_seconds",
			Help:    "Duration of a verification of the host, in seconds.",
			Buckets: []float64{.005, .01, .025, .05, .1, .25, .5, 1, 2.5, 5, 10, 30},
		}),
		drift:   newDrift(),
		watched: newWatched(),
		changed: make(chan struct{}, 1),
		build:   build,
	}
	// The process collector is there because the agent's memory and CPU time have documented limits. Go's runtime metrics are left out:
	// thirty series without an alert on any of them.
	e.registry.MustRegister(e, e.duration, e.drift.total, e.watched.announcements, e.watched.listening, collectors.NewProcessCollector(collectors.ProcessCollectorOpts{}))
	return e
}

// SetReport replaces the report with one that this agent made, and counts the run. settling is true while the server is starting, or
// a new node.hcl is being applied: a control that fails only then has not drifted.
func (e *Exporter) SetReport(d *report.Document, settling bool) {
	e.duration.Observe(d.Seconds)
	e.drift.update(d, settling)
	e.report.Store(d)
	e.runs.Add(1)
	e.notifyPush()
}

// SetGateReport replaces the report with that of the gate, which is another process.
func (e *Exporter) SetGateReport(d *report.Document) {
	e.drift.update(d, true)
	e.report.Store(d)
	e.notifyPush()
}

// notifyPush has Push send the metrics now. It does not block.
func (e *Exporter) notifyPush() {
	select {
	case e.changed <- struct{}{}:
	default:
	}
}

// SetGate sets whether the gate is open.
func (e *Exporter) SetGate(open bool) {
	if e.gateOpen.Swap(open) != open {
		e.notifyPush()
	}
}

// GateOpen returns the last value of SetGate.
func (e *Exporter) GateOpen() bool { return e.gateOpen.Load() }

// Report returns the latest report, or nil.
func (e *Exporter) Report() *report.Document { return e.report.Load() }

// The metrics of a verification are those of report.Metrics.
var (
	gateOpen        = desc("hostcheck_gate_open", "1 if the gate is open, so that the server may run; 0 if the gate keeps it down.")
	configureFailed = desc("hostcheck_configure_failed", "1 if controls fail because hostcheck configure has failed, for example to get the certificate.")
	buildInfo       = desc("hostcheck_build_info", "Version of hostcheck. The value is always 1.", "version", "revision", "goversion")
)

func desc(name, help string, labels ...string) *prometheus.Desc {
	return prometheus.NewDesc(name, help, labels, nil)
}

// newGauge escapes labels as reports do: for one that is not UTF-8, such as a version in /etc/os-release, Prometheus' library would refuse to serve any
// metric.
func newGauge(d *prometheus.Desc, value float64, labels ...string) prometheus.Metric {
	escaped := make([]string, len(labels))
	for i, l := range labels {
		escaped[i] = page.Printable(l)
	}
	return prometheus.MustNewConstMetric(d, prometheus.GaugeValue, value, escaped...)
}

// Describe implements prometheus.Collector.
func (e *Exporter) Describe(ch chan<- *prometheus.Desc) {
	report.Metrics{}.Describe(ch)
	for _, d := range []*prometheus.Desc{
		gateOpen, configureFailed, buildInfo, retireState, nodeInfo, serverInfo, serverSupport, supportEnd, packagesDate, tlsExpiry,
		bootPhase, bootWait, expiryDate, tlsFallback,
	} {
		ch <- d
	}
	ch <- outboundRefused
	for _, d := range slices.Concat(joinDescs, snapshotDescs, logDescs, outboxDescs, storageDescs, roleDescs, leaseDescs) {
		ch <- d
	}
}

// Collect implements prometheus.Collector. All series of one scrape come from the same report.
func (e *Exporter) Collect(ch chan<- prometheus.Metric) {
	gauge := func(d *prometheus.Desc, v float64, labels ...string) { ch <- newGauge(d, v, labels...) }
	gauge(buildInfo, 1, e.build.Version, e.build.Revision, runtime.Version())
	gauge(gateOpen, boolValue(e.GateOpen()))
	if n := e.node.Load(); n != nil && n.ID != "" {
		gauge(nodeInfo, 1, n.ID, n.Cluster, n.Seal)
	}
	if s := e.server.Load(); s != nil {
		s.collect(ch)
	}
	e.collectPackages(ch)
	e.collectExpiring(ch)
	if b := e.boot.Load(); b != nil {
		collectBoot(b, ch)
	}
	if j := e.Join(); j != nil {
		j.collect(ch)
	}
	if s := e.snapshots.Load(); s != nil {
		s.collect(ch)
	}
	e.collectRefused(ch)
	e.collectOutbox(ch)
	if a := e.audit.Load(); a != nil {
		a.collect(ch)
	}
	if r := e.roots.Load(); r != nil {
		r.collect(ch)
	}
	if s := e.shipping.Load(); s != nil {
		s.collect(ch)
	}
	if r := e.retiring.Load(); r != nil {
		r.collect(ch)
	}
	if r := e.roles.Load(); r != nil {
		r.collect(ch)
	}
	e.collectLeases(ch)
	storage := e.readStorage()
	storage.collect(ch)
	e.dataTrend.add(time.Now(), storage.Filesystems["data"])
	for name, t := range e.expiry.all() {
		gauge(tlsExpiry, seconds(t), name)
	}
	if d := e.Report(); d != nil {
		report.Metrics{Document: d}.Collect(ch)
		gauge(configureFailed, boolValue(d.ConfigureFailed()))
	}
}

func boolValue(b bool) float64 {
	if b {
		return 1
	}
	return 0
}
