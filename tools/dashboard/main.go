// Command dashboard writes the Grafana dashboard of docs/monitoring: `go run ./tools/dashboard > docs/monitoring/strongroom-dashboard.json`.
package main

//lint:file-ignore SA1019 The classic model is the one that earlier releases of Grafana import too.

import (
	"encoding/json"
	"fmt"
	"os"
	"strings"

	"github.com/grafana/grafana-foundation-sdk/go/bargauge"
	"github.com/grafana/grafana-foundation-sdk/go/common"
	"github.com/grafana/grafana-foundation-sdk/go/dashboard"
	"github.com/grafana/grafana-foundation-sdk/go/prometheus"
	"github.com/grafana/grafana-foundation-sdk/go/stat"
	"github.com/grafana/grafana-foundation-sdk/go/statetimeline"
	"github.com/grafana/grafana-foundation-sdk/go/table"
	"github.com/grafana/grafana-foundation-sdk/go/timeseries"
)

func main() {
	text, err := write()
	if err != nil {
		fmt.Fprintf(os.Stderr, "dashboard: %v\n", err)
		os.Exit(1)
	}
	os.Stdout.Write(text)
}

func write() ([]byte, error) {
	d, err := build()
	if err != nil {
		return nil, err
	}
	text, err := json.MarshalIndent(d, "", "  ")
	if err != nil {
		return nil, err
	}
	return append(text, '\n'), nil
}

// Colours of Grafana's palette. The panels show the state as text too, for people who cannot tell red from green.
const (
	good    = "green"
	bad     = "red"
	doubt   = "orange"
	neutral = "blue"
)

var source = common.DataSourceRef{Type: new("prometheus"), Uid: new("${datasource}")}

// here keeps the nodes of the selected clusters, and those without a cluster: a node whose node.hcl could not be read has to show up
// whatever is selected.
func here(expression string) string {
	return expression + ` unless on (job, instance) hostcheck_node_info{job="$job", cluster!~"$cluster"}`
}

// info joins labels of an info metric.
func info(labels, family string) string {
	return ` * on (job, instance) group_left (` + labels + `) ` + family + `{job="$job"}`
}

// serverState selects from the recording rule that also knows the nodes which do not answer.
func serverState(matchers string) string {
	return `instance:hostcheck_server_state:info{cluster=~"$cluster", ` + matchers + `}`
}

// ofServer keeps the server's own metrics of the selected clusters, and labels them with the agent's name for the cluster.
func ofServer(expression string) string {
	return expression + ` * on (instance) group_left (cluster) hostcheck_node_info{job="$job", cluster=~"$cluster"}`
}

// named gives the label node the value of instance where the scrape job has not set it, if the legend needs it.
func named(expression, legend string) string {
	if !strings.Contains(legend, "{{node}}") {
		return expression
	}
	both := `label_join(` + expression + `, "node", " ", "node", "instance")`
	return `label_replace(` + both + `, "node", "$1", "node", " ?([^ ]+).*")`
}

func build() (dashboard.Dashboard, error) {
	text := func(s string) dashboard.StringOrArrayOfString {
		return dashboard.StringOrArrayOfString{String: new(s)}
	}
	d := dashboard.NewDashboardBuilder("Strongroom").
		Uid("strongroom").
		Description("Vault and OpenBao nodes that run the Strongroom agent (hostcheck). For the metrics, see imagebuild help metrics.").
		Tags([]string{"strongroom", "vault", "openbao"}).
		Timezone("utc").
		Refresh("30s").
		Time("now-6h", "now").
		Tooltip(dashboard.DashboardCursorSyncCrosshair).
		WithVariable(dashboard.NewDatasourceVariableBuilder("datasource").Label("Prometheus").Type("prometheus")).
		WithVariable(dashboard.NewTextBoxVariableBuilder("job").Label("Prometheus job of the agents").
			DefaultValue(dashboard.StringOrMap{String: new("strongroom")}).
			Current(dashboard.VariableOption{Text: text("strongroom"), Value: text("strongroom")})).
		WithVariable(dashboard.NewQueryVariableBuilder("cluster").Label("Cluster").Datasource(source).
			Query(dashboard.StringOrMap{String: new(`label_values(hostcheck_node_info{job="$job"}, cluster)`)}).
			Refresh(dashboard.VariableRefreshOnDashboardLoad).Multi(true).IncludeAll(true).AllValue(".*").
			Current(dashboard.VariableOption{Text: text("All"), Value: text("$__all")}))

	d = d.WithRow(dashboard.NewRowBuilder("Service")).
		WithPanel(names("Active node", "The node that answers the clients of each cluster.", serverState(`state="active"`), good, "NONE", bad)).
		WithPanel(number("Clusters down", "Clusters that have started, and have no active node. This needs the recording rules.", `count(cluster:hostcheck_outage:info{cluster=~"$cluster"}) or vector(0)`, good, bad)).
		WithPanel(names("Sealed nodes", "They serve nobody and cast no vote until they are unsealed.", serverState(`state="sealed"`), bad, "None", good)).
		WithPanel(number("Nodes not serving", "Nodes that are sealed, down, cut off or unreachable.", `count(`+serverState(`state!~"active|standby"`)+`) or vector(0)`, good, bad)).
		WithPanel(lines("Errors", "Responses a second with a status of 4xx or 5xx, and requests that the audit devices have refused. OpenBao and older releases of Vault count only the latter.", 8, "reqps",
			query(`sum by (cluster, type) (`+ofServer(`rate(vault_core_response_status_code{type=~"4xx|5xx"}[5m])`)+`)`, "{{cluster}} {{type}}")).
			WithTarget(query(`sum by (cluster) (`+ofServer(`rate(vault_audit_log_request_failure[5m])`)+`)`, "{{cluster}} refused by audit").RefId("B"))).
		WithPanel(lines("Latency", "Mean and 99th percentile of the time that a request takes in the server, without logins.", 8, "ms",
			query(`sum by (cluster) (`+ofServer(`rate(vault_core_handle_request_sum[5m])`)+`) / sum by (cluster) (`+ofServer(`rate(vault_core_handle_request_count[5m])`)+`)`, "{{cluster}} mean")).
			WithTarget(query(`max by (cluster) (`+ofServer(`vault_core_handle_request{quantile="0.99"}`)+`)`, "{{cluster}} 99 %").RefId("B"))).
		WithPanel(lines("Requests", "Requests and logins a second.", 8, "reqps",
			query(`sum by (cluster) (`+ofServer(`rate(vault_core_handle_request_count[5m])`)+`)`, "{{cluster}} requests")).
			WithTarget(query(`sum by (cluster) (`+ofServer(`rate(vault_core_handle_login_request_count[5m])`)+`)`, "{{cluster}} logins").RefId("B")))

	d = d.WithRow(dashboard.NewRowBuilder("Verification")).
		WithPanel(number("Nodes", "Nodes whose agent exports metrics.", `count(`+here(`hostcheck_gate_open{job="$job"}`)+`)`, neutral, neutral)).
		WithPanel(number("Not passing", "Nodes whose last verification failed or was inconclusive (fail or unknown).", `count(`+here(`(hostcheck_verdict{job="$job", hostcheck_verdict="pass"} == 0)`)+`) or vector(0)`, good, bad)).
		WithPanel(number("Gates closed", "Nodes on which the gate keeps Vault or OpenBao from starting.", `count(`+here(`(hostcheck_gate_open{job="$job"} == 0)`)+`) or vector(0)`, good, bad)).
		WithPanel(number("Agents down", "Agents that Prometheus cannot scrape, in all clusters: the cluster of such a node is unknown.", `count(up{job="$job"} == 0) or vector(0)`, good, bad)).
		WithPanel(number("Mixed clusters", "Clusters whose nodes have different baselines: a rollout is in progress or has stopped.", `count(count by (cluster) (count by (cluster, digest) (hostcheck_baseline_info{job="$job"}`+info("cluster", `hostcheck_node_info`)+`)) > 1) or vector(0)`, good, doubt)).
		WithPanel(number("Drift, last 24 h", "Number of times that a control stopped passing.", `round(sum(`+here(`increase(hostcheck_drift_total{job="$job"}[1d])`)+`)) or vector(0)`, good, doubt)).
		WithPanel(stacked("Nodes by verdict", "Result of the last verification. Nodes whose agent is down are missing.", 12,
			query(`sum by (hostcheck_verdict) (`+here(`hostcheck_verdict{job="$job"}`)+`)`, "{{hostcheck_verdict}}"))).
		WithPanel(listing("Failed and unknown controls", "The reason and the fix are in the node's /report.", 12,
			`sum by (instance, node, check, hostcheck_check_status) (`+here(`(hostcheck_check_status{job="$job", hostcheck_check_status=~"fail|unknown"} == 1)`)+`)`))

	d = d.WithRow(dashboard.NewRowBuilder("Drift")).
		WithPanel(lines("Failed and unknown controls", "Number of nodes for each control.", 12, "short",
			query(`count by (check) (`+here(`(hostcheck_check_status{job="$job", hostcheck_check_status=~"fail|unknown"} == 1)`)+`)`, "{{check}}"))).
		WithPanel(lines("Drift", "Number of times that a control stopped passing, in five minutes.", 12, "short",
			query(`sum by (check) (`+here(`increase(hostcheck_drift_total{job="$job"}[5m])`)+`) > 0`, "{{check}}"))).
		WithPanel(states("Verdict of each node", "Select a single cluster if there are many nodes.", 24,
			query(here(`(hostcheck_verdict{job="$job", hostcheck_verdict="pass"})`), "{{node}}")))

	d = d.WithRow(dashboard.NewRowBuilder("Images and clusters")).
		WithPanel(lines("Nodes by image", "More than one version in a cluster: a rollout is in progress or has stopped.", 8, "short",
			query(`count by (cluster, version) (hostcheck_image_info{job="$job"}`+info("cluster", `hostcheck_node_info`)+`)`, "{{cluster}} {{version}}"))).
		WithPanel(lines("Nodes by baseline", "All nodes of a cluster should have the same baseline, except during a rollout.", 8, "short",
			query(`count by (cluster, digest) (hostcheck_baseline_info{job="$job"}`+info("cluster", `hostcheck_node_info`)+`)`, "{{cluster}} {{digest}}"))).
		WithPanel(lines("Nodes by join state", "A node that has joined its cluster is ready.", 8, "short",
			query(`sum by (hostcheck_join_state) (`+here(`hostcheck_join_state{job="$job"}`)+`) > 0`, "{{hostcheck_join_state}}"))).
		WithPanel(lines("Failure tolerance", "Number of nodes that the cluster can lose, from autopilot (the server's own metrics).", 8, "short",
			query(`max by (cluster) (`+ofServer(`vault_autopilot_failure_tolerance`)+`)`, "{{cluster}}"))).
		WithPanel(lines("Age of the newest snapshot", "For each sink, reported by the active node.", 8, "s",
			query(`time() - max by (sink) (`+here(`hostcheck_snapshot_taken_timestamp_seconds{job="$job"}`)+`)`, "{{sink}}"))).
		WithPanel(lines("Failed snapshots", "1 if the last snapshot failed for the sink.", 8, "short",
			query(`max by (sink) (`+here(`hostcheck_snapshot_failed{job="$job"}`)+`)`, "{{sink}}")))

	d = d.WithRow(dashboard.NewRowBuilder("Disks")).
		WithPanel(lines("Partitions", "Share of the file system that is used, for the ten fullest partitions.", 12, "percentunit",
			query(`topk(10, `+here(`(1 - hostcheck_filesystem_avail_bytes{job="$job"} / hostcheck_filesystem_size_bytes{job="$job"})`)+`)`, "{{node}} {{partition}}")).Max(1)).
		WithPanel(lines("Database", "Size of the server's database, top five nodes. Keep twice as much space free for a restore.", 12, "bytes",
			query(`topk(5, `+here(`hostcheck_database_size_bytes{job="$job"}`)+`)`, "{{node}}")))

	d = d.WithRow(dashboard.NewRowBuilder("Expiry")).
		WithPanel(days("Needs attention", "Time left for whatever expires soon, or is overdue for its renewal.",
			`min by (name) (`+here(`hostcheck_expiry_timestamp_seconds{job="$job", state=~"warning|critical|expired"}`)+`) - time()`, "{{name}}").
			NoValue("Nothing")).
		WithPanel(days("CAs", "Days until they expire, for the next ten.",
			`bottomk(10, min by (name) (`+here(`hostcheck_expiry_timestamp_seconds{job="$job", kind="ca", state!="unknown"}`)+`) - time())`, "{{name}}")).
		WithPanel(days("Certificates", "Days until they expire, for the next ten.",
			`bottomk(10, (`+here(`hostcheck_tls_expiry_timestamp_seconds{job="$job"}`)+`) - time())`, "{{node}} {{certificate}}")).
		WithPanel(days("Waivers", "Days until the waiver of a control expires, for the next ten.",
			`bottomk(10, min by (check) (`+here(`hostcheck_waiver_expiry_timestamp_seconds{job="$job"}`)+`) - time())`, "{{check}}"))

	d = d.WithRow(dashboard.NewRowBuilder("Agents")).
		WithPanel(lines("Duration of a verification", "99th percentile over all nodes.", 8, "s",
			query(`histogram_quantile(0.99, sum by (le) (`+here(`rate(hostcheck_run_duration_seconds_bucket{job="$job"}[5m])`)+`))`, "99 %"))).
		WithPanel(lines("Memory", "Resident memory of the agent, top five nodes.", 8, "bytes",
			query(`topk(5, `+here(`process_resident_memory_bytes{job="$job"}`)+`)`, "{{node}}"))).
		WithPanel(lines("CPU", "Share of one core that the agent uses, top five nodes.", 8, "percentunit",
			query(`topk(5, `+here(`rate(process_cpu_seconds_total{job="$job"}[5m])`)+`)`, "{{node}}")))
	built, err := d.Build()
	if err != nil {
		return built, err
	}
	number := uint32(0) // Grafana requires unique ids
	for i := range built.Panels {
		number++
		if p := built.Panels[i].Panel; p != nil {
			p.Id = new(number)
		} else {
			built.Panels[i].RowPanel.Id = number
		}
	}
	return built, nil
}

func query(expression, legend string) *prometheus.DataqueryBuilder {
	return prometheus.NewDataqueryBuilder().Datasource(source).Expr(named(expression, legend)).RefId("A").LegendFormat(legend).Range()
}

func instant(expression string) *prometheus.DataqueryBuilder {
	return prometheus.NewDataqueryBuilder().Datasource(source).Expr(expression).RefId("A").Instant()
}

// threshold sets the colour below a value, and from that value on.
func threshold(below, from string, value float64) *dashboard.ThresholdsConfigBuilder {
	return dashboard.NewThresholdsConfigBuilder().Mode(dashboard.ThresholdsModeAbsolute).
		Steps([]dashboard.Threshold{{Color: below}, {Value: new(value), Color: from}})
}

func number(title, description, expression, none, some string) *stat.PanelBuilder {
	return stat.NewPanelBuilder().Title(title).Description(description).Datasource(source).Span(4).Height(4).
		GraphMode(common.BigValueGraphModeNone).ColorMode(common.BigValueColorModeValue).
		Thresholds(threshold(none, some, 1)).WithTarget(instant(expression))
}

// names shows the nodes of a result in one colour, or a text in another if there are none.
func names(title, description, expression, color, none, noneColor string) *stat.PanelBuilder {
	const legend = "{{node}}"
	orNone := named(expression, legend) + ` or on () label_replace(vector(0), "node", "` + none + `", "", "")`
	return stat.NewPanelBuilder().Title(title).Description(description).Datasource(source).Span(8).Height(4).
		GraphMode(common.BigValueGraphModeNone).ColorMode(common.BigValueColorModeBackground).TextMode(common.BigValueTextModeName).
		Thresholds(threshold(noneColor, color, 1)).WithTarget(instant(orNone).LegendFormat(legend))
}

func lines(title, description string, width uint32, unit string, q *prometheus.DataqueryBuilder) *timeseries.PanelBuilder {
	return timeseries.NewPanelBuilder().Title(title).Description(description).Datasource(source).Span(width).Height(8).
		Unit(unit).Min(0).LineWidth(2).WithTarget(q).
		Legend(common.NewVizLegendOptionsBuilder().ShowLegend(true).DisplayMode(common.LegendDisplayModeList).Placement(common.LegendPlacementBottom)).
		Tooltip(common.NewVizTooltipOptionsBuilder().Mode(common.TooltipDisplayModeSingle).Sort(common.SortOrderNone))
}

func stacked(title, description string, width uint32, q *prometheus.DataqueryBuilder) *timeseries.PanelBuilder {
	p := lines(title, description, width, "short", q).FillOpacity(70).LineWidth(0).
		Stacking(common.NewStackingConfigBuilder().Mode(common.StackingModeNormal))
	for _, v := range []struct{ verdict, color string }{{"pass", good}, {"fail", bad}, {"unknown", doubt}} {
		p = p.OverrideByName(v.verdict, []dashboard.DynamicConfigValue{{Id: "color", Value: map[string]any{"mode": "fixed", "fixedColor": v.color}}})
	}
	return p
}

func listing(title, description string, width uint32, expression string) *table.PanelBuilder {
	return table.NewPanelBuilder().Title(title).Description(description).Datasource(source).Span(width).Height(8).
		Footer(common.NewTableFooterOptionsBuilder().Reducer([]string{})). // The library's default is null, which it refuses to read.
		WithTarget(instant(named(expression, "{{node}}")).Format(prometheus.PromQueryFormatTable)).
		WithTransformation(dashboard.DataTransformerConfig{Id: "organize", Options: map[string]any{
			"excludeByName": map[string]bool{"Time": true, "Value": true, "instance": true},
			"renameByName":  map[string]string{"node": "Node", "check": "Control", "hostcheck_check_status": "Outcome"},
		}})
}

func states(title, description string, width uint32, q *prometheus.DataqueryBuilder) *statetimeline.PanelBuilder {
	return statetimeline.NewPanelBuilder().Title(title).Description(description).Datasource(source).Span(width).Height(10).
		ShowValue(common.VisibilityModeNever).Thresholds(threshold(bad, good, 1)).
		Mappings([]dashboard.ValueMapping{{ValueMap: &dashboard.ValueMap{Type: dashboard.MappingTypeValueToText, Options: map[string]dashboard.ValueMappingResult{
			"0": {Text: new("does not pass")}, "1": {Text: new("pass")},
		}}}}).WithTarget(q)
}

func days(title, description, expression, legend string) *bargauge.PanelBuilder {
	return bargauge.NewPanelBuilder().Title(title).Description(description).Datasource(source).Span(12).Height(8).
		Unit("s").Min(0).Orientation(common.VizOrientationHorizontal).
		Thresholds(threshold(bad, good, 14*86400)).WithTarget(instant(named(expression, legend)).LegendFormat(legend))
}
