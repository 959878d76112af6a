package existing_test

import (
	"maps"
	"os"
	"strings"
	"testing"

	"github.com/strongroom/strongroom/hardening"
	"github.com/strongroom/strongroom/internal/catalogue/check"
	"github.com/strongroom/strongroom/internal/catalogue/control"
	"github.com/strongroom/strongroom/internal/catalogue/existing"
	"github.com/strongroom/strongroom/internal/catalogue/host/capture"
	"github.com/strongroom/strongroom/internal/catalogue/report"
)

// TestRecorded replays real machines with real servers. The tests of internal/lab/stockdebian set them up. A check that reads something new finds no answer in the
// recordings: then those tests, with -record, make them again.
func TestRecorded(t *testing.T) {
	guide, err := hardening.Guide()
	if err != nil {
		t.Fatal(err)
	}
	for name, want := range map[string]map[control.Outcome]string{
		"bookworm": {control.Fail: "B2 B3 B4 B7 B11 B13 B15 E1 E4 E8 E12", control.Pending: "B8 B10"},
		"openbao":  {control.Fail: "B2 B3 B7 B11 B15 E1 E4 E8", control.Pending: "B8 B10"},
		"hardened": {control.Fail: "B11 B13", control.Pending: "B8 B10"},
		"podman":   {control.Fail: "B2 B6 B7 B11 B13 B15 E1 E2 E8 E12", control.Pending: "B8 B10"},
	} {
		t.Run(name, func(t *testing.T) {
			recording, err := os.ReadFile("testdata/" + name + ".json")
			if err != nil {
				t.Fatal(err)
			}
			h, err := capture.ReplayBytes(recording)
			if err != nil {
				t.Fatal(err)
			}
			got := map[control.Outcome]string{}
			for _, g := range report.New(check.Run(t.Context(), existing.Baseline(guide), "", h, control.StageRun, check.Options{}), "").Guide {
				if g.Outcome != control.Pass && g.Outcome != control.NotApplicable {
					got[g.Outcome] = strings.TrimSpace(got[g.Outcome] + " " + g.Item)
				}
			}
			if !maps.Equal(got, want) {
				t.Errorf("got %v, want %v", got, want)
			}
		})
	}
}
