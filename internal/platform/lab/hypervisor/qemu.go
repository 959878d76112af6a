package hypervisor

import (
	"context"
	"errors"
	"io"
	"io/fs"
	"maps"
	"os"
	"os/exec"
	"slices"

	"github.com/google/uuid"

	"github.com/strongroom/strongroom/internal/base/atomicfile"
	"github.com/strongroom/strongroom/internal/base/disk/volume"
	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/node"
	"github.com/strongroom/strongroom/internal/node/reference"
	"github.com/strongroom/strongroom/internal/node/seed"
	"github.com/strongroom/strongroom/internal/platform/lab/qemu"
)

// The files in the directory of a virtual machine.
const (
	diskFile = "disk.qcow2"
	seedFile = "seed.qcow2"
	// credentialsFile is a seed that the machine gets as systemd credentials.
	credentialsFile = "credentials.iso"
	firmwareFile    = "firmware.fd"
	tpmDir          = "tpm"
)

// extraSpace is added to each disk. The files grow only as they are written.
const extraSpace = 8 << 30

// Parts are what a virtual machine is made from.
type Parts struct {
	Image          string // the absolute path of a disk
	Seed, Firmware []byte
	// SeedAsCredentials passes the seed's files through SMBIOS, where no image requires a signature.
	SeedAsCredentials bool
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
	if err := l.writeSeed(ctx, name, p); err != nil {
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

func (l Lab) writeSeed(ctx context.Context, name string, p Parts) error {
	if p.SeedAsCredentials {
		return atomicfile.WriteFile(l.path(name, credentialsFile), p.Seed, 0o600, atomicfile.Durable)
	}
	raw := l.path(name, "seed.iso")
	if err := os.WriteFile(raw, p.Seed, 0o600); err != nil {
		return err
	}
	defer os.Remove(raw)
	return qemu.CopyDisk(ctx, raw, l.path(name, seedFile))
}

// attachSeed gives a machine its seed, in the form in which writeSeed has left it.
func (l Lab) attachSeed(config *qemu.Config) error {
	file, err := os.Open(l.path(config.Name, credentialsFile))
	if errors.Is(err, fs.ErrNotExist) {
		config.Extra = []*qemu.Disk{{Path: l.path(config.Name, seedFile)}}
		return nil
	}
	if err != nil {
		return err
	}
	defer file.Close()
	iso, err := volume.Open(file)
	if err != nil {
		return err
	}
	files, err := iso.Files()
	if err != nil {
		return err
	}
	files[node.CredentialConfig] = files[seed.Config]
	delete(files, seed.Config)
	delete(files, seed.Signature)
	for _, name := range slices.Sorted(maps.Keys(files)) {
		config.Credentials = append(config.Credentials, qemu.Credential{Name: name, Value: reference.NewSecret(files[name])})
	}
	return nil
}

func (s *server) config(name string, console io.Writer) qemu.Config {
	return qemu.Config{
		Name:       name,
		UUID:       uuid.NewSHA1(uuid.NameSpaceDNS, []byte(name)).String(),
		Network:    s.network,
		Forwards:   []int{},
		Disk:       &qemu.Disk{Path: s.lab.path(name, diskFile), Durable: true},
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
func (s *server) bootQEMU(ctx context.Context, m Machine, console io.Writer) (*boot, error) {
	config := s.config(m.Name, console)
	config.Alone = m.Alone
	config.Disk.FindBlockSize(ctx)
	if !m.WithoutSeed {
		if err := s.lab.attachSeed(&config); err != nil {
			return nil, err
		}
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
