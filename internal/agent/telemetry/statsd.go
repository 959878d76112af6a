package telemetry

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"slices"
	"strings"
	"time"

	metrics "github.com/hashicorp/go-metrics"

	"github.com/strongroom/strongroom/internal/catalogue/report"
)

// StatsD configures the receivers of metrics over UDP. The fields are named as in Vault's telemetry stanza.
type StatsD struct {
	StatsDAddress   string   // host:port
	DogStatsDAddr   string   // host:port
	DogStatsDTags   []string // "env:prod"
	DisableHostname bool
	MetricsPrefix   string // prepended to "hostcheck"; may be empty
}

// pushInterval is how often unchanged metrics are sent. Receivers drop a gauge that is not updated for a flush interval or two, which
// is 10 s by default.
const pushInterval = 10 * time.Second

// Push sends the metrics at each change and every ten seconds, until the context ends. While a receiver is unavailable one warning is
// logged.
func (e *Exporter) Push(ctx context.Context, o StatsD, log *slog.Logger) {
	p := &pusher{exporter: e}
	for _, r := range []*receiver{newReceiver(o, false), newReceiver(o, true)} {
		if r != nil {
			p.receivers = append(p.receivers, r)
			defer r.sink.close()
		}
	}
	tick := time.NewTicker(pushInterval)
	defer tick.Stop()
	for {
		for _, r := range p.receivers {
			r.sink.tags = tags(o.DogStatsDTags, e.node.Load())
		}
		p.send()
		for _, r := range p.receivers {
			r.flush(ctx, log)
		}
		select {
		case <-ctx.Done():
			return
		case <-e.changed:
		case <-tick.C:
		}
	}
}

// pusher sends to all receivers.
type pusher struct {
	exporter  *Exporter
	receivers []*receiver
	sent      uint64 // Exporter.runs when a duration was last sent
}

// receiver is one address that metrics are sent to. go-metrics builds their names, as it does for Vault.
type receiver struct {
	*metrics.Metrics
	sink      *packets
	lastError string // that was logged
}

// newReceiver returns nil if the receiver is not configured.
func newReceiver(o StatsD, dog bool) *receiver {
	sink := &packets{address: o.StatsDAddress, dog: dog}
	if dog {
		sink.address = o.DogStatsDAddr
	}
	if sink.address == "" {
		return nil
	}
	config := metrics.DefaultConfig("hostcheck")
	if o.MetricsPrefix != "" {
		config.ServiceName = o.MetricsPrefix + ".hostcheck"
	}
	config.EnableHostname = !o.DisableHostname
	config.EnableHostnameLabel = dog && !o.DisableHostname
	config.EnableRuntimeMetrics = false
	m, _ := metrics.New(config, sink) // New never returns an error
	return &receiver{Metrics: m, sink: sink}
}

// flush logs an error only if it differs from the last one. That one is kept after a success, since UDP reports an unavailable receiver only now and then.
func (r *receiver) flush(ctx context.Context, log *slog.Logger) {
	err := r.sink.flush(ctx)
	if err == nil || ctx.Err() != nil {
		return
	}
	if op := (*net.OpError)(nil); errors.As(err, &op) {
		err = fmt.Errorf("%s: %w", op.Op, op.Err) // without the local port, which differs each time
	}
	if err.Error() != r.lastError {
		r.lastError = err.Error()
		log.Warn("cannot send metrics to StatsD", "receiver", r.sink.address, "error", err)
	}
}

// send emits counts instead of one metric for each control: StatsD has no labels, and each name costs its server.
func (p *pusher) send() {
	gauge := func(name string, value float64, labels ...metrics.Label) {
		for _, m := range p.receivers {
			// With 64 bits: a timestamp in a float32 would be off by minutes.
			m.SetPrecisionGaugeWithLabels([]string{name}, value, slices.Clone(labels))
		}
	}
	e := p.exporter
	gauge("gate_open", boolValue(e.GateOpen()))
	if j := e.Join(); j != nil {
		for _, s := range j.all() {
			gauge("join_state", boolValue(s == j.State), metrics.Label{Name: "state", Value: s})
		}
	}
	for check, n := range e.drift.take() {
		for _, m := range p.receivers {
			m.IncrCounterWithLabels([]string{"drift"}, float32(n), []metrics.Label{{Name: "check", Value: check}})
		}
	}
	for name, t := range e.expiry.all() {
		gauge("tls_days_left", days(time.Until(t)), metrics.Label{Name: "certificate", Value: name})
	}
	storage := e.readStorage()
	for partition, f := range storage.Filesystems {
		gauge("filesystem_size_bytes", float64(f.Size), metrics.Label{Name: "partition", Value: partition})
		gauge("filesystem_avail_bytes", float64(f.Available), metrics.Label{Name: "partition", Value: partition})
	}
	if storage.Database > 0 {
		gauge("database_size_bytes", float64(storage.Database))
	}
	d := e.Report()
	if d == nil {
		return
	}
	for _, v := range report.Verdicts {
		gauge("verdict", boolValue(d.Verdict == v), metrics.Label{Name: "verdict", Value: string(v)})
	}
	gauge("last_run_timestamp_seconds", seconds(d.Started))
	if runs := e.runs.Load(); runs != p.sent {
		p.sent = runs
		for _, m := range p.receivers {
			m.AddSample([]string{"run_duration"}, float32(d.Seconds*1000)) // StatsD's timers are in milliseconds
		}
	}
	for _, c := range d.Counts() {
		gauge("checks", float64(c.Controls), metrics.Label{Name: "severity", Value: string(c.Severity)}, metrics.Label{Name: "status", Value: c.Outcome.String()})
	}
	for _, c := range d.Controls {
		if c.Waiver != nil {
			gauge("waiver_days_left", days(time.Until(c.Waiver.Expires)), metrics.Label{Name: "check", Value: c.ID})
		}
	}
}

func days(d time.Duration) float64 { return d.Hours() / 24 }

// tags are those of node.hcl, with the cluster and the node id.
func tags(operator []string, n *Node) string {
	all := slices.Clone(operator)
	if n != nil {
		all = append(all, "cluster:"+clean(n.Cluster), "node_id:"+clean(n.ID))
	}
	return strings.Join(all, ",")
}
