package profile_test

import (
	"bytes"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/strongroom/strongroom/hardening"
	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/catalogue/profile"
)

// The layout may be called immutable or sealed, both in the choice and in the conditions of a site's controls. The
// baseline is the same in all four cases, and stores the released value.
func TestBothNamesOfTheImmutableLayoutGiveTheSameBaseline(t *testing.T) {
	catalogue, err := hardening.Load()
	if err != nil {
		t.Fatal(err)
	}
	const site = `family: site
controls:
  - id: site-no-games
    title: There are no games
    severity: should
    stage: image
    when: {layout: LAYOUT}
    refs: [ACME 1]
    rationale: The node is for work.
    fix: remove them
    resources:
      - when: {layout: [LAYOUT]}
        absent: {path: /usr/games/fortune}
`
	var first []byte
	for _, chosen := range []string{"sealed", "immutable"} {
		for _, condition := range []string{"sealed", "immutable"} {
			file := filepath.Join(t.TempDir(), "site.yaml")
			if err := os.WriteFile(file, []byte(strings.ReplaceAll(site, "LAYOUT", condition)), 0o600); err != nil {
				t.Fatal(err)
			}
			choice := profile.Choice{Profile: "vault/vm", Layout: chosen, Distribution: "debian/trixie", SiteControls: []string{file}}
			b, _, err := choice.Compile(catalogue)
			if err != nil {
				t.Fatalf("layout %s, condition %s: %v", chosen, condition, err)
			}
			if _, found := b.Find("site-no-games"); !found {
				t.Errorf("layout %s: the condition %s does not select the control", chosen, condition)
			}
			document, err := b.JSON()
			if err != nil {
				t.Fatal(err)
			}
			if first == nil {
				first = document
			}
			if !bytes.Equal(document, first) || !bytes.Contains(document, []byte(`"layout": "sealed"`)) {
				t.Errorf("layout %s, condition %s: the baseline differs, or stores another layout", chosen, condition)
			}
		}
	}
}

func TestMessagesCallTheLayoutImmutable(t *testing.T) {
	catalogue, err := hardening.Load()
	if err != nil {
		t.Fatal(err)
	}
	for _, c := range []struct{ layout, distribution, want string }{
		{"frozen", "debian/trixie", `layout: "frozen" is not one of immutable, installed`},
		{"sealed", "rhel/9", `layout "immutable" does not support distribution "rhel/9"`},
	} {
		_, _, err := profile.Choice{Profile: "vault/vm", Layout: c.layout, Distribution: c.distribution}.Compile(catalogue)
		if err == nil || !strings.Contains(hints.Render(err), c.want) {
			t.Errorf("got %v, want %s", err, c.want)
		}
	}
}
