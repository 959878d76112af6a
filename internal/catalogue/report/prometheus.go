package report

import (
	"io"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/common/expfmt"

	"github.com/strongroom/strongroom/internal/base/page"
	"github.com/strongroom/strongroom/internal/catalogue/control"
)

// State sets follow OpenMetrics: one series for each state, with the value 1 for the current one, in a label with the name of the
// family. hostcheck_check_status is an exception and has only the series of the current outcome: all six for each of two hundred
// controls would be expensive for the Prometheus of a large fleet.
var (
	checkStatus  = desc("hostcheck_check_status", "Outcome of each control: 1 for the current one, which is the only series.", "check", "hostcheck_check_status")
	checkFailed  = desc("hostcheck_check_failed", "Controls that fail or are unknown. The value is always 1.", "check", "severity")
	checks       = desc("hostcheck_checks", "Number of controls by severity and outcome.", "severity", "status")
	waiverExpiry = desc("hostcheck_waiver_expiry_timestamp_seconds", "Unix time at which the waiver of a control expires.", "check")
	verdict      = desc("hostcheck_verdict", "Result of the last verification: 1 for the current one, 0 for the others.", "hostcheck_verdict")
	lastRun      = desc("hostcheck_last_run_timestamp_seconds", "Unix time at which the last verification started.")
	stage        = desc("hostcheck_stage", "Stage of the last verification: 1 for the current one, 0 for the others.", "hostcheck_stage")
	baselineInfo = desc("hostcheck_baseline_info", "Digest of the baseline that the host is verified against. The value is always 1.", "digest")
	imageInfo    = desc("hostcheck_image_info", "Image that the host has booted. The value is always 1.", "name", "version", "root_hash")
	hostInfo     = desc("hostcheck_host_info", "Platform (metal, vm or container), virtualization as detected by systemd, and kernel release. The value is always 1.", "platform", "virtualization", "kernel")
)

func desc(name, help string, labels ...string) *prometheus.Desc {
	return prometheus.NewDesc(name, help, labels, nil)
}

// Metrics collects the metrics of a report for Prometheus. The agent serves them too, so that alerts and dashboards work for both.
type Metrics struct {
	Document *Document
}

// Describe implements prometheus.Collector.
func (Metrics) Describe(ch chan<- *prometheus.Desc) {
	for _, d := range []*prometheus.Desc{checkStatus, checkFailed, checks, waiverExpiry, verdict, lastRun, stage, baselineInfo, imageInfo, hostInfo} {
		ch <- d
	}
}

// Collect implements prometheus.Collector.
func (m Metrics) Collect(ch chan<- prometheus.Metric) {
	// Prometheus' library refuses to write any metric if one has a label that is not UTF-8, such as a version in /etc/os-release.
	gauge := func(d *prometheus.Desc, value float64, labels ...string) {
		ch <- prometheus.MustNewConstMetric(d, prometheus.GaugeValue, value, printables(labels)...)
	}
	state := func(d *prometheus.Desc, name string, current bool) {
		value := 0.0
		if current {
			value = 1
		}
		gauge(d, value, name)
	}
	d := m.Document
	gauge(lastRun, float64(d.Started.UnixMilli())/1000)
	gauge(baselineInfo, 1, d.Baseline)
	gauge(imageInfo, 1, d.Host.ImageID, d.Host.ImageVersion, d.Host.RootHash)
	gauge(hostInfo, 1, d.Host.Platform, d.Host.Virtualization, d.Host.Kernel)
	for _, v := range Verdicts {
		state(verdict, string(v), d.Verdict == v)
	}
	for _, s := range []control.Stage{control.StageImage, control.StageBoot, control.StageRun, control.StageMember} {
		if s.Runs() || d.Stage == s { // a running host is never at stage image
			state(stage, s.String(), d.Stage == s)
		}
	}
	for i := range d.Controls {
		c := &d.Controls[i]
		if c.Waiver != nil {
			gauge(waiverExpiry, float64(c.Waiver.Expires.Unix()), c.ID)
		}
		gauge(checkStatus, 1, c.ID, c.Outcome.String())
		if c.Failed() {
			gauge(checkFailed, 1, c.ID, string(c.Severity))
		}
	}
	for _, c := range d.Counts() {
		gauge(checks, float64(c.Controls), string(c.Severity), c.Outcome.String())
	}
}

// WritePrometheus writes the metrics of a report, and the results for the hardening guide, as a file for node_exporter's textfile collector.
func WritePrometheus(w io.Writer, d *Document) error {
	guide := prometheus.NewGaugeVec(prometheus.GaugeOpts{
		Name: "hostcheck_guide_status",
		Help: "Worst outcome of the checked controls of each item of the hardening guide. A pass does not prove the item: see hostcheck_guide_result.",
	}, []string{"item", "level", "hostcheck_guide_status"})
	for _, g := range d.Guide {
		guide.WithLabelValues(page.Printable(g.Item), string(g.Level), g.Outcome.String()).Set(1)
	}
	results := prometheus.NewGaugeVec(prometheus.GaugeOpts{
		Name: "hostcheck_guide_result",
		Help: "What the report proves about each item of the hardening guide: 1 for the current result, which is the only series.",
	}, []string{"item", "level", "hostcheck_guide_result"})
	for _, item := range d.Assess() {
		results.WithLabelValues(page.Printable(item.ID), string(item.Level), string(item.Result)).Set(1)
	}
	registry := prometheus.NewRegistry()
	registry.MustRegister(Metrics{Document: d}, guide, results)
	families, err := registry.Gather()
	if err != nil {
		return err
	}
	for _, f := range families {
		if _, err := expfmt.MetricFamilyToText(w, f); err != nil {
			return err
		}
	}
	return nil
}
