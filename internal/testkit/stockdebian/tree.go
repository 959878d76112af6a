package stockdebian

import (
	"context"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"log/slog"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/strongroom/strongroom/internal/base/atomicfile"
	"github.com/strongroom/strongroom/internal/base/hints"
)

// Suites are the supported releases of Debian.
var Suites = []string{"bookworm", "trixie"}

// packages, with those of priority important, are what the Debian installer and cloud images have in common.
var packages = []string{
	"ca-certificates", "chrony", "dbus", "grub-efi-amd64", "initramfs-tools", "libpam-systemd", "linux-image-cloud-amd64", "nftables",
	"openssh-server", "sudo", "systemd-resolved", "systemd-sysv", "zstd",
}

// maxTreeAge bounds how outdated the packages can be.
const maxTreeAge = 7 * 24 * time.Hour

// bootstrapArgs is the command line of mmdebstrap, which writes a tar to stdout. What differs between disks is added by configFiles.
func bootstrapArgs(suite string, further []string) []string {
	return []string{
		"mmdebstrap", "--quiet", "--mode=auto", "--format=tar", "--variant=important", "--architectures=amd64",
		"--include=" + strings.Join(slices.Concat(packages, further), ","),
		`--aptopt=Acquire::Languages "none"`,
		`--aptopt=APT::Install-Recommends "false"`,
		`--aptopt=Acquire::Retries "2"`,
		"--dpkgopt=force-unsafe-io",
		"--dpkgopt=path-exclude=/usr/share/locale/*", "--dpkgopt=path-exclude=/usr/share/man/*",
		`--customize-hook=chroot "$1" useradd --create-home --shell /bin/bash --uid ` + buildID + " " + User,
		`--customize-hook=chroot "$1" systemctl enable systemd-networkd.service systemd-resolved.service`,
		suite, "-",
	}
}

// tree returns a tar of a suite's installed packages, from the cache if it is recent enough.
func tree(ctx context.Context, suite, cache string, log *slog.Logger, further []string) (string, error) {
	if !slices.Contains(Suites, suite) {
		return "", fmt.Errorf("unsupported release %q, want one of %s", suite, strings.Join(Suites, ", "))
	}
	args := bootstrapArgs(suite, further)
	recipe := sha256.Sum256([]byte(strings.Join(args, "\x00")))
	path := filepath.Join(cache, "plain-"+suite+"-"+hex.EncodeToString(recipe[:8])+".tar")
	if st, err := os.Stat(path); err == nil && time.Since(st.ModTime()) < maxTreeAge {
		return path, nil
	} else if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return "", fmt.Errorf("read the cache: %w", err)
	}
	if err := os.MkdirAll(cache, 0o755); err != nil {
		return "", fmt.Errorf("create the cache: %w", err)
	}
	log.InfoContext(ctx, "installing packages", "distribution", "debian/"+suite)
	return path, atomicfile.Write(path, 0o644, func(out io.Writer) error {
		cmd := exec.CommandContext(ctx, args[0], args[1:]...)
		cmd.Env = append(os.Environ(), "DEBIAN_FRONTEND=noninteractive", "LC_ALL=C.UTF-8")
		cmd.Stdout = out
		return run(cmd)
	})
}

// run runs a command. An error includes the end of its stderr.
func run(cmd *exec.Cmd) error {
	var stderr strings.Builder
	cmd.Stderr = &stderr
	err := cmd.Run()
	if errors.Is(err, exec.ErrNotFound) {
		return hints.With(err, hints.Install(cmd.Args[0], map[string]string{"mmdebstrap": "mmdebstrap", "unshare": "util-linux"}[cmd.Args[0]]))
	}
	if err != nil {
		text := strings.TrimSpace(stderr.String())
		return fmt.Errorf("%s: %w: %s", cmd.Args[0], err, text[max(0, len(text)-2000):])
	}
	return nil
}
