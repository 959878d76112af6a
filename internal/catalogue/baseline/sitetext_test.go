package baseline_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/catalogue/baseline"
	"github.com/strongroom/strongroom/internal/catalogue/check/checktest"
	"github.com/strongroom/strongroom/internal/catalogue/host"
	"github.com/strongroom/strongroom/internal/testkit/must"
)

func compileSite(t *testing.T, texts ...string) *baseline.Baseline {
	t.Helper()
	var files []baseline.File
	for i, text := range texts {
		files = append(files, baseline.File{Name: fmt.Sprintf("site%d.yaml", i), Content: []byte(text)})
	}
	c, err := site(t, files...)
	must.NoError(t, err)
	b, err := c.Compile(checktest.Profile())
	must.NoError(t, err)
	return b
}

func TestTitlesAndReferencesAreOneLine(t *testing.T) {
	for written, want := range map[string]string{
		">\n      Swap is\n      avoided":      "Swap is avoided",
		"|\n      Swap is\n        avoided":    "Swap is avoided",
		">+\n      Swap is\n\n      avoided\n": "Swap is avoided",
		`"Swap  is avoided"`:                   "Swap  is avoided",
	} {
		text := strings.NewReplacer("The kernel does not like to swap", written, "guide: [B4]", "refs:\n    - "+written).Replace(goodSite)
		c, _ := compileSite(t, text).Find("acme-swap-quiet")
		if c.Title != want || c.Refs[0] != want {
			t.Errorf("%q gives the title %q and the references %q, want %q", written, c.Title, c.Refs, want)
		}
	}
}

func TestAnOverlayHoldsNoBaselineThatANodeCannotRead(t *testing.T) {
	list := func(name string, size int) string {
		return fmt.Sprintf("family: %s\ncontrols:\n  - {id: %[1]s-list, title: A list, severity: should, stage: boot, refs: [ACME], rationale: Because., "+
			"resources: [{file: {path: /etc/%[1]s, mode: '0644', uid: 0, gid: 0, content: %s}}]}\n", name, strings.Repeat("x", size))
	}
	with := func(size int) *baseline.Baseline {
		return compileSite(t, list("blocked", 1_600_000), list("allowed", 1_500_000), list("rest", size))
	}
	j, err := with(1).JSON()
	must.NoError(t, err)
	fits := 1 + host.MaxFile - len(j)
	if _, err := with(fits).Overlay(); err != nil {
		t.Errorf("the largest baseline that a node reads: %v", err)
	}
	if _, err := with(fits + 1).Overlay(); err == nil || !strings.Contains(hints.Render(err), "4 MiB") || !strings.Contains(hints.Render(err), "blocked-list") {
		t.Errorf("got %v, want the limit and the largest control", err)
	}
}
