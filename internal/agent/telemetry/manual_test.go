package telemetry_test

import (
	"flag"
	"maps"
	"slices"
	"strings"
	"testing"

	"go.yaml.in/yaml/v4"

	"github.com/strongroom/strongroom/internal/agent/telemetry"
	"github.com/strongroom/strongroom/internal/testkit/docstest"
	"github.com/strongroom/strongroom/internal/testkit/must"
)

var update = flag.Bool("update", false, "write the tables of docs/reference/metrics.md")

func TestManualTablesOfMetricsAndAlerts(t *testing.T) {
	regions := metricTables(t)
	for name, table := range alertTables(t) {
		regions["alerts "+name] = table
	}
	regions.Check(t, "metrics", *update)
}

func metricTables(t *testing.T) docstest.Regions {
	var metrics []docstest.Item
	for _, family := range must.Get(telemetry.Gatherer(everything()).Gather()) {
		if strings.HasPrefix(family.GetName(), "process_") {
			continue
		}
		labels := map[string]bool{}
		for _, series := range family.GetMetric() {
			for _, label := range series.GetLabel() {
				labels[label.GetName()] = true
			}
		}
		facts := []string{strings.ToLower(family.GetType().String()), docstest.Quoted(slices.Sorted(maps.Keys(labels))...)}
		metrics = append(metrics, docstest.Item{Name: family.GetName(), Facts: facts, Help: family.GetHelp()})
	}
	return docstest.Tables(t, "metrics", []string{"Metric", "Type", "Labels", "Meaning"}, metrics)
}

func alertTables(t *testing.T) docstest.Regions {
	var file struct {
		Groups []struct {
			Rules []struct {
				Alert  string
				For    string
				Labels map[string]string
			}
		}
	}
	must.NoError(t, yaml.Unmarshal([]byte(documentation(t, "monitoring/strongroom.rules.yml")), &file))
	var alerts []docstest.Item
	for _, group := range file.Groups {
		for _, rule := range group.Rules {
			if rule.Alert != "" {
				alerts = append(alerts, docstest.Item{Name: rule.Alert, Facts: []string{rule.Labels["severity"], rule.For}})
			}
		}
	}
	return docstest.Tables(t, "alerts", []string{"Alert", "Severity", "After", "Condition"}, alerts)
}
