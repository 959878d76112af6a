package container

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"os/exec"

	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/base/userns"
)

// Check finds what this computer lacks to run containers.
func Check(ctx context.Context) error {
	var problems []error
	for _, needed := range [][2]string{{"systemd-nspawn", "systemd-container"}, {"unsquashfs", "squashfs-tools"},
		{"mcopy", "mtools"}, {"ip", "iproute2"}} {
		if _, err := exec.LookPath(needed[0]); err != nil {
			problems = append(problems, hints.With(err, hints.Install(needed[0], needed[1])))
		}
	}
	if !hasServiceManager() {
		problems = append(problems, checkGroup())
	}
	if err := errors.Join(problems...); err != nil {
		return err
	}
	if err := runWith(ctx, Start, "unshare", "--net", "ip", "tuntap", "add", "mode", "tap"); err != nil {
		return hints.With(fmt.Errorf("create the namespaces of a container: %w", err),
			"install the packages uidmap and dbus-user-session, and allow user namespaces and /dev/net/tun for this account")
	}
	return nil
}

func checkGroup() error {
	group, err := newGroup()
	if err != nil {
		return err
	}
	return errors.Join(group.Close(), removeGroup(group.Name()))
}

// Start starts a program so that it can boot containers.
func Start(cmd *exec.Cmd) error {
	if !hasServiceManager() {
		return startAsRoot(cmd)
	}
	scope := []string{"systemd-run", "--scope", "--quiet", "--collect", "--property=Delegate=yes", "--description=Strongroom lab"}
	if os.Geteuid() != 0 {
		scope = append(scope, "--user")
	}
	return userns.Start(cmd, scope...)
}

// Environment returns the only variables that [Start] and the engine need.
func Environment() []string {
	return []string{"PATH=" + os.Getenv("PATH"), "XDG_RUNTIME_DIR=" + os.Getenv("XDG_RUNTIME_DIR")}
}

// hasServiceManager reports whether a systemd manages the control groups of this account.
func hasServiceManager() bool {
	runtime := "/run"
	if os.Geteuid() != 0 {
		runtime = os.Getenv("XDG_RUNTIME_DIR")
	}
	_, err := os.Stat(runtime + "/systemd/private")
	return err == nil
}

// startAsRoot gives an ordinary user's program a user namespace, in which the node's accounts are subordinate ids.
func startAsRoot(cmd *exec.Cmd) error { return userns.Start(cmd) }

// RemoveAll is [os.RemoveAll] for a directory that may contain files of a container's accounts.
func RemoveAll(ctx context.Context, path string) error {
	err := os.RemoveAll(path)
	if errors.Is(err, fs.ErrPermission) {
		return runWith(ctx, startAsRoot, "rm", "-rf", "--", path)
	}
	return err
}

func run(ctx context.Context, argv ...string) error { return runWith(ctx, (*exec.Cmd).Start, argv...) }

func runWith(ctx context.Context, start func(*exec.Cmd) error, argv ...string) error {
	var output bytes.Buffer
	tool := exec.CommandContext(ctx, argv[0], argv[1:]...)
	tool.Env = Environment()
	tool.Stdout = &output
	tool.Stderr = &output
	err := start(tool)
	if err == nil {
		err = tool.Wait()
	}
	if err != nil && output.Len() > 0 {
		return fmt.Errorf("%s: %w: %s", argv[0], err, bytes.TrimSpace(output.Bytes()))
	}
	if err != nil {
		return fmt.Errorf("%s: %w", argv[0], err)
	}
	return nil
}
