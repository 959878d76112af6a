//go:build boot && slow

package life

import (
	"fmt"
	"log/slog"
	"os"
	"testing"
	"time"

	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/image"
	"github.com/strongroom/strongroom/internal/platform/lab"
	"github.com/strongroom/strongroom/internal/platform/lab/emptyrack"
	"github.com/strongroom/strongroom/internal/platform/lab/network"
	"github.com/strongroom/strongroom/internal/platform/lab/qemu"
	"github.com/strongroom/strongroom/internal/testkit/must"
	"github.com/strongroom/strongroom/internal/testkit/nstest"
	"github.com/strongroom/strongroom/internal/testkit/servertest"
	"github.com/strongroom/strongroom/internal/testkit/vmlimit"
	"github.com/strongroom/strongroom/internal/testkit/world"
)

func TestLifeOfAClusterInQEMU(t *testing.T) {
	nstest.NeedRoot(t)
	servertest.Program(t)
	packer := servertest.Binary(t, "STRONGROOM_PACKER")
	programs := world.Programs(t, "hostcheck", "imagebuild")
	if !nstest.IsInside() {
		release := must.Get(vmlimit.Acquire(t.Context(), vmlimit.Count()))
		defer release()
		nstest.Rerun(t, t.Output(), offerArchive(t))
		return
	}
	o := newOffice(t, programs, packer, time.Hour)
	o.environment = append(o.environment, "STRONGROOM_CACHE="+must.Get(image.UserCache()),
		"http_proxy="+reachArchive(t), "no_proxy=10.0.0.0/8")
	dir := o.dir + "/machines"
	must.NoError(t, os.Mkdir(dir, 0o755))
	rack, err := emptyrack.Start(t.Context(), emptyrack.Options{Machines: 6, TPM: true, DiskBytes: 20 << 30, Password: bmcPassword,
		Dir: dir, Log: slog.New(hints.NewTextHandler(o.output, &slog.HandlerOptions{Level: slog.LevelWarn}))})
	must.NoError(t, err)
	defer rack.Close()
	defer showConsoles(t, rack)
	tell(o, &emulated{spare: rack.Machines}, lifeWithTPMs)
}

func showConsoles(t *testing.T, rack *emptyrack.Rack) {
	for _, m := range rack.Machines {
		if console, err := os.ReadFile(m.ConsoleLog); err == nil && t.Failed() {
			t.Logf("%s ends with:\n%s", m.ConsoleLog, console[max(0, len(console)-8000):])
		}
	}
}

// emulated is a room of QEMU machines with TPMs. Only their installers use the addresses of DHCP.
type emulated struct{ spare []*emptyrack.Machine }

func (e *emulated) deliver() machine {
	m := e.spare[0]
	e.spare = e.spare[1:]
	return machine{m.MAC.String(), m.BMC.Address, m.BMC.Fingerprint, m.Stop}
}

func (*emulated) address(node int) string { return fmt.Sprint("10.0.2.", 101+node) }

func (*emulated) answers() string {
	return fmt.Sprintf("--gateway %[1]s --dns %[1]s --ntp %[1]s", network.Gateway)
}

// adapt allows for emulated servers, and for slow boots.
func (*emulated) adapt(p *person) {
	if !qemu.KVMUsable() {
		p.edits(inventory, `\nnode \{`, "\nnode {\n"+lab.EmulatedRaft)
		p.edits(template, `parameters = \{`, "parameters = {\n    trial_timeout = \"30m\"")
	}
}
