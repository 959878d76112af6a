package builder

import (
	"strings"
	"testing"

	"github.com/strongroom/strongroom/internal/base/hints"
)

func TestPrepareChecksTheBlockScan(t *testing.T) {
	feeds := []string{"/nowhere/all.zip"}
	for want, block := range map[string]map[string]any{
		"scan.feeds: is required":          {"fail_on": "high"},
		`scan.fail_on: "grave" is not one`: {"feeds": feeds, "fail_on": "grave"},
		"scan.fail_on: is required":        {"feeds": feeds, "only_fixed": true},
		`scan.only_actions: "fix" is not`:  {"feeds": feeds, "fail_on": "low", "only_actions": []string{"fix"}},
		"scan.max_age: -1h0m0s":            {"feeds": feeds, "max_age": "-1h"},
	} {
		if _, err := prepare(t, with(map[string]any{"scan": block})); err == nil || !strings.Contains(hints.Render(err), want) {
			t.Errorf("got %v, want %q", err, want)
		}
	}
	b, err := prepare(t, with(map[string]any{"scan": map[string]any{"feeds": feeds}}))
	if err != nil {
		t.Fatal(err)
	}
	if _, err := b.Run(t.Context(), nil, nil); err == nil || !strings.Contains(hints.Render(err), feeds[0]) {
		t.Errorf("a missing feed does not stop the bake at its start: %v", err)
	}
	block := &ScanConfig{Feeds: []string{t.TempDir()}, Waivers: "/nowhere/waivers.yaml"}
	if err := block.findFeeds(); err == nil || !strings.Contains(hints.Render(err), block.Waivers) {
		t.Errorf("missing waivers do not stop the bake at its start: %v", err)
	}
}
