package existing_test

import (
	"os"
	"strings"
	"testing"

	"github.com/strongroom/strongroom/hardening/existing"
	"github.com/strongroom/strongroom/internal/catalogue/control"
)

func TestEachCheckIsCompleteAndHasAtMostOneCounterpart(t *testing.T) {
	page, err := os.ReadFile("../CONTROLS.md")
	if err != nil {
		t.Fatal(err)
	}
	seen := map[string]bool{}
	for _, c := range existing.Checks() {
		if severity := control.Severity(c.Severity); c.Title == "" || severity != control.Must && severity != control.Should {
			t.Errorf("%s has no title or no valid severity", c.ID)
		}
		if seen[c.ID] || seen[c.SameAs] {
			t.Errorf("%s or %s is named twice", c.ID, c.SameAs)
		}
		seen[c.ID], seen[c.SameAs], seen[""] = true, true, false
		if c.SameAs == "" {
			continue
		}
		if !strings.Contains(string(page), "### `"+c.SameAs+"`") {
			t.Errorf("%s: baked hosts have no control %s", c.ID, c.SameAs)
		}
		if existing.Counterpart(c.ID) != c.SameAs || existing.Counterpart(c.SameAs) != c.ID {
			t.Errorf("%s and %s do not lead to each other", c.ID, c.SameAs)
		}
	}
	if got := existing.Counterpart(""); got != "" {
		t.Errorf("no id has the counterpart %s", got)
	}
}
