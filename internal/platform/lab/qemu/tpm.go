package qemu

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"syscall"
	"time"

	"github.com/strongroom/strongroom/internal/base/hints"
)

// TPM is the TPM 2.0 of one machine, emulated by swtpm. Its keys and counters persist over reboots; the PCRs are reset at each start.
type TPM struct {
	Dir string // persistent state; an empty directory becomes a new TPM
}

// NewTPM makes a new TPM, with its state in dir. It has no endorsement key certificate.
func NewTPM(dir string) (*TPM, error) {
	state, err := os.MkdirTemp(dir, "tpm-")
	if err != nil {
		return nil, fmt.Errorf("create a TPM: %w", err)
	}
	t := &TPM{Dir: state}
	if err := t.keepOneBank(context.Background()); err != nil {
		return nil, fmt.Errorf("create a TPM: %w", err)
	}
	return t, nil
}

// stateFile is the file in which swtpm keeps a TPM 2.0.
const stateFile = "tpm2-00.permall"

// keepOneBank leaves a TPM that has never run only its SHA-256 bank. swtpm has four, and the firmware hashes all that it
// starts for each.
func (t *TPM) keepOneBank(ctx context.Context) error {
	state := filepath.Join(t.Dir, stateFile)
	if _, err := os.Stat(state); !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	draft, err := os.MkdirTemp(t.Dir, "setup-") // An interruption must not leave half of a state.
	if err != nil {
		return err
	}
	defer os.RemoveAll(draft)
	ctx, cancel := context.WithTimeout(ctx, time.Minute)
	defer cancel()
	setup := exec.CommandContext(ctx, "swtpm_setup", "--tpm2", "--tpmstate", ".", "--pcr-banks", "sha256", "--config", os.DevNull)
	setup.Dir = draft
	if setup.Run() != nil {
		return nil // The program is optional, because it only saves time. swtpm then makes its own state.
	}
	return os.Rename(filepath.Join(draft, stateFile), state)
}

// start runs swtpm and returns QEMU's end of its control channel, a socket pair. swtpm exits with the QEMU that has used it, with this
// process, or by stop.
func (t *TPM) start(ctx context.Context) (end *os.File, stop func(), err error) {
	if err := t.keepOneBank(ctx); err != nil {
		return nil, nil, fmt.Errorf("prepare the TPM: %w", err)
	}
	ours, theirs, err := socketPairFiles()
	if err != nil {
		return nil, nil, err
	}
	defer theirs.Close()
	ctx, terminate := context.WithCancel(ctx)
	cmd := exec.CommandContext(ctx, "swtpm", "socket", "--tpm2", "--terminate",
		"--tpmstate", "dir=.,mode=0600", "--ctrl", "type=unixio,clientfd=3")
	cmd.Args = append(cmd.Args, withoutAutoShutdown(ctx)...)
	cmd.Dir = t.Dir // as an option, its name could hold no commas
	cmd.ExtraFiles = []*os.File{theirs}
	cmd.Cancel = func() error { return cmd.Process.Signal(syscall.SIGTERM) } // lets it finish writing its state
	cmd.WaitDelay = 5 * time.Second
	ended := make(chan struct{})
	if err := StartChild(cmd, func(error) { close(ended) }); err != nil {
		terminate()
		ours.Close()
		if errors.Is(err, exec.ErrNotFound) {
			return nil, nil, hints.With(err, hints.Install("swtpm", "swtpm"))
		}
		return nil, nil, fmt.Errorf("start swtpm: %w", err)
	}
	return ours, func() { terminate(); <-ended }, nil
}

// withoutAutoShutdown returns the options with which only the guest shuts the TPM down, so that killing a machine is a
// power cut for its TPM too. swtpm 0.7 neither has nor needs them.
func withoutAutoShutdown(ctx context.Context) []string {
	capabilities, err := exec.CommandContext(ctx, "swtpm", "socket", "--print-capabilities").Output()
	if err != nil || !bytes.Contains(capabilities, []byte(`"flags-opt-disable-auto-shutdown"`)) {
		return nil
	}
	return []string{"--flags", "disable-auto-shutdown"}
}

// socketPairFiles makes a socket pair for two child processes.
func socketPairFiles() (a, b *os.File, err error) {
	ends, err := syscall.Socketpair(syscall.AF_UNIX, syscall.SOCK_STREAM|syscall.SOCK_CLOEXEC, 0)
	if err != nil {
		return nil, nil, fmt.Errorf("create a socket pair: %w", err)
	}
	return os.NewFile(uintptr(ends[0]), "socket pair"), os.NewFile(uintptr(ends[1]), "socket pair"), nil
}

// socketPair makes a socket pair for this process and a child.
func socketPair() (net.Conn, *os.File, error) {
	ours, theirs, err := socketPairFiles()
	if err != nil {
		return nil, nil, err
	}
	defer ours.Close() // FileConn duplicates the descriptor
	conn, err := net.FileConn(ours)
	if err != nil {
		theirs.Close()
		return nil, nil, fmt.Errorf("use a socket pair: %w", err)
	}
	return conn, theirs, nil
}

// tpmArguments attach the TPM at tpmDescriptor by the command response buffer interface (CRB), whose driver is in the initrd.
func tpmArguments() []string {
	return []string{
		"-chardev", "socket,id=tpm,fd=" + tpmDescriptor,
		"-tpmdev", "emulator,id=tpm0,chardev=tpm",
		"-device", "tpm-crb,tpmdev=tpm0",
	}
}
