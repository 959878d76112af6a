package image

import (
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"maps"
	"os"
	"path"
	"slices"
	"strings"

	"github.com/strongroom/strongroom/internal/base/atomicfile"
)

// initrdModules are the dracut modules of an initrd that only finds the disk, sets up dm-verity and switches to the root. "base" is not among
// them: it would add a shell.
var initrdModules = []string{
	"dm", "kernel-modules", "systemd", "systemd-initrd", "systemd-veritysetup", "udev-rules",
}

// initrdExcluded are files that dracut installs with systemd.
var initrdExcluded = []string{
	// It turns kernel arguments and credentials into units, which would run as root before the root is mounted.
	"usr/lib/systemd/system-generators/systemd-debug-generator", "usr/lib/systemd/system/debug-shell.service",
	// It makes udev watch the disks, which the node's udev continues: see 61-strongroom-disk.rules.
	"usr/lib/udev/rules.d/60-block.rules",
}

// initrdScripts are hooks that only dracut's module "base" would call. They are emptied, because dracut also installs the shell of each script.
var initrdScripts = []string{
	"usr/lib/dracut/modules.d/90dm/dm-pre-udev.sh", "usr/lib/dracut/modules.d/90dm/dm-shutdown.sh", "usr/lib/dracut/modules.d/90kernel-modules/insmodpost.sh",
}

// modulesOf returns the dracut modules for a distribution. Debian 12 has none to measure boot phases: its dracut would need the TPM's
// command-line tools.
func modulesOf(s Spec) []string {
	return slices.Concat(initrdModules, distributions[s.Distribution].initrd)
}

// initrdLibraries returns the libraries that systemd loads with dlopen to measure boot phases into the TPM, so that dracut does not find them. They
// are optional.
func initrdLibraries(s Spec) string {
	var out []string
	for _, name := range []string{"esys.so.0", "rc.so.0", "mu.so.0", "sys.so.1", "tcti-device.so.0"} {
		out = append(out, "/usr/lib/"+architectures[s.Architecture].triplet+"/libtss2-"+name)
	}
	return strings.Join(out, " ")
}

// initrdDrivers are the kernel modules for disks and buses of hypervisors, clouds and servers, for the root, and for sources of credentials.
var initrdDrivers = []string{
	"virtio_pci", "virtio_blk", "virtio_scsi", "nvme", "sd_mod", "ahci", "hv_storvsc", "hv_vmbus", "pci-hyperv", "xen-blkfront",
	"mptspi", "mptsas", "vmw_pvscsi",
	// Most are not in the cloud kernel. Behind vmd are the NVMe disks of servers with Intel's VROC.
	"megaraid_sas", "mpt3sas", "mpi3mr", "smartpqi", "aacraid", "hpsa", "vmd",
	"dm-verity", "loop", "squashfs", "overlay", "vfat", "nls_ascii", "nls_cp437", "qemu_fw_cfg", "tpm_crb", "tpm_tis",
}

// initrdRelease tells systemd that it is in an initrd: without the file its targets for that refuse to start. Debian 12's dracut writes it only in the
// module "base".
const initrdRelease = "/etc/initrd-release"

const verityHashFile = "/usr/lib/modprobe.d/strongroom-verity.conf"

// verityHash has the processor's own instructions for SHA-256 loaded before dm-verity, which hashes every block that the node reads and would otherwise
// keep the generic code, several times slower. A softdep of a module that a kernel or processor lacks is ignored: modprobe.d(5).
func verityHash(s Spec) string {
	return "softdep dm-verity pre: " + strings.Join(architectures[s.Architecture].sha256, " ") + "\n"
}

const timeoutsFile = "/usr/lib/systemd/system.conf.d/60-strongroom-timeouts.conf"

// initrdTimeouts double systemd's defaults, which an overloaded host exceeds while it searches for the root. The initrd never tries again. The
// timeouts end before the limit of [restartUnits], so that the console names what is missing.
const initrdTimeouts = "[Manager]\nDefaultDeviceTimeoutSec=3min\nDefaultTimeoutStartSec=3min\n"

// initrdSettings returns the content of the files that only the initrd has, by their paths.
func initrdSettings(s Spec) map[string]string {
	return map[string]string{verityHashFile: verityHash(s), timeoutsFile: initrdTimeouts}
}

// driversOf returns the kernel modules of the initrd.
func driversOf(s Spec) string {
	return strings.Join(slices.Concat(initrdDrivers, architectures[s.Architecture].sha256), " ")
}

// initrdPrograms are called by systemd to mount the root; losetup is for netboot, where the root is in memory.
var initrdPrograms = []string{"modprobe", "mount", "umount", "losetup"}

// initrdConfig makes the initrd independent of the host. dracut.conf(5).
const initrdConfig = `hostonly="no"
reproducible="yes"
do_strip="no"
use_fstab="no"
mdadmconf="no"
lvmconf="no"
`

// configOf returns dracut's configuration. The kernel applies microcode from an uncompressed archive at the start of the
// initrd, before it decides on its mitigations.
func configOf(s Spec) string {
	if len(microcodeOf(s)) > 0 {
		return initrdConfig + "early_microcode=\"yes\"\n"
	}
	return initrdConfig + "early_microcode=\"no\"\n"
}

const initrdDir = "initrd-tree" // in the work directory

// initrdName returns the name of the initrd in the cache, from everything that determines it.
func (a *Assembly) initrdName() string {
	return "initrd-" + digestOf([]string{a.result.BaseKey, configOf(a.spec), initrdLibraries(a.spec), strings.Join(modulesOf(a.spec), " "), driversOf(a.spec), strings.Join(initrdPrograms, " "), initrdRelease, fmt.Sprint(initrdSettings(a.spec)), strings.Join(initrdExcluded, " "), strings.Join(initrdScripts, " ")}) + ".img"
}

// startInitrd takes the initrd from the cache, or starts to generate it in a copy of the base tree, because overlay and provisioners change the
// original meanwhile.
func (a *Assembly) startInitrd(ctx context.Context) error {
	if a.result.BaseCached {
		cached, err := a.cache.open(a.initrdName(), 0)
		if err != nil {
			return err
		}
		if cached != nil {
			a.initrd.start(ctx, func(context.Context) error {
				defer cached.Close()
				return a.copyIn(initrdFile, cached)
			})
			return nil
		}
	}
	if err := a.box.run(a.box.command(ctx, "cp", "--archive", a.box.path(treeDir), a.box.path(initrdDir))); err != nil {
		return fmt.Errorf("cannot copy the base tree for the initrd: %w", err)
	}
	a.initrd.start(ctx, a.makeInitrd)
	return nil
}

func (a *Assembly) makeInitrd(ctx context.Context) error {
	if err := a.mountKernelFilesystems(ctx, initrdDir); err != nil {
		return err
	}
	releases, err := a.box.output(a.box.chroot(ctx, initrdDir, "ls", "/usr/lib/modules"))
	if err != nil {
		return err
	}
	release, err := oneKernel(string(releases))
	if err != nil {
		return err
	}
	if err := a.removeFromInitrd(); err != nil {
		return err
	}
	if err := a.box.run(a.box.chroot(ctx, initrdDir, "cp", "/usr/lib/os-release", initrdRelease)); err != nil {
		return err
	}
	settings := initrdSettings(a.spec)
	for name, content := range settings {
		if err := a.box.install(ctx, initrdDir, name, []byte(content)); err != nil {
			return err
		}
	}
	installed := slices.Concat(initrdPrograms, []string{initrdRelease}, slices.Sorted(maps.Keys(settings)))
	if err := a.box.files.WriteFile(path.Join(initrdDir, "tmp/dracut.conf"), []byte(configOf(a.spec)), 0o644); err != nil {
		return err
	}
	if err := a.box.files.Mkdir(path.Join(initrdDir, "tmp/dracut.conf.d"), 0o755); err != nil {
		return err
	}
	cmd := a.box.chroot(ctx, initrdDir, "dracut", "--conf=/tmp/dracut.conf", "--confdir=/tmp/dracut.conf.d", "--kver="+release,
		"--no-hostonly", "--modules="+strings.Join(modulesOf(a.spec), " "), "--drivers="+driversOf(a.spec),
		"--install="+strings.Join(installed, " "),
		"--install-optional="+initrdLibraries(a.spec), "--compress=zstd -3 -T0 -q", "--force", "/tmp/initrd.img")
	cmd.Env = append(cmd.Env, fmt.Sprintf("SOURCE_DATE_EPOCH=%d", a.spec.Epoch.Unix()))
	if err := a.box.run(cmd); err != nil {
		return err
	}
	if err := a.cache.put(a.initrdName(), func(w io.Writer) error {
		read := a.box.chroot(ctx, initrdDir, "cat", "/tmp/initrd.img")
		read.Stdout = w
		return a.box.run(read)
	}, atomicfile.Durable); err != nil {
		return err
	}
	made, err := a.cache.open(a.initrdName(), 0)
	if err != nil || made == nil {
		return errors.Join(err, os.ErrNotExist)
	}
	defer made.Close()
	if err := a.copyIn(initrdFile, made); err != nil {
		return err
	}
	if err := a.unmountKernelFilesystems(ctx, initrdDir); err != nil {
		return err
	}
	return a.box.run(a.box.command(ctx, "rm", "-rf", "--one-file-system", a.box.path(initrdDir)))
}

// removeFromInitrd removes what must not get into the initrd from the copy of the tree.
func (a *Assembly) removeFromInitrd() error {
	for _, name := range initrdExcluded {
		if err := a.box.files.Remove(path.Join(initrdDir, name)); err != nil && !errors.Is(err, fs.ErrNotExist) {
			return err
		}
	}
	for _, name := range initrdScripts {
		if err := a.box.files.WriteFile(path.Join(initrdDir, name), nil, 0o644); err != nil {
			return err
		}
	}
	return nil
}

// copyIn writes a file in the work directory.
func (a *Assembly) copyIn(name string, r io.Reader) error {
	f, err := a.box.files.Create(name)
	if err != nil {
		return err
	}
	_, err = io.Copy(f, r)
	return errors.Join(err, f.Close())
}

// oneKernel returns the kernel release. With two kernels, it would be open which one boots.
func oneKernel(listing string) (string, error) {
	releases := strings.Fields(listing)
	switch len(releases) {
	case 1:
		return releases[0], nil
	case 0:
		return "", errors.New("no kernel installed in the tree")
	default:
		return "", fmt.Errorf("more than one kernel installed in the tree: %s", strings.Join(releases, ", "))
	}
}

// Initrd waits for the initrd that BaseTree has started.
func (a *Assembly) Initrd(ctx context.Context) error {
	return a.step(ctx, stepInitrd, stepVerity, func(ctx context.Context) error {
		if err := a.initrd.wait(ctx); err != nil {
			return fmt.Errorf("cannot generate the initrd: %w", err)
		}
		return nil
	})
}
