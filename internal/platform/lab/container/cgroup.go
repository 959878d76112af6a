package container

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"

	"golang.org/x/sys/unix"

	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/base/text"
)

// newGroup makes a control group for a container's systemd, below the group of this process.
func newGroup() (*os.File, error) {
	parent, err := ownGroup()
	if err != nil {
		return nil, err
	}
	group, err := os.MkdirTemp(parent, "strongroom-")
	if err != nil {
		return nil, hints.With(fmt.Errorf("create a control group for a container: %w", err),
			"log in so that systemctl --user works, which su and sudo do not arrange")
	}
	if err := os.Chmod(group, 0o755); err != nil { // The services of other accounts read it.
		return nil, err
	}
	return os.Open(group)
}

func ownGroup() (string, error) {
	groups, err := text.ReadFile("/proc/self/cgroup")
	if err != nil {
		return "", err
	}
	_, own, _ := strings.Cut("\n"+string(groups), "\n0::")
	for _, hierarchy := range []string{"/sys/fs/cgroup", "/sys/fs/cgroup/unified"} {
		var mounted unix.Statfs_t
		if unix.Statfs(hierarchy, &mounted) == nil && mounted.Type == unix.CGROUP2_SUPER_MAGIC {
			return filepath.Join(hierarchy, strings.TrimSpace(own)), nil
		}
	}
	return "", hints.With(errors.New("containers need control groups of version 2, which are not mounted"),
		"boot this computer without systemd.unified_cgroup_hierarchy=0")
}

// removeGroup removes a group without processes, and the groups below it.
func removeGroup(group string) error {
	entries, err := os.ReadDir(group)
	errs := []error{err}
	for _, e := range entries {
		if e.IsDir() {
			errs = append(errs, removeGroup(filepath.Join(group, e.Name())))
		}
	}
	return errors.Join(append(errs, os.Remove(group))...)
}
