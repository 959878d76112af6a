package commandline

import (
	"io"
	"strings"
	"testing"

	"github.com/spf13/cobra"
)

func TestConfirmRefusesAPlanThatChangedDuringTheQuestion(t *testing.T) {
	c := Changes(&cobra.Command{Use: "erase"}, Change{What: "a disk"})
	c.SetContext(t.Context())
	c.SetIn(strings.NewReader("yes\n"))
	c.SetErr(io.Discard)
	disk := 0
	err := Confirm(c, func() (Plan, error) {
		disk++
		plan := Plan{Recheck: true}
		plan.Step("Erase disk %d.", disk)
		return plan, nil
	})
	if err == nil || !strings.Contains(err.Error(), "no longer the one") {
		t.Errorf("got %v", err)
	}
}
