package promtest

import (
	"encoding/json"
	"fmt"
	"net/http"
	"net/url"
	"os"
	"path/filepath"
	"slices"
	"syscall"
	"testing"
	"time"

	"github.com/prometheus/common/model"

	"github.com/strongroom/strongroom/internal/testkit/eventually"
	"github.com/strongroom/strongroom/internal/testkit/must"
)

// Watcher is a Prometheus that runs with the unchanged files of a cluster's directory, and so with the real waiting times.
type Watcher struct {
	URL     string
	process *os.Process
	since   time.Time // what Fired has not returned yet
}

// Watch starts Prometheus until the test ends. An admin's up must have written its certificate. The cluster may still be
// starting.
func Watch(t testing.TB, directory string) *Watcher {
	t.Helper()
	address, process := start(t, filepath.Join(directory, "monitoring/prometheus.yml"), t.TempDir())
	return &Watcher{URL: address, process: process, since: time.Now()}
}

// get decodes the data of an answer of the API.
func (w *Watcher) get(t testing.TB, path string, data any) {
	t.Helper()
	response, err := http.Get(w.URL + "/api/v1/" + path)
	must.NoError(t, err)
	defer response.Body.Close()
	answer := struct {
		Data  any
		Error string
	}{Data: data}
	must.NoError(t, json.NewDecoder(response.Body).Decode(&answer))
	if answer.Error != "" {
		t.Fatalf("%s: %s", path, answer.Error)
	}
}

// Reload has Prometheus read the directory's files again, as it must after the lab's state was deleted.
func (w *Watcher) Reload(t testing.TB) { must.NoError(t, w.process.Signal(syscall.SIGHUP)) }

// Query returns the present value of an expression.
func (w *Watcher) Query(t testing.TB, expression string) model.Vector {
	t.Helper()
	var data struct{ Result model.Vector }
	w.get(t, "query?query="+url.QueryEscape(expression), &data)
	return data.Result
}

// AwaitService waits until Prometheus has seen a number of nodes serve, and no longer reports an outage.
func (w *Watcher) AwaitService(t testing.TB, nodes int) {
	t.Helper()
	serves := fmt.Sprintf(`count(instance:hostcheck_serving:info) == %d unless on () ALERTS{alertname="StrongroomNoActiveNode"}`, nodes)
	seen := eventually.Every(time.Second, 3*time.Minute, func() bool { return len(w.Query(t, serves)) > 0 })
	if !seen {
		t.Fatalf("Prometheus does not see %d nodes serve:\n%s", nodes, w.Query(t, "instance:hostcheck_server_state:info"))
	}
}

// Await waits until an alert fires, and returns its summary and description.
func (w *Watcher) Await(t testing.TB, name string, limit time.Duration) (text string) {
	t.Helper()
	began := time.Now()
	fires := eventually.Every(time.Second, limit, func() bool {
		var present struct {
			Alerts []struct {
				State               string
				Labels, Annotations map[string]string
			}
		}
		w.get(t, "alerts", &present)
		for _, a := range present.Alerts {
			if a.State == "firing" && a.Labels[model.AlertNameLabel] == name {
				text += fmt.Sprintf("%s. %s\n", a.Annotations["summary"], a.Annotations["description"])
			}
		}
		return text != ""
	})
	if !fires {
		t.Fatalf("%s has not fired within %s. Prometheus has:\n%s", name, limit, w.Query(t, "ALERTS or instance:hostcheck_server_state:info"))
	}
	t.Logf("%s fires after %s: %s", name, time.Since(began).Round(time.Second), text)
	return text
}

// AwaitPending waits until the condition of an alert holds, for those that fire only after many minutes.
func (w *Watcher) AwaitPending(t testing.TB, name string, limit time.Duration) {
	t.Helper()
	holds := eventually.Every(time.Second, limit, func() bool { return len(w.Query(t, fmt.Sprintf("ALERTS{alertname=%q}", name))) > 0 })
	if !holds {
		t.Fatalf("the condition of %s does not hold within %s. Prometheus has:\n%s", name, limit, w.Query(t, "ALERTS"))
	}
}

// Fired returns the alerts that have fired since its last call, including those that had begun before. It fails the test
// if Prometheus cannot evaluate a rule.
func (w *Watcher) Fired(t testing.TB) (alerts []model.Metric) {
	t.Helper()
	w.checkRules(t)
	window := time.Since(w.since).Milliseconds() + 1
	w.since = time.Now()
	for _, sample := range w.Query(t, fmt.Sprintf(`max_over_time(ALERTS{alertstate="firing"}[%dms])`, window)) {
		alerts = append(alerts, sample.Metric)
	}
	return alerts
}

// RequireNoPage fails the test for each critical alert of [Watcher.Fired] that is not expected, and logs the others.
func (w *Watcher) RequireNoPage(t testing.TB, expected ...string) {
	t.Helper()
	for _, alert := range w.Fired(t) {
		isExpected := slices.Contains(expected, string(alert[model.AlertNameLabel]))
		if alert["severity"] == "critical" && !isExpected {
			t.Errorf("somebody was paged: %s", alert)
			continue
		}
		t.Logf("fired: %s", alert)
	}
}

func (w *Watcher) checkRules(t testing.TB) {
	t.Helper()
	var data struct {
		Groups []struct {
			Rules []struct{ Name, LastError string }
		}
	}
	w.get(t, "rules", &data)
	for _, group := range data.Groups {
		for _, rule := range group.Rules {
			if rule.LastError != "" {
				t.Errorf("%s: %s", rule.Name, rule.LastError)
			}
		}
	}
}
