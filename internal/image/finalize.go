package image

import (
	"archive/tar"
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"path"
	"slices"
	"strings"

	"github.com/strongroom/strongroom/internal/base/text"
	"github.com/strongroom/strongroom/internal/catalogue/packagedate"
)

// kernelFiles is what the unified kernel image needs from the tree, read before Finalize removes it.
type kernelFiles struct {
	release     string
	osRelease   string
	commandLine []string // arguments from commandLineDir
}

// commandLineDir holds the kernel arguments of the controls.
const commandLineDir = "/usr/lib/strongroom/cmdline.d"

// removedPaths are removed recursively, whichever package they belong to.
var removedPaths = []string{
	"/boot", "/vmlinuz", "/vmlinuz.old", "/initrd.img", "/initrd.img.old", // the kernel is in the unified kernel image
	"/etc/apparmor", "/etc/apparmor.d", "/etc/apt", "/etc/dpkg", "/etc/debconf.conf", "/etc/kernel", "/etc/initramfs-tools", "/etc/dracut.conf", "/etc/dracut.conf.d",
	"/etc/init.d", "/etc/rc0.d", "/etc/rc1.d", "/etc/rc2.d", "/etc/rc3.d", "/etc/rc4.d", "/etc/rc5.d", "/etc/rc6.d", "/etc/rcS.d",
	"/etc/cron.d", "/etc/cron.daily", "/etc/cron.hourly", "/etc/cron.monthly", "/etc/cron.weekly", "/etc/logrotate.d",
	"/etc/passwd-", "/etc/group-", "/etc/shadow-", "/etc/gshadow-", "/etc/subuid-", "/etc/subgid-", "/etc/.pwd.lock",
	"/etc/hostname", "/etc/.resolv.conf.systemd-resolved.bak", // mmdebstrap's copies of the build machine's files
	"/etc/ssh", "/root/.bash_history", "/root/.cache", "/root/.gnupg", "/root/.ssh",
	"/usr/share/doc", "/usr/share/info", "/usr/share/lintian", "/usr/share/locale", "/usr/share/man", "/usr/share/doc-base",
	"/usr/share/bash-completion", "/usr/share/zsh", "/usr/share/bug", "/usr/share/common-licenses", "/usr/share/perl5", "/usr/share/debconf",
	"/usr/src",
	"/usr/lib/firmware/amd-ucode", "/usr/lib/firmware/intel-ucode", // the microcode is in the initrd
	"/usr/lib/systemd/systemd-journal-gatewayd", "/usr/lib/systemd/systemd-journal-remote", // a node only sends its journal
	"/usr/lib/udev/hwdb.d", // udev reads the compiled hwdb.bin
	// Programs to log in, to switch to another account, and to read a file system without mounting it.
	"/usr/bin/login", "/usr/bin/newgrp", "/usr/bin/run0", "/usr/bin/sg", "/usr/bin/su", "/usr/sbin/agetty", "/usr/sbin/debugfs", "/usr/sbin/getty", "/usr/sbin/runuser", "/usr/sbin/sulogin",
}

// emptiedPaths stay as empty directories: mount points, and directories that may contain state of the bake. /var is a partition of its own that
// tmpfiles.d populates on the first boot.
var emptiedPaths = []string{"/efi", "/home", "/media", "/mnt", "/var"}

// mountPoints are the mount points of kernel file systems.
var mountPoints = []string{"/dev", "/proc", "/run", "/sys", "/tmp"}

// danglingPaths may have links to removed files, such as to the units of apt's timers.
var danglingPaths = []string{"/etc/alternatives", "/etc/systemd", "/usr/bin", "/usr/sbin", "/usr/lib/systemd"}

// Finalize records the packages, extracts the kernel, and removes what must not be in an image: the package manager, caches, logs, documentation,
// identities and set-id bits. Afterwards the tree is the root of the node.
func (a *Assembly) Finalize(ctx context.Context) error {
	return a.step(ctx, stepFinalize, stepOverlay, func(ctx context.Context) error {
		a.draft.stop() // of a failed attempt, with -on-error=ask
		if err := a.extractKernel(ctx); err != nil {
			return fmt.Errorf("cannot extract the kernel: %w", err)
		}
		if err := a.writeIdentity(ctx); err != nil {
			return fmt.Errorf("cannot write os-release and machine-id: %w", err)
		}
		if err := a.writeProgramList(ctx); err != nil {
			return fmt.Errorf("cannot list the programs: %w", err)
		}
		if err := a.prepareSlots(ctx); err != nil {
			return err
		}
		a.startDraft(ctx)
		if err := a.listPackages(ctx); err != nil {
			return fmt.Errorf("cannot list the packages: %w", err)
		}
		if err := a.writeSBOM(ctx); err != nil {
			return fmt.Errorf("cannot write the SBOM: %w", err)
		}
		if err := a.removeBakePackages(ctx); err != nil {
			return fmt.Errorf("cannot remove the packages of the bake: %w", err)
		}
		find := func(start []string, expression ...string) error {
			return a.box.run(a.Command(ctx, slices.Concat([]string{"find"}, start, []string{"-xdev"}, expression)...))
		}
		if err := a.box.run(a.Command(ctx, append([]string{"rm", "-rf", "--one-file-system", "--"}, removedPaths...)...)); err != nil {
			return err
		}
		if err := a.box.run(a.Command(ctx, append([]string{"mkdir", "-p", "--"}, emptiedPaths...)...)); err != nil {
			return err
		}
		if err := find(emptiedPaths, "-mindepth", "1", "-delete"); err != nil {
			return err
		}
		if err := find(danglingPaths, "-xtype", "l", "-delete"); err != nil {
			return err
		}
		if err := find([]string{"/"}, "-perm", "/6000", "-type", "f", "-exec", "chmod", "a-s", "--", "{}", "+"); err != nil {
			return err
		}
		if err := a.checkLibraries(ctx); err != nil {
			return err
		}
		if err := a.unmountKernelFilesystems(ctx, treeDir); err != nil {
			return err
		}
		// Files that were hidden below the mounts, such as device nodes of mmdebstrap.
		return find(mountPoints, "-mindepth", "1", "-delete")
	})
}

// extractKernel copies the kernel and the boot stub into the work directory, and reads release and kernel arguments.
func (a *Assembly) extractKernel(ctx context.Context) error {
	releases, err := a.box.output(a.Command(ctx, "ls", "/usr/lib/modules"))
	if err != nil {
		return err
	}
	if a.kernel.release, err = oneKernel(string(releases)); err != nil {
		return err
	}
	a.result.Kernel = a.kernel.release
	for name, src := range map[string]string{
		kernelFile: "/boot/vmlinuz-" + a.kernel.release,
		"stub.efi": "/usr/lib/systemd/boot/efi/" + architectures[a.spec.Architecture].stub,
	} {
		f, err := a.box.files.Create(name)
		if err != nil {
			return err
		}
		if err := errors.Join(a.Download(ctx, src, f), f.Close()); err != nil {
			return err
		}
	}
	if err := a.box.run(a.Command(ctx, "test", "-s", "/usr/lib/modules/"+a.kernel.release+"/modules.dep")); err != nil {
		return fmt.Errorf("no modules.dep for kernel %s: depmod has not run", a.kernel.release)
	}
	if a.box.run(a.Command(ctx, "test", "-d", commandLineDir)) != nil {
		return nil // an overlay without kernel arguments
	}
	var pieces bytes.Buffer
	if err := a.DownloadTar(ctx, commandLineDir, &pieces); err != nil {
		return err
	}
	a.kernel.commandLine, err = commandLinePieces(&pieces)
	return err
}

// commandLinePieces reads the kernel arguments from the *.conf files of a tar, in name order.
func commandLinePieces(r io.Reader) ([]string, error) {
	files := map[string]string{}
	for t := tar.NewReader(r); ; {
		h, err := t.Next()
		if errors.Is(err, io.EOF) {
			break
		}
		if err != nil {
			return nil, err
		}
		if h.Typeflag != tar.TypeReg || path.Ext(h.Name) != ".conf" {
			continue
		}
		content, err := text.ReadAll(t, text.MaxFile)
		if err != nil {
			return nil, err
		}
		files[h.Name] = string(content)
	}
	var names, args []string
	for name := range files {
		names = append(names, name)
	}
	slices.Sort(names)
	for _, name := range names {
		args = append(args, KernelArguments(files[name])...)
	}
	return args, nil
}

// KernelArguments reads kernel arguments, separated by white space. Lines that begin with '#' are comments.
func KernelArguments(text string) []string {
	var args []string
	for line := range strings.Lines(text) {
		if line = strings.TrimSpace(line); !strings.HasPrefix(line, "#") {
			args = append(args, strings.Fields(line)...)
		}
	}
	return args
}

// writeIdentity sets the image's id and version and the date of its packages in os-release, and empties machine-id.
func (a *Assembly) writeIdentity(ctx context.Context) error {
	text, err := a.box.output(a.Command(ctx, "cat", "/usr/lib/os-release"))
	if err != nil {
		return err
	}
	a.kernel.osRelease = osRelease(string(text), a.spec) + packagedate.Field(a.lock.Date())
	if err := a.Upload(ctx, "/usr/lib/os-release", 0o644, strings.NewReader(a.kernel.osRelease)); err != nil {
		return err
	}
	// Empty, not missing: on a read-only root, systemd can mount over the file, but not create it.
	return a.Upload(ctx, "/etc/machine-id", 0o444, strings.NewReader(""))
}

// osRelease sets IMAGE_ID and IMAGE_VERSION in an os-release(5), and ARCHITECTURE in that of an image which is not for amd64.
func osRelease(text string, s Spec) string {
	var out strings.Builder
	for line := range strings.Lines(text) {
		if !strings.HasPrefix(line, "IMAGE_ID=") && !strings.HasPrefix(line, "IMAGE_VERSION=") {
			out.WriteString(strings.TrimSuffix(line, "\n") + "\n")
		}
	}
	fmt.Fprintf(&out, "IMAGE_ID=%s\nIMAGE_VERSION=%s\n", s.Name, s.Version)
	if s.Architecture != AMD64 {
		fmt.Fprintf(&out, "ARCHITECTURE=%s\n", s.Architecture)
	}
	return out.String()
}
