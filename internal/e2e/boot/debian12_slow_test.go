//go:build boot && slow

package boot

import (
	"bytes"
	"fmt"
	"io"
	"maps"
	"os"
	"path/filepath"
	"testing"

	"github.com/strongroom/strongroom/internal/catalogue/control"
	"github.com/strongroom/strongroom/internal/catalogue/report"
	"github.com/strongroom/strongroom/internal/image"
	"github.com/strongroom/strongroom/internal/image/netboot"
	"github.com/strongroom/strongroom/internal/node/seed"
	nodeslot "github.com/strongroom/strongroom/internal/node/slot"
	"github.com/strongroom/strongroom/internal/platform/lab/network"
	"github.com/strongroom/strongroom/internal/platform/lab/qemu"
	"github.com/strongroom/strongroom/internal/testkit/must"
)

// TestDebian12 installs an image with two slots in two ways, and boots each installation. The boot loader of Debian 12
// measures more than that of Debian 13, and in another way with and without Secure Boot.
func TestDebian12(t *testing.T) {
	t.Parallel()
	s := newSite(t)
	r := recipe{
		name: "debian12", distribution: "debian/bookworm", slotSize: slotSize,
		// The clock is synchronised only if the time server of node.hcl replaces this one.
		parameters: map[string]string{"ntp_source": "server 203.0.113.123 iburst"},
	}
	r.addInstaller(s)
	r.netboot.InstallVLAN = trunkVLAN
	r.formats = append(r.formats, image.FormatISO)
	r.addSoftHSM(t)
	dir := baked(t, r)
	requireInspected(t, dir, slotChecks...)
	requireInspected(t, filepath.Join(dir, "disk.iso"))

	t.Run("an ISO, Secure Boot and an HSM", func(t *testing.T) { installFromISO(t, dir) })
	t.Run("a VLAN, a bond and a proxy", func(t *testing.T) { s.bootOnBond(t, dir, s.installOnVLAN(t, dir)) })
}

// installFromISO has the medium in a USB drive, for which the image has no driver.
func installFromISO(t *testing.T, dir string) {
	disk := emptyDisk(t)
	withMedium := qemu.Config{
		CD: filepath.Join(dir, "disk.iso"), Extra: []*qemu.Disk{disk}, SecureBoot: enrolled(t, dir), UUID: qemu.NewUUID(),
		SecondSerial: filepath.Join(t.TempDir(), "serial"),
	}
	installer := start(t, withMedium)
	requireReset(t, installer, "installed to /dev/vda")
	requireShownOnce(t, installer, "hostcheck: writing the image")
	forbidConsole(t, installer, "systemd-networkd.service")

	tpm := must.Get(qemu.NewTPM(t.TempDir()))
	node := start(t, qemu.Config{Disk: disk, SecureBoot: enrolled(t, dir), TPM: tpm, UUID: withMedium.UUID})
	document := verdictOf(t, node)
	requireImage(t, document, dir)
	requireOutcome(t, document, control.Pass, "slot-entries-mounted")
	requireAttested(t, node, dir)
	useSoftHSM(t, underLoad(t, node), document)
	requireStillPassing(t, node)
	powerOff(t, node)

	again := start(t, withMedium)
	awaitConsole(t, again, "/dev/vda has this image already")
	forbidConsole(t, again, "writing the image")
}

// installOnVLAN starts the installer from a medium, as a BMC would. It downloads the image in a VLAN with DHCP.
func (s site) installOnVLAN(t *testing.T, dir string) *qemu.Disk {
	program := must.Get(os.ReadFile(installerOf(t, dir)))
	medium := must.Get(netboot.Medium(bytes.NewReader(program), int64(len(program)), "", nil))
	cd := filepath.Join(t.TempDir(), "installer.iso")
	must.NoError(t, os.WriteFile(cd, must.Get(io.ReadAll(medium)), 0o600))
	serve(t, s.segment, s.authority, imageServer(dir))
	s.segment.SetTrunk(s.lease, network.Trunk{VLAN: trunkVLAN, DHCP: true})

	disk := emptyDisk(t)
	installer := s.start(t, qemu.Config{CD: cd, Extra: []*qemu.Disk{disk}, SecondSerial: filepath.Join(t.TempDir(), "serial")})
	requireReset(t, installer, "installed to /dev/vda")
	requireShownOnce(t, installer, fmt.Sprint("using DHCP in VLAN ", trunkVLAN), "verifying the installation")
	return disk
}

// bootOnBond first boots a trial whose initrd fails. The node then gets everything on a volume. It has no DHCP, has
// strict egress, and its seal is behind a proxy.
func (s site) bootOnBond(t *testing.T, dir string, disk *qemu.Disk) {
	s.segment.SetTrunk(s.lease, network.Trunk{VLAN: trunkVLAN})
	seal, credentials := s.sealBehindProxy(t)
	files := s.files(bondedNetwork(s.lease), seal)
	files[seed.Config] = withStrictEgress(files[seed.Config])
	maps.Copy(files, credentials)
	config := qemu.Config{
		Disk: withRootlessTrial(t, disk, dir), Extra: []*qemu.Disk{newDisk(t, writeSeed(t, files, nil))},
		TPM: must.Get(qemu.NewTPM(t.TempDir())), SecondPort: true,
	}
	requireReset(t, s.start(t, config), "after a failure of the initrd")

	node := s.start(t, config)
	document := verdictOf(t, node)
	requireImage(t, document, dir)
	requireOutcome(t, document, control.Pass, "network-as-described", "network-links-up", "seed-reader-confined", "outbound-resolver-running")
	requireConsole(t, node, "seed found", "cidata")
	awaitMetrics(t, node, "hostcheck_outbound_refused_packets_total")
	requireAttested(t, node, dir)
	requireFailover(t, node)
	initialise(t, node) // This works only if the server reaches its seal.
	awaitReport(t, node, "a synchronised clock", func(d *report.Document) bool {
		return controlOf(t, d, "clock-synchronised").Outcome == control.Pass
	})
	powerOff(t, node)
	requireEntries(t, raw(t, config.Disk), nodeslot.FirstEntry(manifestOf(t, dir).RootHash))
}
