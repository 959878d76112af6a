package emptyrack

import (
	"net"
	"strings"
	"testing"

	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/operate/redfish"
	"github.com/strongroom/strongroom/internal/testkit/must"
	"github.com/strongroom/strongroom/internal/testkit/nstest"
)

func start(t *testing.T, machines int) *Rack {
	t.Helper()
	r, err := Start(t.Context(), Options{Machines: machines, Dir: t.TempDir(), MemoryMiB: 512})
	must.NoError(t, err)
	t.Cleanup(func() { r.Close() })
	return r
}

func connect(t *testing.T, m *Machine) *redfish.Machine {
	t.Helper()
	client, err := redfish.Connect(t.Context(), m.BMC)
	must.NoError(t, err)
	t.Cleanup(func() { client.Close() })
	return client
}

func TestThisHostReachesTheBMCsOfMachinesThatAreOff(t *testing.T) {
	if !nstest.Inside(t) {
		return
	}
	r := start(t, 2)
	for _, m := range r.Machines {
		d, err := connect(t, m).Describe(t.Context())
		if err != nil || d.Power != redfish.Off || d.Serial != m.Name || d.MACs[0].String() != m.MAC.String() {
			t.Errorf("%s: %+v, %v", m.Name, d, err)
		}
	}
	nobody := "http://" + net.JoinHostPort(r.Address.String(), "8080") + "/image.iso"
	err := connect(t, r.Machines[0]).BootOnce(t.Context(), redfish.Medium, nobody)
	if err == nil || !strings.Contains(hints.Render(err), "BMC itself can reach") {
		t.Errorf("inserting a medium that nobody serves: %v", err)
	}
	// The namespace is now connected, as a real host's is.
	_, err = Start(t.Context(), Options{Machines: 1, Dir: t.TempDir()})
	if err == nil || !strings.Contains(hints.Render(err), "namespace of its own") {
		t.Errorf("starting in a connected namespace: %v", err)
	}
}
