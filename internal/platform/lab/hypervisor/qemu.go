package hypervisor

import (
	"context"
	"errors"
	"io"
	"os"
	"os/exec"

	"github.com/google/uuid"

	"github.com/strongroom/strongroom/internal/base/atomicfile"
	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/platform/lab/qemu"
	"github.com/strongroom/strongroom/internal/platform/lab/supervisor"
)

// The files in the directory of a virtual machine.
const (
	diskFile     = "disk.qcow2"
	seedFile     = "seed.qcow2"
	firmwareFile = "firmware.fd"
	tpmDir       = "tpm"
)

// extraSpace is added to each disk. The files grow only as they are written.
const extraSpace = 8 << 30

// Parts are what a virtual machine is made from.
type Parts struct {
	Image          string // the absolute path of a raw disk
	Seed, Firmware []byte
}

// Check names the programs that this computer lacks for virtual machines.
func Check() error {
	var problems []error
	for _, needed := range [][2]string{{"qemu-system-x86_64", "qemu-system-x86"}, {"qemu-img", "qemu-utils"}, {"swtpm", "swtpm"}} {
		if _, err := exec.LookPath(needed[0]); err != nil {
			problems = append(problems, hints.With(err, hints.Install(needed[0], needed[1])))
		}
	}
	return errors.Join(problems...)
}

// Create makes a virtual machine unless it exists. The disk comes last, so an interruption leaves no half of a machine.
func (l Lab) Create(ctx context.Context, name string, p Parts) error {
	if exists, err := l.Has(name); exists || err != nil {
		return err
	}
	if err := os.MkdirAll(l.path(name, tpmDir), 0o700); err != nil {
		return err
	}
	if err := atomicfile.WriteFile(l.path(name, firmwareFile), p.Firmware, 0o600, atomicfile.Durable); err != nil {
		return err
	}
	volume := l.path(name, "seed.iso")
	if err := os.WriteFile(volume, p.Seed, 0o600); err != nil {
		return err
	}
	defer os.Remove(volume)
	if err := qemu.CopyDisk(ctx, volume, l.path(name, seedFile)); err != nil {
		return err
	}
	disk := qemu.Disk{Path: l.path(name, diskFile+".new")}
	if err := qemu.CopyDisk(ctx, p.Image, disk.Path); err != nil {
		return err
	}
	if err := disk.Enlarge(ctx, extraSpace); err != nil {
		return err
	}
	return os.Rename(disk.Path, l.path(name, diskFile))
}

func (s *server) config(name string, console io.Writer) qemu.Config {
	return qemu.Config{
		Name:       name,
		UUID:       uuid.NewSHA1(uuid.NameSpaceDNS, []byte(name)).String(),
		Network:    s.network,
		Forwards:   []int{},
		Disk:       &qemu.Disk{Path: s.lab.path(name, diskFile), Durable: true},
		Extra:      []*qemu.Disk{{Path: s.lab.path(name, seedFile)}},
		TPM:        &qemu.TPM{Dir: s.lab.path(name, tpmDir)},
		SecureBoot: &qemu.SecureBoot{}, // The keys are in the variables.
		Variables:  s.lab.path(name, firmwareFile),
		Reboot:     true,
		Watchdog:   true,
		Dir:        s.lab.path(name, "run"),
		Live:       console,
		Log:        s.log,
	}
}

// bootQEMU starts a QEMU that exits when its guest resets.
func (s *server) bootQEMU(ctx context.Context, m supervisor.Machine, console io.Writer) (*boot, error) {
	config := s.config(m.Name, console)
	config.Alone = m.Alone
	if m.WithoutSeed {
		config.Extra = nil
	}
	running, err := qemu.Start(ctx, config)
	if err != nil {
		return nil, err
	}
	return &boot{cable: running, pressButton: running.PowerButton, awaitEnd: func() (bool, error) {
		defer running.Close()
		how, err := running.Wait(ctx)
		return how.Reason == "guest-reset", err
	}}, nil
}
