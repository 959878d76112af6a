package report_test

import (
	"bytes"
	"compress/gzip"
	"io"
	"slices"
	"testing"

	"github.com/strongroom/strongroom/hardening/existing"
	"github.com/strongroom/strongroom/internal/catalogue/report"
	"github.com/strongroom/strongroom/internal/conventions/surface"
	"github.com/strongroom/strongroom/internal/testkit/must"
)

func oldReportOfAnExistingHost(t *testing.T) []byte {
	compressed := surface.Data(t, "a84684a9/existing-report.json.gz")
	return must.Get(io.ReadAll(must.Get(gzip.NewReader(bytes.NewReader(compressed)))))
}

func TestOldReportOfAnExistingHostGetsTodaysIDs(t *testing.T) {
	d := must.Get(report.ReadJSON(bytes.NewReader(oldReportOfAnExistingHost(t))))
	var ids []string
	for _, c := range d.Controls {
		ids = append(ids, c.ID)
		for _, o := range c.Observations {
			if o.Resource != "effect:"+c.ID && o.Resource != "procedure:"+c.ID {
				t.Errorf("%s has an observation of %s", c.ID, o.Resource)
			}
		}
	}
	if len(ids) != 43 {
		t.Errorf("the report has %d of its 43 checks", len(ids))
	}
	for _, item := range d.Guide {
		ids = append(ids, item.Controls...)
	}
	for _, id := range ids {
		if !slices.ContainsFunc(existing.Checks(), func(c existing.Check) bool { return c.ID == id }) {
			t.Errorf("%s is not the id of a check", id)
		}
	}
}

func TestASiteControlKeepsAnOldIDInAReport(t *testing.T) {
	text := bytes.Replace(oldReportOfAnExistingHost(t), []byte(`"layout": "existing"`), []byte(`"layout": "installed"`), 1)
	d := must.Get(report.ReadJSON(bytes.NewReader(text)))
	if !slices.ContainsFunc(d.Controls, func(c report.Control) bool { return c.ID == "tls-only" }) {
		t.Error("the control of a hardened host was renamed")
	}
}
