//go:build bake && slow

package answerfile

import (
	"os"
	"path"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/catalogue/distribution"
	"github.com/strongroom/strongroom/internal/harden/hardentest"
	"github.com/strongroom/strongroom/internal/image"
	"github.com/strongroom/strongroom/internal/testkit/docstest"
	"github.com/strongroom/strongroom/internal/testkit/tooltest"
)

// The steps for a machine that no answer file installs lead to the same verdict. This package has the trees to try them on.
func TestPageHardensWithTheOverlay(t *testing.T) {
	page := docstest.Follow(t, "docs/existing/harden.md")
	for _, id := range []string{"debian/bookworm", "rhel/9"} {
		t.Run(path.Dir(id), func(t *testing.T) {
			b := newBench(t)
			b.use(t, id)
			d := b.config.Distribution
			if d.Family == distribution.RHEL {
				b.makeCore(t)
			} else {
				hardentest.Unpack(t, b.tree)
				b.kernel(t)
			}
			sh := docstest.NewShell(t, t.TempDir(), "PATH="+filepath.Dir(tooltest.Program(t, "imagebuild"))+":"+os.Getenv("PATH"))
			sh.Replace("rhel/9", id, "/target", b.tree)
			inTarget := func(commands string) {
				t.Helper()
				const enter = `mount --rbind /dev "$0/dev" && mount -t proc proc "$0/proc" && exec chroot "$0" /bin/sh -ec "$1"`
				sh.Do("unshare --mount sh -c " + hints.Quote(enter) + " " + b.tree + " " + hints.Quote(commands))
			}

			// Nobody is there to answer gpg's questions.
			sh.Do(`mkdir -m 700 .gnupg && printf '%s\n' batch 'pinentry-mode loopback' 'passphrase ""' >.gnupg/gpg.conf`)
			defer sh.Do("gpgconf --kill all")
			sh.Run(page.Step("--quick-generate-key"))
			sh.Run(page.Step("gpgv"))
			for _, name := range []string{"hostcheck", "vault"} {
				sh.Do("install -m 711 " + b.hostcheck + " " + b.tree + "/usr/bin/" + name)
			}
			inTarget(`systemd-sysusers
				if grep -q ^build: /etc/passwd; then userdel --remove build; fi
				sed -i 's#:[^:]*$#:/usr/sbin/nologin#' /etc/passwd`)

			unwanted := "for name in " + strings.Join(slices.Concat(d.Packages.Forbidden, d.Packages.Session), " ")
			if d.Family == distribution.RHEL {
				page.Step("grubby").RunWith(inTarget)
				inTarget(unwanted + `; do if rpm --quiet --query $name; then rpm --erase --nodeps --allmatches $name; fi; done`)
			} else {
				b.put(t, "apparmor.features", image.AppArmorFeatures(), 0o644)
				page.Step("apparmor_parser").RunWith(inTarget)
				page.Step("update-grub").RunWith(inTarget)
				inTarget(`SUDO_FORCE_REMOVE=yes apt-get --yes purge $(` + unwanted + `; do dpkg-query --list $name 2>/dev/null | awk '/^ii/ { print $2 }'; done)`)
			}
			sh.Run(page.Step("-C /target etc/"))
			page.Step("/etc/machine-id").RunWith(inTarget)
			inTarget(`find / -xdev -type f -perm /6000 -exec chmod a-s {} +
				printf '%s\n' IMAGE_ID=site IMAGE_VERSION=1.0.0 >>/usr/lib/os-release`)
			sh.Do(b.hostcheck + " verify --stage image --root " + b.tree)
		})
	}
}
