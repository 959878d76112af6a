package report_test

import (
	"strings"
	"testing"

	"github.com/strongroom/strongroom/internal/catalogue/control"
	"github.com/strongroom/strongroom/internal/catalogue/report"
)

func TestAnAlertForEitherIDSeesTheControl(t *testing.T) {
	for id, other := range map[string]string{"memory-swap-off": "memory-not-swapped", "remote-login-absent": "ssh-absent"} {
		var out strings.Builder
		d := &report.Document{Controls: []report.Control{{ID: id, Severity: control.Must, Outcome: control.Fail}}}
		if err := report.WritePrometheus(&out, d); err != nil {
			t.Fatal(err)
		}
		for _, series := range []string{
			`hostcheck_check_status{check="` + id + `",hostcheck_check_status="fail"} 1`,
			`hostcheck_check_status{alias_of="` + id + `",check="` + other + `",hostcheck_check_status="fail"} 1`,
			`hostcheck_checks{severity="must",status="fail"} 1`,
		} {
			if !strings.Contains(out.String(), series+"\n") {
				t.Errorf("no series %s in:\n%s", series, out.String())
			}
		}
	}
}
