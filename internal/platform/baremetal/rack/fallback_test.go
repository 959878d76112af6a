package rack

import (
	"context"
	"os"
	"path/filepath"
	"slices"
	"testing"
	"time"

	"github.com/strongroom/strongroom/internal/clusterdir/inventory"
	"github.com/strongroom/strongroom/internal/operate/redfish"
	"github.com/strongroom/strongroom/internal/platform/lab/bmc"
	"github.com/strongroom/strongroom/internal/platform/lab/bmc/bmctest"
	"github.com/strongroom/strongroom/internal/testkit/certtest"
	"github.com/strongroom/strongroom/internal/testkit/must"
)

// deafSite has machines whose BMC accepts HTTP boot, and whose firmware then boots the disk.
func deafSite(t *testing.T, machines int) *site {
	p, err := bmc.PersonalityOf("ami")
	must.NoError(t, err)
	s := newSite(t, machines, slices.Repeat([]bmctest.Options{{Personality: p}}, machines)...)
	s.patience = impatientWithHTTPBoot
	return s
}

func TestAnUnidentifiedMachineKeepsItsPowerAndGetsTheNextMethodNextTime(t *testing.T) {
	t.Parallel()
	s := deafSite(t, 1)
	b := s.machines[0]
	s.Inventory.Machines[0].MAC = "52:54:00:00:09:09" // an add-in card
	put(t, filepath.Join(b.root, "sys/class/net/eth1/address"), []byte("52:54:00:00:09:09"))
	s.Limits.Wait = 10 * time.Millisecond
	wantError(t, s.up(), "has not called", "may belong to another machine", "the next run begins with another")
	if !b.Machine.On() {
		t.Error("its power was cut")
	}
	b.Machine.Stop()
	s.Limits.Wait = time.Minute
	must.NoError(t, s.up())
	b.wantBoots(bmc.Disk, bmc.CD)
}

// occupied is a BMC that sees an operating system whenever the machine is on.
type occupied struct{ controller }

func (o occupied) Describe(ctx context.Context) (redfish.Description, error) {
	d, err := o.controller.Describe(ctx)
	d.RunsSystem = d.Power == redfish.On
	return d, err
}

func TestARunningSystemKeepsItsPower(t *testing.T) {
	t.Parallel()
	s := deafSite(t, 1)
	s.connect = func(ctx context.Context, m *inventory.Machine) (controller, error) {
		c, err := connectRedfish(ctx, m)
		return occupied{c}, err
	}
	s.Limits.Wait = 10 * time.Millisecond
	wantError(t, s.up(), "running operating system")
	s.machines[0].wantBoots(bmc.Disk)
}

func TestReplaceStopsAMemberAgainThatHasStartedInsteadOfTheInstaller(t *testing.T) {
	t.Parallel()
	s := deafSite(t, 3)
	must.NoError(t, s.up())
	s.formCluster()
	must.NoError(t, os.RemoveAll(filepath.Join(s.dir, "rack.state", "boot")))
	s.patience = nil
	must.NoError(t, s.Erase(t.Context(), Erasure{Name: "m2", Replace: true, Confirm: yes}))
	s.machines[1].wantBoots(bmc.Disk, bmc.CD, bmc.Disk, bmc.CD)
}

func TestNoPowerIsCutIfTheBMCRefusesEveryMethod(t *testing.T) {
	t.Parallel()
	s := newSite(t, 1, bmctest.Options{Without: []bmc.Feature{bmc.HTTPBoot}, Unlicensed: true})
	b := s.machines[0]
	must.NoError(t, b.Machine.Start(bmc.Start{Target: bmc.Disk}))
	wantError(t, s.Up(t.Context(), Selection{Restart: true}), "licence", "to boot by PXE")
	wantError(t, s.Erase(t.Context(), Erasure{Name: "m1", Abandon: true, Confirm: yes}), "licence")
	b.wantBoots(bmc.Disk)
	if !b.Machine.On() {
		t.Error("its power was cut")
	}
}

func TestTheNodesNetworkAllowsOnlyAMedium(t *testing.T) {
	m := &machine{Machine: &inventory.Machine{InstallNetwork: "node", BMC: &inventory.BMC{}}}
	m.hardware.Methods = []redfish.Method{redfish.HTTP, redfish.PXE}
	_, err := m.offeredMethods()
	wantError(t, err, "does not offer a virtual medium", "install_network")
	m.hardware.Methods = append(m.hardware.Methods, redfish.Medium)
	if methods, err := m.offeredMethods(); len(methods) != 2 || methods[0].id != "medium" || methods[1].id != "medium-https" {
		t.Error(methods, err)
	}
}

func TestACertificateForMediaMustHaveItsKeyAndTheHost(t *testing.T) {
	certificate, key := certtest.NewCA(t, certtest.Today()).Issue(certtest.Today(), "admin.test")
	path := filepath.Join(t.TempDir(), "media.pem")
	put(t, path, certificate)
	_, err := mediaTLS(path, "admin.test")
	wantError(t, err, "its private key")
	put(t, path, append(certificate, key...))
	_, err = mediaTLS(path, "other.test")
	wantError(t, err, "media_host")
	_, err = mediaTLS(path, "admin.test")
	must.NoError(t, err)
}
