//go:build boot && slow

package boot

import (
	"strconv"
	"strings"
	"testing"

	"github.com/strongroom/strongroom/internal/image/imagetest"
)

// bars are the limits for the exposure level of `systemd-analyze security`; systemd/README.md has the reason for each remaining point.
var bars = map[string]float64{
	"vault.service": 1.5, "hostcheck.service": 2.8, "hostcheck-gate.service": 2.8, "hostcheck-configure.service": 2.8,
}

// TestSandboxOfTheImage runs the systemd-analyze of each image, whose version is not that of the host.
func TestSandboxOfTheImage(t *testing.T) {
	t.Parallel()
	for _, distribution := range imagetest.Distributions() {
		for _, lock := range []string{"off", "on"} {
			t.Run(distribution+" memory_lock="+lock, func(t *testing.T) {
				baking.Lock()
				defer baking.Unlock()
				a := assemble(t, recipe{name: "sandbox", distribution: distribution, parameters: map[string]string{"memory_lock": lock}})
				defer a.Close()
				if err := a.BaseTree(t.Context()); err != nil {
					t.Fatal(err)
				}
				if err := a.ApplyOverlay(t.Context()); err != nil {
					t.Fatal(err)
				}
				for unit, bar := range bars {
					out, err := a.Command(t.Context(), "systemd-analyze", "security", "--offline=true", "--no-pager", unit).CombinedOutput()
					_, level, found := strings.Cut(string(out), "Overall exposure level for "+unit+": ")
					if err != nil || !found {
						t.Fatalf("%s: %v: %s", unit, err, out)
					}
					exposure, err := strconv.ParseFloat(strings.Fields(level)[0], 64)
					if err != nil {
						t.Fatal(err)
					}
					if exposure > bar {
						t.Errorf("%s: exposure %.1f, want at most %.1f\n%s", unit, exposure, bar, out)
					}
					t.Logf("%s: %.1f", unit, exposure)
				}
			})
		}
	}
}
