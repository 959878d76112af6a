package unmanaged_test

import (
	"strings"
	"testing"

	"github.com/strongroom/strongroom/hardening"
	"github.com/strongroom/strongroom/internal/catalogue/check"
	"github.com/strongroom/strongroom/internal/catalogue/control"
	"github.com/strongroom/strongroom/internal/catalogue/report"
	"github.com/strongroom/strongroom/internal/catalogue/unmanaged"
)

// The first line of a report names the server, or says why there is none to name.
func TestTitle(t *testing.T) {
	guide, err := hardening.Guide()
	if err != nil {
		t.Fatal(err)
	}
	for name, c := range map[string]struct {
		change func(*machine)
		want   string
	}{
		"runs":    {func(*machine) {}, "vault.service (process 700), /etc/vault.d/vault.hcl"},
		"stopped": {stoppedServer, "vault.service (stopped), /etc/vault.d/vault.hcl: needs a running server: systemctl start vault.service"},
		"account": {withoutRoot, "hostcheck could not read which server runs here"},
		"denied":  {denied("Process"), "/proc: process 700 (vault): permission denied"},
	} {
		t.Run(name, func(t *testing.T) {
			m := hardened()
			c.change(m)
			d := report.New(check.Run(t.Context(), unmanaged.Baseline(guide), "", m.host(t), control.StageRun, check.Options{}), "")
			var out strings.Builder
			if err := report.WriteText(&out, d, report.Options{}); err != nil {
				t.Fatal(err)
			}
			if got, _, _ := strings.Cut(out.String(), "\n"); got != c.want {
				t.Errorf("got %q, want %q", got, c.want)
			}
		})
	}
}
