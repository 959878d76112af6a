package image

import (
	"context"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"strings"

	"golang.org/x/sync/errgroup"

	"github.com/strongroom/strongroom/internal/base/atomicfile"
	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/base/text"
	"github.com/strongroom/strongroom/internal/image/lock"
)

const (
	stepBaseTree       = "base tree"
	stepOverlay        = "overlay"
	stepFinalize       = "finalize"
	stepLeakGate       = "leak gate"
	stepRootFilesystem = "root filesystem"
	stepVerity         = "verity"
	stepInitrd         = "initrd"
	stepUnifiedKernel  = "unified kernel image"
	stepDisk           = "disk"
	stepConvert        = "convert"
	stepManifest       = "manifest"
	stepPublish        = "publish"
)

const treeDir = "tree" // in the work directory

// BaseTree installs the packages of the lock into a tree, or takes that from the cache. Then it starts to generate the initrd, which depends
// only on this tree.
func (a *Assembly) BaseTree(ctx context.Context) error {
	return a.step(ctx, stepBaseTree, "", func(ctx context.Context) error {
		if err := a.ensureLock(ctx); err != nil {
			return err
		}
		name := "base-" + a.result.BaseKey + ".tar"
		cached, err := a.cache.open(name, 0)
		if err != nil {
			return err
		}
		if cached != nil {
			defer cached.Close()
			a.result.BaseCached = true
			if err := a.unpack(ctx, treeDir, cached); err != nil {
				return hints.With(fmt.Errorf("cannot unpack the cached base tree %s: %w", cached.Name(), err), "remove the file and bake again")
			}
		} else if err := a.bootstrap(ctx); err != nil {
			return err
		}
		var copies errgroup.Group // both only read the tree
		if cached == nil {
			copies.Go(func() error { return a.cacheTree(ctx, name) })
		}
		copies.Go(func() error { return a.startInitrd(ctx) })
		if err := copies.Wait(); err != nil {
			return err
		}
		return a.mountKernelFilesystems(ctx, treeDir)
	})
}

// bootstrap creates the tree with mmdebstrap from the pool.
func (a *Assembly) bootstrap(ctx context.Context) error {
	if err := a.makePool(ctx); err != nil {
		return err
	}
	a.log.InfoContext(ctx, "installing packages", "distribution", a.spec.Distribution, "packages", len(a.lock.Packages))
	cmd := a.box.command(ctx, bootstrapArgs(a.spec, a.lock.Packages, a.box.path(poolDir), a.box.path(treeDir))...)
	// INITRD=No keeps the kernel's maintainer script from generating an initrd of its own.
	cmd.Env = append(cmd.Env, "INITRD=No", fmt.Sprintf("SOURCE_DATE_EPOCH=%d", a.spec.Epoch.Unix()))
	if err := a.box.run(cmd); err != nil {
		return fmt.Errorf("cannot create the base tree: %w", err)
	}
	if err := a.checkInstalled(ctx); err != nil {
		return fmt.Errorf("the base tree does not match the lock: %w", err)
	}
	return a.box.files.RemoveAll(poolDir)
}

func (a *Assembly) cacheTree(ctx context.Context, name string) error {
	return a.cache.put(name, func(w io.Writer) error {
		cmd := a.box.command(ctx, "tar", "--create", "--directory="+a.box.path(treeDir), "--numeric-owner", "--sort=name",
			"--exclude=./dev/*", // only a bake as root has device nodes; other users could not unpack them
			"--file=-", ".")
		cmd.Stdout = w
		return a.box.run(cmd)
	}, atomicfile.Durable)
}

// unpack extracts a tar into a new directory in the work directory.
func (a *Assembly) unpack(ctx context.Context, dir string, r io.Reader) error {
	if err := a.box.files.Mkdir(dir, 0o755); err != nil {
		return err
	}
	cmd := a.box.command(ctx, "tar", "--extract", "--directory="+a.box.path(dir), "--numeric-owner", "--preserve-permissions", "--file=-")
	cmd.Stdin = r
	return a.box.run(cmd)
}

// bootstrapArgs returns the command line of mmdebstrap. Its mode is always root: for an ordinary user that is the root of the sandbox's user
// namespace. All packages are listed, so that apt has nothing to choose.
func bootstrapArgs(s Spec, packages []lock.Package, pool, tree string) []string {
	suite := distributions[s.Distribution].suite
	names := make([]string, len(packages))
	for i, p := range packages {
		names[i] = p.Name
	}
	args := []string{
		"mmdebstrap",
		"--mode=root",
		"--format=directory",
		"--variant=essential", // without apt, which is never in the image; the host's apt installs
		"--architectures=" + s.Architecture,
		"--skip=check/qemu", // requireEmulation has checked it, without the package arch-test
		"--include=" + strings.Join(names, ","),
		"--aptopt=Acquire::Languages \"none\"",
		"--aptopt=APT::Install-Recommends \"false\"",
		"--dpkgopt=force-unsafe-io", // the tree would not survive a crash anyway
	}
	return append(args, "--extract-hook="+excludeHook(), suite, tree, poolSource(suite, pool))
}

// excludeHook returns a script that keeps unwantedPaths out of the tree, after the essential packages were extracted and before dpkg installs them
// again. With the same lines in --dpkgopt, mmdebstrap would start a filter in Python for each of them.
func excludeHook() string {
	var options, extracted string
	for _, p := range unwantedPaths {
		options += " 'path-exclude=" + p + "'"
		extracted += ` "$1"` + p
	}
	options += " 'path-include=" + documentation + "/*/copyright'"
	return `printf '%s\n'` + options + ` >>"$1"/etc/dpkg/dpkg.cfg.d/99mmdebstrap && rm -rf` + extracted
}

// documentation holds the copyright files, which stay until Finalize has made the SBOM.
const documentation = "/usr/share/doc"

// unwantedPaths are not installed.
var unwantedPaths = []string{
	documentation + "/*", "/usr/share/info/*", "/usr/share/lintian/*", "/usr/share/locale/*", "/usr/share/man/*",
	"/usr/share/bash-completion/*", "/usr/share/zsh/*",
}

// mountKernelFilesystems mounts what commands in the tree need: /proc, safe devices, /run with the host's name servers, and /tmp. The mounts
// exist only in the sandbox's namespace; unmountKernelFilesystems removes them before the tree becomes a file system.
func (a *Assembly) mountKernelFilesystems(ctx context.Context, tree string) error {
	for _, dir := range []string{"proc", "sys", "dev", "run", "tmp"} {
		if err := a.box.run(a.box.command(ctx, "mkdir", "-p", a.box.path(tree, dir))); err != nil {
			return err
		}
	}
	mounts := [][]string{
		{"--rbind", "/proc", a.box.path(tree, "proc")},
		{"-t", "tmpfs", "-o", "mode=0755,nosuid", "strongroom", a.box.path(tree, "dev")},
		{"-t", "tmpfs", "-o", "mode=0755,nosuid,nodev", "strongroom", a.box.path(tree, "run")},
		{"-t", "tmpfs", "-o", "mode=1777,nosuid,nodev", "strongroom", a.box.path(tree, "tmp")},
	}
	for _, m := range mounts {
		if err := a.box.run(a.box.command(ctx, append([]string{"mount"}, m...)...)); err != nil {
			return err
		}
	}
	dev := filepath.Join(tree, "dev")
	for _, d := range []string{"null", "zero", "full", "random", "urandom", "tty"} {
		target := filepath.Join(dev, d)
		f, err := a.box.files.OpenFile(target, os.O_CREATE|os.O_WRONLY, 0o666)
		if err != nil {
			return err
		}
		f.Close()
		if err := a.box.run(a.box.command(ctx, "mount", "--bind", "/dev/"+d, a.box.path(target))); err != nil {
			return err
		}
	}
	for link, target := range map[string]string{"fd": "/proc/self/fd", "stdin": "/proc/self/fd/0", "stdout": "/proc/self/fd/1", "stderr": "/proc/self/fd/2"} {
		if err := a.box.files.Symlink(target, filepath.Join(dev, link)); err != nil {
			return err
		}
	}
	// The path of systemd-resolved: /etc/resolv.conf of the overlay links to it.
	servers, err := text.ReadFile("/etc/resolv.conf")
	if err != nil {
		return nil // a host without name servers; commands that need the network will fail
	}
	return a.box.install(ctx, tree, "/run/systemd/resolve/resolv.conf", servers)
}

func (a *Assembly) unmountKernelFilesystems(ctx context.Context, tree string) error {
	for _, dir := range []string{"tmp", "run", "dev", "proc"} {
		if err := a.box.run(a.box.command(ctx, "umount", "--recursive", "--lazy", a.box.path(tree, dir))); err != nil {
			return err
		}
	}
	return nil
}
