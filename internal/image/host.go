package image

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"log/slog"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"slices"
	"strconv"
	"strings"

	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/base/text"
	"github.com/strongroom/strongroom/internal/base/userns"
)

// hostTools are the programs that a bake needs on the host, with their Debian packages.
var hostTools = []struct{ tool, pkg string }{
	{"hostname", "hostname"},
	{"mcopy", "mtools"},
	{"mkfs.vfat", "dosfstools"},
	{"mksquashfs", "squashfs-tools"},
	{"mmdebstrap", "mmdebstrap"},
	{"nsenter", "util-linux"},
	{"objcopy", "binutils"},
	{"sfdisk", "fdisk"},
	{"tar", "tar"},
	{"unshare", "util-linux"},
	{"veritysetup", "cryptsetup-bin"},
}

// requireTools reports all missing host tools, with the command that installs them.
func requireTools(s Spec) error {
	want := slices.Clone(hostTools)
	if s.Architecture != runtime.GOARCH {
		want = append(want, struct{ tool, pkg string }{objcopy(s.Architecture), "binutils-" + strings.ReplaceAll(architectures[s.Architecture].triplet, "_", "-")})
	}
	if slices.ContainsFunc(s.Formats, func(f string) bool { return f == FormatOVA || f != FormatRaw && QEMUDriver(f) != "" }) {
		want = append(want, struct{ tool, pkg string }{"qemu-img", "qemu-utils"})
	}
	if slices.Contains(s.Formats, FormatISO) {
		want = append(want, struct{ tool, pkg string }{"xorriso", "xorriso"})
	}
	if os.Geteuid() != 0 {
		want = append(want, struct{ tool, pkg string }{"newuidmap", "uidmap"})
	}
	var tools, pkgs []string
	for _, w := range want {
		if !inToolPath(w.tool) {
			tools = append(tools, w.tool)
			if !slices.Contains(pkgs, w.pkg) {
				pkgs = append(pkgs, w.pkg)
			}
		}
	}
	if len(tools) == 0 {
		return nil
	}
	return hints.With(fmt.Errorf("cannot bake: tools not found on this host: %s", strings.Join(tools, ", ")),
		"sudo apt-get install --yes "+strings.Join(pkgs, " "))
}

// CheckHost reports everything that this host lacks for a bake: tools, namespaces, and space for the output and the cache.
func CheckHost(ctx context.Context, s Spec) error {
	if runtime.GOOS != "linux" {
		return hints.NeedsLinux("a bake")
	}
	return errors.Join(requireTools(s), requireSandbox(ctx, s),
		requireSpace(s.OutputDir, artifactRoom(s)), requireSpace(s.CacheDir, cacheRoom))
}

func requireSandbox(ctx context.Context, s Spec) error {
	if os.Geteuid() != 0 && !inToolPath("newuidmap") {
		return requireSubordinateIDs() // requireTools reports the program.
	}
	if err := os.MkdirAll(s.CacheDir, 0o755); err != nil {
		return fmt.Errorf("cannot create the cache directory: %w", err)
	}
	box, err := openSandbox(s.CacheDir, resolveRoom, slog.New(slog.DiscardHandler))
	if err != nil {
		return err
	}
	a := &Assembly{spec: s, box: box, log: box.log}
	return errors.Join(a.requireEmulation(ctx), box.close())
}

// requireSpace checks the file system on which a directory is, or will be.
func requireSpace(dir string, need int64) error {
	free, err := freeSpace(dir)
	if parent := filepath.Dir(dir); errors.Is(err, fs.ErrNotExist) && parent != dir {
		return requireSpace(parent, need)
	}
	if err != nil {
		return fmt.Errorf("cannot determine the free space in %s: %w", dir, err)
	}
	if free < need {
		return hints.With(fmt.Errorf("cannot bake: %s has %d MiB free", dir, free>>20),
			fmt.Sprintf("make room for %d MiB there", need>>20))
	}
	return nil
}

// objcopy returns the name of the objcopy(1) that writes EFI programs for an architecture. Debian's own writes none for others.
func objcopy(architecture string) string {
	if architecture == runtime.GOARCH {
		return "objcopy"
	}
	return architectures[architecture].triplet + "-objcopy"
}

func inToolPath(tool string) bool {
	for _, dir := range filepath.SplitList(toolPath) {
		if _, err := exec.LookPath(filepath.Join(dir, tool)); err == nil {
			return true
		}
	}
	return false
}

func requireSubordinateIDs() error {
	if err := userns.Check(); err != nil {
		return fmt.Errorf("cannot bake: %w", err)
	}
	return nil
}

// namespaceHint finds the likely reason why the namespaces were refused, from the output of unshare and the host's settings.
func namespaceHint(output string) string {
	switch {
	case strings.Contains(output, "_map failed"):
		return "in a container without CAP_SYS_ADMIN: setcap cap_setuid=ep /usr/bin/newuidmap; setcap cap_setgid=ep /usr/bin/newgidmap, and no set-user-ID bit on either (see imagebuild help ci)"
	case strings.Contains(output, "mount /proc failed"):
		return "in a container: --security-opt systempaths=unconfined (Podman: unmask=ALL), since a masked /proc cannot be mounted again (see imagebuild help ci)"
	}
	if os.Geteuid() == 0 {
		return "in a container, add CAP_SYS_ADMIN; on a host, check the seccomp and AppArmor profile of this process"
	}
	for _, s := range []struct{ path, deny, hint string }{
		{"/proc/sys/kernel/unprivileged_userns_clone", "0", "sudo sysctl kernel.unprivileged_userns_clone=1"},
		{"/proc/sys/kernel/apparmor_restrict_unprivileged_userns", "1", "sudo sysctl kernel.apparmor_restrict_unprivileged_userns=0"},
		{"/proc/sys/user/max_user_namespaces", "0", "sudo sysctl user.max_user_namespaces=10000"},
	} {
		if b, err := text.ReadFile(s.path); err == nil && strings.TrimSpace(string(b)) == s.deny {
			return s.hint
		}
	}
	return "in a container: --security-opt seccomp=unconfined --security-opt apparmor=unconfined (see imagebuild help ci)"
}

// memoryAvailable returns MemAvailable in bytes, at most the limit of the control group. It returns 0 if that is unknown, so that the caller
// works on disk.
func memoryAvailable() int64 {
	f, err := os.Open("/proc/meminfo")
	if err != nil {
		return 0
	}
	defer f.Close()
	var available int64
	for s := bufio.NewScanner(f); s.Scan(); {
		if rest, ok := strings.CutPrefix(s.Text(), "MemAvailable:"); ok {
			kib, _ := strconv.ParseInt(strings.TrimSuffix(strings.TrimSpace(rest), " kB"), 10, 64)
			available = kib << 10
		}
	}
	if limit, err := text.ReadFile("/sys/fs/cgroup/memory.max"); err == nil {
		if n, err := strconv.ParseInt(strings.TrimSpace(string(limit)), 10, 64); err == nil {
			available = min(available, n)
		}
	}
	return available
}

// explainNoSpace adds the free space of the directories in use to a "no space" error.
func (a *Assembly) explainNoSpace(err error) error {
	if !noSpace(err) {
		return err
	}
	var full []string
	for _, dir := range []string{filepath.Dir(a.spec.OutputDir), a.spec.CacheDir} {
		if free, err := freeSpace(dir); err == nil {
			full = append(full, fmt.Sprintf("%s has %d MiB free", dir, free>>20))
		}
	}
	return hints.With(err, fmt.Sprintf("a bake needs about %d MiB for its artifacts and %d MiB in the cache: %s",
		artifactRoom(a.spec)>>20, cacheRoom>>20, strings.Join(full, ", ")))
}

const (
	treeRoom   = 3 << 29   // memory for a bake without cache: two copies of the tree, and the file systems
	formatRoom = 256 << 20 // the disk in one format; raw and vhd are sparse
	cacheRoom  = 512 << 20 // one base tree and one initrd
)

// workRoom returns the memory that the work directory needs.
func workRoom(s Spec) int64 {
	room := treeRoom + artifactRoom(s)
	for _, format := range s.Formats {
		if format == FormatISO || format == FormatOVA {
			room += 2 * formatRoom // the parts from which the file is packed
		}
	}
	return room
}

// artifactRoom returns the size of the artifacts.
func artifactRoom(s Spec) int64 { return int64(len(s.Formats)) * formatRoom }
