//go:build boot

package boot

import (
	"context"
	"fmt"
	"net/http"
	"strings"
	"testing"
	"time"

	"github.com/strongroom/strongroom/internal/catalogue/check"
	"github.com/strongroom/strongroom/internal/catalogue/control"
	"github.com/strongroom/strongroom/internal/catalogue/report"
	"github.com/strongroom/strongroom/internal/platform/lab/imagelab"
)

func verdictOf(t testing.TB, node *imagelab.Node) *report.Document {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), bootTimeout)
	defer cancel()
	document, _, err := node.AwaitVerdict(ctx)
	if err != nil {
		t.Fatal(err)
	}
	t.Logf("verdict %s at stage %s after %.0f s", document.Verdict, document.Stage, node.Uptime().Seconds())
	return document
}

// requirePass requires the verdict pass for a running server, and logs the controls that do not pass.
func requirePass(t *testing.T, d *report.Document) {
	t.Helper()
	if d.Verdict == check.Pass && d.Stage >= control.StageRun {
		return
	}
	for _, c := range d.Controls {
		if c.Outcome == control.Fail || c.Outcome == control.Unknown {
			t.Errorf("%s is %s: %+v", c.ID, c.Outcome, c.Observations)
		}
	}
	t.Fatalf("verdict %s at stage %s", d.Verdict, d.Stage)
}

func controlOf(t *testing.T, document *report.Document, id string) report.Control {
	t.Helper()
	for _, c := range document.Controls {
		if c.ID == id {
			return c
		}
	}
	t.Fatalf("no control %s", id)
	return report.Control{}
}

func requireOutcome(t *testing.T, d *report.Document, want control.Outcome, ids ...string) {
	t.Helper()
	for _, id := range ids {
		if c := controlOf(t, d, id); c.Outcome != want {
			t.Errorf("control %s: %s, want %s: %+v", id, c.Outcome, want, c.Observations)
		}
	}
}

// requireImage requires that the node passes, and runs the root of the image in a directory.
func requireImage(t *testing.T, d *report.Document, dir string) {
	t.Helper()
	requirePass(t, d)
	if want := manifestOf(t, dir).RootHash; d.Host.RootHash != want {
		t.Errorf("the node runs the root %q, want %s", d.Host.RootHash, want)
	}
}

// awaitReport waits for a report of the node that satisfies a condition.
func awaitReport(t *testing.T, node *imagelab.Node, what string, wanted func(*report.Document) bool) (document *report.Document) {
	t.Helper()
	await(t, node, what, bootTimeout, func(ctx context.Context) (err error) {
		time.Sleep(2 * pollInterval) // A report is much work for the node.
		document, _, err = node.Report(ctx)
		if err == nil && !wanted(document) {
			err = fmt.Errorf("the report is of stage %s: %s", document.Stage, document.Blocking())
		}
		return err
	})
	return document
}

// awaitMetrics waits until the agent's metrics contain each text.
func awaitMetrics(t *testing.T, node *imagelab.Node, texts ...string) {
	t.Helper()
	await(t, node, "the metrics", answerTimeout, func(ctx context.Context) error {
		metrics, err := node.Metrics(ctx)
		if err != nil {
			return err
		}
		for _, text := range texts {
			if !strings.Contains(string(metrics), text) {
				return fmt.Errorf("they lack %q", text)
			}
		}
		return nil
	})
}

// requireStillPassing waits for a report that the node begins after this call.
func requireStillPassing(t *testing.T, node *imagelab.Node) {
	t.Helper()
	var now time.Time
	await(t, node, "the node's time", answerTimeout, func(ctx context.Context) (err error) {
		now, err = clockOf(ctx, node)
		return err
	})
	d := awaitReport(t, node, "a new report", func(d *report.Document) bool { return d.Started.After(now) })
	if d.Verdict != check.Pass {
		t.Errorf("after the work: %v", &imagelab.VerdictError{Report: d})
	}
	for _, c := range d.Controls {
		if c.Outcome == control.Unknown {
			t.Errorf("after the work %s is unknown: %+v", c.ID, c.Observations)
		}
	}
}

// clockOf is the node's clock, by the date of an answer.
func clockOf(ctx context.Context, n *imagelab.Node) (time.Time, error) {
	request, err := http.NewRequestWithContext(ctx, http.MethodGet, "https://"+n.Address(imagelab.PortTelemetry)+"/livez", nil)
	if err != nil {
		return time.Time{}, err
	}
	client := n.Client()
	defer client.CloseIdleConnections()
	response, err := client.Do(request)
	if err != nil {
		return time.Time{}, err
	}
	response.Body.Close()
	return http.ParseTime(response.Header.Get("Date"))
}
