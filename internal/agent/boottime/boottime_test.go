package boottime

import (
	"context"
	"errors"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/strongroom/strongroom/internal/base/hints"
)

const second = time.Second

func units(all map[string]Unit) func(context.Context, string) (Unit, error) {
	return func(_ context.Context, name string) (Unit, error) {
		if name == "broken.service" {
			return Unit{}, errors.New("connection reset")
		}
		return all[name], nil
	}
}

func TestMeasure(t *testing.T) {
	m := Manager{Firmware: 9 * second, Loader: 2 * second, InitRD: 3 * second, Userspace: 8 * second}
	boot, err := Measure(t.Context(), m, "vault.service", units(map[string]Unit{
		"vault.service":                {Begun: 31 * second, Done: 33 * second, After: []string{"hostcheck-gate.service", "network-online.target", "never.service"}},
		"hostcheck-gate.service":       {Begun: 30 * second, Done: 31 * second, After: []string{"network-online.target", "var.mount", "later.service"}},
		"network-online.target":        {Begun: 30 * second, Done: 30 * second, After: []string{"networkd-wait-online.service"}},
		"networkd-wait-online.service": {Begun: 12 * second, Done: 30 * second, After: []string{"var.mount"}},
		"var.mount":                    {Begun: 11 * second, Done: 12 * second, After: []string{"data.device", "-.mount"}},
		"data.device":                  {Begun: 11 * second, Done: 11 * second},
		"-.mount":                      {Begun: 5 * second, Done: 5 * second}, // of the initrd
		"later.service":                {Begun: 32 * second, Done: 40 * second},
	}))
	if err != nil {
		t.Fatal(err)
	}
	phases := []Part{{"firmware", 7 * second}, {"loader", 2 * second}, {"kernel", 3 * second}, {"initrd", 5 * second}, {"userspace", 25 * second}}
	if !slices.Equal(boot.Phases, phases) {
		t.Errorf("phases %v, want %v", boot.Phases, phases)
	}
	// A device has no duration of its own: what it added is the time until it appeared.
	waits := []Part{{"data.device", 3 * second}, {"var.mount", second}, {"networkd-wait-online.service", 18 * second}, {"hostcheck-gate.service", second}, {"vault.service", 2 * second}}
	if !slices.Equal(boot.Waits, waits) {
		t.Errorf("waits %v, want %v", boot.Waits, waits)
	}
}

// A machine that was booted by BIOS, without an initrd.
func TestMeasureWithoutEarlyPhases(t *testing.T) {
	boot, err := Measure(t.Context(), Manager{Userspace: second}, "vault.service", units(map[string]Unit{"vault.service": {Begun: 2 * second, Done: 3 * second}}))
	if want := []Part{{"kernel", second}, {"userspace", 2 * second}}; err != nil || !slices.Equal(boot.Phases, want) {
		t.Errorf("%v, %v; want %v", boot.Phases, err, want)
	}
}

func TestMeasureFails(t *testing.T) {
	for want, all := range map[string]map[string]Unit{
		"vault.service has not started": {},
		"started after the boot had":    {"vault.service": {Begun: 20 * second, Done: 21 * second}}, // again, like the agent
		"connection reset":              {"vault.service": {Begun: 2 * second, Done: 3 * second, After: []string{"broken.service"}}},
	} {
		if _, err := Measure(t.Context(), Manager{Userspace: second, Finish: 4 * second}, "vault.service", units(all)); err == nil || !strings.Contains(hints.Render(err), want) {
			t.Errorf("error %v, want %q", err, want)
		}
	}
}
