package container

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"os/exec"
	"slices"

	"github.com/strongroom/strongroom/internal/base/hints"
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
	if err := run(ctx, CommandLine("unshare", "--net", "ip", "tuntap", "add", "mode", "tap")...); err != nil {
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

// CommandLine returns a command line that runs a program so that it can boot containers.
func CommandLine(argv ...string) []string {
	if !hasServiceManager() {
		return asRoot(argv...)
	}
	scope := []string{"systemd-run", "--scope", "--quiet", "--collect", "--property=Delegate=yes", "--description=Strongroom lab"}
	if os.Geteuid() != 0 {
		scope = append(scope, "--user")
	}
	return slices.Concat(scope, asRoot(argv...))
}

// Environment returns the only variables that [CommandLine] and the engine need.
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

// asRoot gives an ordinary user's program a user namespace, in which the node's accounts are subordinate ids.
func asRoot(argv ...string) []string {
	if os.Geteuid() == 0 {
		return argv
	}
	return slices.Concat([]string{"unshare", "--map-root-user", "--map-auto", "--"}, argv)
}

// RemoveAll is [os.RemoveAll] for a directory that may contain files of a container's accounts.
func RemoveAll(ctx context.Context, path string) error {
	err := os.RemoveAll(path)
	if errors.Is(err, fs.ErrPermission) {
		return run(ctx, asRoot("rm", "-rf", "--", path)...)
	}
	return err
}

func run(ctx context.Context, argv ...string) error {
	tool := exec.CommandContext(ctx, argv[0], argv[1:]...)
	tool.Env = Environment()
	output, err := tool.CombinedOutput()
	if err != nil {
		return fmt.Errorf("%s: %w: %s", argv[0], err, bytes.TrimSpace(output))
	}
	return nil
}
