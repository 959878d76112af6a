package report_test

import (
	"bytes"
	"testing"

	"github.com/strongroom/strongroom/hardening/existing"
	"github.com/strongroom/strongroom/internal/catalogue/report"
	"github.com/strongroom/strongroom/internal/testkit/must"
)

func TestOldIDsInReportsOfExistingHostsAreTranslated(t *testing.T) {
	const old = "memory-not-swapped"
	for layout, want := range map[string]string{existing.Layout: "memory-swap-off", "installed": old} {
		d := report.New(result(), "0.5.0")
		d.Profile.Layout = layout
		d.Controls[0].ID = old
		d.Controls[0].Observations[0].Resource = "effect:" + old
		d.Guide[0].Controls = []string{old}
		read := must.Get(report.ReadJSON(bytes.NewReader(write(t, d, report.JSON, report.Options{}))))
		c := read.Controls[0]
		if c.ID != want || c.Observations[0].Resource != "effect:"+want || read.Guide[0].Controls[0] != want {
			t.Errorf("%s: want %s, got %+v in the item %+v", layout, want, c, read.Guide[0])
		}
	}
}
