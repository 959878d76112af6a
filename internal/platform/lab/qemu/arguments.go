package qemu

import (
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strconv"
	"strings"

	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/base/text"
)

// Descriptors that QEMU inherits, in the order of exec.Cmd.ExtraFiles.
const (
	monitorDescriptor = "3"
	networkDescriptor = "4"
	tpmDescriptor     = "5"
)

// writeVariables writes the variables of new firmware.
func (c Config) writeVariables(p platform, name string) error {
	content, err := text.ReadFileUpTo(p.variables, 128<<20) // the variables for arm64 are 64 MiB
	if errors.Is(err, fs.ErrNotExist) {
		return hints.With(fmt.Errorf("no UEFI firmware at %s", p.variables), hints.Install("the firmware", p.firmware))
	}
	if err != nil {
		return fmt.Errorf("read the UEFI firmware: %w", err)
	}
	if c.SecureBoot != nil {
		if content, err = c.enrol(content); err != nil {
			return fmt.Errorf("set up the UEFI variables: %w", err)
		}
	}
	if err := os.WriteFile(name, content, 0o600); err != nil {
		return fmt.Errorf("copy the UEFI variables: %w", err)
	}
	return nil
}

// bootIndex returns the property that gives a device its place in the boot order. With any such property, the firmware
// rewrites its order.
func (c Config) bootIndex(place int) string {
	if c.Reboot {
		return ""
	}
	return fmt.Sprint(",bootindex=", place)
}

// networkFollowsCD reports whether the network is between the CD and the disks in the boot order.
func (c Config) networkFollowsCD() bool { return c.CD != "" && c.Variables != "" }

// arguments composes QEMU's command line, and writes the files that it names.
func (m *Machine) arguments(p platform) ([]string, error) {
	variables := cmp.Or(m.config.Variables, filepath.Join(m.dir, "variables.fd"))
	if !m.config.Reboot {
		if err := m.config.writeVariables(p, variables); err != nil {
			return nil, err
		}
	}
	code, machine := p.code, p.machine
	if m.config.SecureBoot != nil {
		code, machine = firmwareCodeSecure, machine+",smm=on"
	}
	arguments := []string{
		"-nodefaults", "-no-user-config", "-display", "none",
		"-machine", machine,
		"-m", strconv.Itoa(m.config.MemoryMiB),
		"-uuid", m.config.UUID,
		"-no-reboot", // a reset ends the machine, so that a kernel panic is noticed
		"-S",         // Start resumes the processors by the monitor
		"-chardev", "socket,id=monitor,fd=" + monitorDescriptor, "-mon", "chardev=monitor,mode=control",
		"-chardev", "stdio,id=console,signal=off", "-serial", "chardev:console",
		"-netdev", m.config.networkBackend(),
		"-device", m.networkCard(),
		"-device", "virtio-rng-pci",
	}
	arguments = append(arguments, m.secondPort()...)
	if m.config.SecondSerial != "" {
		arguments = append(arguments, "-chardev", "file,id=second,path="+escape(m.config.SecondSerial), "-serial", "chardev:second")
	}
	if m.config.Watchdog {
		arguments = append(arguments, "-device", "i6300esb")
	}
	if !m.config.BIOS {
		arguments = append(arguments, "-drive", "if=pflash,format=raw,unit=0,readonly=on,file="+code,
			"-drive", "if=pflash,format=raw,unit=1,file="+escape(variables))
	}
	if m.config.HTTPBoot {
		// The firmware would try PXE first, whose timeout is minutes.
		for _, setting := range []string{"IPv4PXESupport", "IPv6PXESupport"} {
			arguments = append(arguments, "-fw_cfg", "name=opt/org.tianocore/"+setting+",string=no")
		}
	}
	for i, disk := range append([]*Disk{m.config.Disk}, m.config.Extra...) {
		if disk == nil {
			continue
		}
		properties := ""
		if disk.Serial != "" {
			properties = ",serial=" + escape(disk.Serial)
		}
		if disk.Native {
			properties += ",logical_block_size=4096,physical_block_size=4096"
		}
		place := i
		if m.config.Kernel != nil || m.config.networkFollowsCD() {
			place++
		}
		model := "virtio-blk-pci"
		if disk.NVMe {
			model = "nvme"
		}
		arguments = append(arguments,
			"-drive", fmt.Sprintf("if=none,id=disk%d,format=qcow2,cache=%s,discard=unmap,file=%s", i, disk.cacheMode(), escape(disk.Path)),
			"-device", fmt.Sprintf("%s,drive=disk%d%s%s", model, i, m.config.bootIndex(place), properties))
	}
	if m.config.CD != "" {
		arguments = append(arguments, "-device", "qemu-xhci", "-device", "usb-bot,id=bmc",
			"-drive", "if=none,id=cd,format=raw,media=cdrom,readonly=on,file="+escape(m.config.CD),
			"-device", "scsi-cd,bus=bmc.0,drive=cd"+m.config.bootIndex(0))
	}
	if m.config.SeedCD != "" {
		arguments = append(arguments, "-device", "virtio-scsi-pci,id=scsi",
			"-drive", "if=none,id=seed,format=raw,media=cdrom,readonly=on,file="+escape(m.config.SeedCD),
			"-device", "scsi-cd,bus=scsi.0,drive=seed")
	}
	if k := m.config.Kernel; k != nil {
		arguments = append(arguments, "-kernel", k.Image, "-initrd", k.Initrd, "-append", k.Arguments)
	}
	if m.config.SecureBoot != nil {
		arguments = append(arguments, "-global", "driver=cfi.pflash01,property=secure,value=on") // only the firmware, in system management mode, can write its variables
	}
	if m.config.TPM != nil {
		arguments = append(arguments, tpmArguments()...)
	}
	arguments = append(arguments, m.config.ProcessorArguments()...)
	for _, oem := range m.config.OEMStrings {
		arguments = append(arguments, "-smbios", "type=11,value="+escape(oem))
	}
	arguments = append(arguments, m.config.Arguments...)
	credentials, err := smbiosArguments(m.dir, m.config.Credentials)
	return append(arguments, credentials...), err
}

// ProcessorArguments selects the accelerator, and the model and number of the processors.
func (c Config) ProcessorArguments() []string {
	c = c.withDefaults()
	qemu := platforms[c.Architecture].version()
	return processorArguments(c.Architecture, Emulated(c.Architecture), c.processorsWith(qemu), qemu)
}

func (c Config) networkBackend() string {
	if c.Tap != nil {
		return "tap,id=net,fd=" + networkDescriptor
	}
	return "stream,id=net,addr.type=fd,addr.str=" + networkDescriptor
}

// networkCard has no option ROM with UEFI, which has a virtio driver of its own.
func (m *Machine) networkCard() string {
	card := "virtio-net-pci,netdev=net,mac=" + m.lease.MAC.String()
	if m.config.SecondPort {
		card = portCard(0, m.lease.MAC)
	}
	if !m.config.BIOS {
		card += ",romfile="
	}
	switch {
	case m.config.Disk == nil && m.config.CD == "":
		card += m.config.bootIndex(0)
	case m.config.networkFollowsCD():
		card += m.config.bootIndex(1)
	}
	return card
}

// escape doubles the commas of a value in a QEMU option.
func escape(path string) string { return strings.ReplaceAll(path, ",", ",,") }
