package existing

import (
	"os"
	"slices"
	"strings"
	"testing"

	"github.com/strongroom/strongroom/internal/catalogue/control"
)

func TestEachCheckIsCompleteAndHasItsOwnID(t *testing.T) {
	seen := map[string]bool{}
	for _, c := range Checks() {
		if severity := control.Severity(c.Severity); c.Title == "" || severity != control.Must && severity != control.Should {
			t.Errorf("%s has no title or no valid severity", c.ID)
		}
		if seen[c.ID] || CurrentID(c.ID) != c.ID {
			t.Errorf("%s is, or was, the id of another check", c.ID)
		}
		seen[c.ID] = true
	}
}

func TestOldIDsLeadToACheckAndAControl(t *testing.T) {
	page, err := os.ReadFile("../CONTROLS.md")
	if err != nil {
		t.Fatal(err)
	}
	for old, id := range renamed {
		isCheck := slices.ContainsFunc(Checks(), func(c Check) bool { return c.ID == id })
		isControl := strings.Contains(string(page), "### `"+id+"`")
		if !isCheck || !isControl {
			t.Errorf("%s is now %s, which is a check: %v, and a control of baked hosts: %v", old, id, isCheck, isControl)
		}
	}
}
