package baremetal

import (
	"os"
	"slices"
	"testing"

	"github.com/strongroom/strongroom/internal/clusterdir"
	"github.com/strongroom/strongroom/internal/platform"
	"github.com/strongroom/strongroom/internal/platform/baremetal/rack"
	"github.com/strongroom/strongroom/internal/testkit/must"
)

func TestTeardownSkipsOnlyMachinesThatAreKnownToBeErased(t *testing.T) {
	r, _ := installedRack(t)
	for _, name := range []string{"prod-1", "prod-2"} {
		must.NoError(t, os.Remove(r.Dir.Path("rack.state/"+name+".json")))
	}
	write(t, r.Dir, "rack.state/erasures/prod-1_20260101T120000.000Z.json", nil)
	write(t, r.Dir, "rack.state/erasures/prod-2_unfinished.json", nil)
	write(t, r.Dir, "rack.state/erasures/prod-3_20250101T120000.000Z.json", nil) // It was installed again.
	teardown := must.Get(open(r.Dir).PlanTeardown(t.Context(), r, clusterdir.View{}))
	if got := platform.Names(teardown.Machines); !slices.Equal(got, []string{"prod-2", "prod-3"}) || len(teardown.Destroy) != 2 {
		t.Errorf("the teardown erases %q in %d steps", got, len(teardown.Destroy))
	}
}

func TestTeardownDoesNotCutThePowerOfAMachineThatMayNeverHaveBeenANode(t *testing.T) {
	for _, c := range []struct {
		status    rack.Status
		isRefused bool
	}{
		{rack.Status{Power: "on"}, true},
		{rack.Status{Power: "off"}, false},
		{rack.Status{Power: "on", Server: "standby"}, false},
	} {
		if err := checkUnused(c.status); (err != nil) != c.isRefused {
			t.Errorf("%+v: %v", c.status, err)
		}
	}
}
