package container

import (
	"context"
	_ "embed"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"syscall"

	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/base/text"
	"github.com/strongroom/strongroom/internal/catalogue/baseline"
	"github.com/strongroom/strongroom/internal/catalogue/control"
)

var (
	//go:embed engine.sh
	engineScript string
	//go:embed initrd.sh
	initrdScript string
)

// exitReboot is the exit status of systemd-nspawn when its container wants to restart.
const exitReboot = 133

// Options are the surroundings of one boot.
type Options struct {
	Network *os.File // a network namespace with the port eth0
	Console io.Writer
	// Hardware may name a directory of the machine, for devices that a lab does not have. The container sees it as
	// /run/hardware, and runs its attach.sh before systemd.
	Hardware string
	// WithoutSeed leaves the drive of the seed out.
	WithoutSeed bool
	// PowerButton is closed to have the container shut down. It may be nil.
	PowerButton <-chan struct{}
}

// Root is the root file system of one boot.
type Root struct{ Directory, Hash string }

// Run boots the machine once from its disk. It returns when all its processes have ended, and reports whether it wants
// to boot again. The machine loses its power when the context or this process ends.
func (m Machine) Run(ctx context.Context, roots *Roots, o Options) (restarts bool, err error) {
	defer func() {
		if err != nil && ctx.Err() == nil {
			fmt.Fprintln(o.Console, "The container has stopped:", hints.Render(err))
		}
	}()
	kernel, err := m.chooseKernel()
	if err != nil {
		return false, err
	}
	rootHash, err := rootHashOf(kernel)
	if err != nil {
		return false, err
	}
	directory, err := roots.acquire(ctx, m, rootHash)
	if err != nil {
		return false, err
	}
	defer roots.release(rootHash)
	return m.RunRoot(ctx, Root{directory, rootHash}, o)
}

// RunRoot is [Machine.Run] for a root that the caller has chosen and trusts.
func (m Machine) RunRoot(ctx context.Context, root Root, o Options) (restarts bool, err error) {
	if err := checkPlatform(root.Directory); err != nil {
		return false, err
	}
	err = m.runEngine(ctx, root, o)
	if exit, ok := errors.AsType[*exec.ExitError](err); ok && exit.ExitCode() == exitReboot {
		return true, nil
	}
	return false, err
}

// checkPlatform refuses a machine's image. Its gate would stay closed, and its units would try to lock the host's kernel.
func checkPlatform(root string) error {
	content, err := text.ReadFile(filepath.Join(root, baseline.Path))
	if err != nil {
		return err
	}
	var baked struct{ Profile control.Profile }
	if err := json.Unmarshal(content, &baked); err != nil {
		return fmt.Errorf("%s: %w", baseline.Path, err)
	}
	if baked.Profile.Platform != control.Container {
		return fmt.Errorf("the image is for the platform %s, and does not run in a container", baked.Profile.Platform)
	}
	return nil
}

func (m Machine) runEngine(ctx context.Context, root Root, o Options) error {
	group, err := newGroup()
	if err != nil {
		return err
	}
	defer group.Close()
	seed := seedFile
	if o.WithoutSeed {
		seed = ""
	}
	engine := exec.CommandContext(ctx, "unshare", "--cgroup", "--mount", "--mount-proc",
		"sh", "-c", engineScript, "engine.sh", filepath.Base(string(m)), root.Directory, root.Hash, initrdScript, o.Hardware, seed)
	engine.Dir = string(m)
	engine.Env = Environment()
	engine.Stdout = o.Console
	engine.Stderr = o.Console
	engine.ExtraFiles = []*os.File{o.Network}
	// The engine is the first process of a PID namespace, so the kernel kills the whole container with it.
	engine.SysProcAttr = &syscall.SysProcAttr{
		Cloneflags: syscall.CLONE_NEWPID, Pdeathsig: syscall.SIGKILL, Setsid: true, UseCgroupFD: true, CgroupFD: int(group.Fd()),
	}
	runtime.LockOSThread() // Pdeathsig is sent when the starting thread ends.
	defer runtime.UnlockOSThread()
	err = runWithButton(engine, o.PowerButton)
	return errors.Join(err, removeGroup(group.Name()))
}

// runWithButton turns the power button into SIGTERM, on which the engine asks the container's systemd to power off.
func runWithButton(engine *exec.Cmd, button <-chan struct{}) error {
	if err := engine.Start(); err != nil {
		return err
	}
	ended := make(chan struct{})
	defer close(ended)
	go func() {
		select {
		case <-button:
			_ = engine.Process.Signal(syscall.SIGTERM) // It fails only if the engine has ended.
		case <-ended:
		}
	}()
	return engine.Wait()
}
