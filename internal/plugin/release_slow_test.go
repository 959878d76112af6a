//go:build bake && slow

package plugin_test

import (
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/strongroom/strongroom/internal/image"
	"github.com/strongroom/strongroom/internal/plugin/plugintest"
	"github.com/strongroom/strongroom/internal/testkit/docstest"
	"github.com/strongroom/strongroom/internal/testkit/must"
)

// makeRelease makes a release of this checkout for Linux and Windows, and returns the directory of its files. The version is greater than any that
// a template asks for.
func makeRelease(t *testing.T, env ...string) string {
	t.Helper()
	dist := t.TempDir()
	cmd := exec.CommandContext(t.Context(), "../../tools/release", dist)
	cmd.Env = append(append(os.Environ(), "VERSION=9.8.7", "PLATFORMS=linux/amd64 windows/amd64", pathWithoutCrossCompiler(t)), env...)
	if out, err := cmd.CombinedOutput(); err != nil {
		t.Fatalf("tools/release: %v\n%s", err, out)
	}
	return dist
}

// pathWithoutCrossCompiler returns a PATH in which go builds the program for Linux under its name on Windows. A compilation for
// another system takes minutes, and `make lint` checks the types for each.
func pathWithoutCrossCompiler(t *testing.T) string {
	const script = `#!/bin/bash -e
PATH=${PATH#*:}
[[ $GOOS == windows && $1 == build ]] || exec go "$@"
GOOS=linux go "$@"
folder=${*: -2:1}
mv "$folder/imagebuild" "$folder/imagebuild.exe"
`
	dir := t.TempDir()
	must.NoError(t, os.WriteFile(filepath.Join(dir, "go"), []byte(script), 0o755))
	return "PATH=" + dir + ":" + os.Getenv("PATH")
}

func TestRelease(t *testing.T) {
	keys := newKeyring(t)
	dist := makeRelease(t, "GNUPGHOME="+keys, "GPG_FINGERPRINT="+releaseSigner)
	t.Run("its files are complete and signed", func(t *testing.T) { checkFiles(t, dist, keys) })
	t.Run("the same source gives the same files", func(t *testing.T) {
		again := makeRelease(t)
		if plugintest.Digest(t, filepath.Join(dist, checksums)) != plugintest.Digest(t, filepath.Join(again, checksums)) {
			t.Error("two releases of the same source differ")
		}
	})
	t.Run("its programs work without the checkout", func(t *testing.T) { useArchive(t, dist) })
	t.Run("packer init installs it", func(t *testing.T) { initAndBake(t, dist) })

	sh := docstest.NewShell(t, dist, "PATH="+filepath.Dir(os.Getenv("STRONGROOM_PACKER"))+":/usr/bin:/bin", "CHECKPOINT_DISABLE=1")
	sh.Replace("X.Y.Z", "9.8.7", "./strongroom-releases.gpg", keys+"/key.gpg")
	sh.Run(docstest.Follow(t, "docs/standalone/packer.md").Step("gpgv"))
	if installed := sh.Do("packer plugins installed"); !strings.Contains(installed, "packer-plugin-strongroom_v9.8.7") {
		t.Errorf("Packer has these plugins: %s", installed)
	}
}

const (
	releaseSigner = "releases@example.com"
	checksums     = "packer-plugin-strongroom_v9.8.7_SHA256SUMS"
	systemPath    = "PATH=/usr/sbin:/usr/bin:/sbin:/bin"
)

// newKeyring returns GnuPG's folder, which also contains the public key in key.gpg.
func newKeyring(t *testing.T) string {
	dir := t.TempDir()
	must.NoError(t, os.Chmod(dir, 0o700))
	t.Cleanup(func() { must.NoError(t, exec.Command("gpgconf", "--homedir", dir, "--kill", "all").Run()) })
	sh := docstest.NewShell(t, dir, systemPath, "GNUPGHOME="+dir)
	sh.Do("gpg --batch --quiet --pinentry-mode loopback --passphrase '' --quick-generate-key " + releaseSigner + " ed25519 sign 1y")
	sh.Do("gpg --export >key.gpg")
	return dir
}

func checkFiles(t *testing.T, dist, keys string) {
	const plugin = "packer-plugin-strongroom_v9.8.7_x5.0_linux_amd64"
	const pluginForWindows = "packer-plugin-strongroom_v9.8.7_x5.0_windows_amd64"
	covered := []string{"hostcheck-9.8.7-1.aarch64.rpm", "hostcheck-9.8.7-1.x86_64.rpm", "hostcheck_9.8.7_amd64.deb", "hostcheck_9.8.7_arm64.deb",
		"imagebuild_9.8.7_linux_amd64.zip", plugin + ".zip", "imagebuild_9.8.7_windows_amd64.zip", pluginForWindows + ".zip", "strongroom_9.8.7_linux_amd64.tar.gz"}
	want := append([]string{checksums, checksums + ".sig"}, covered...)
	slices.Sort(want)
	if got := plugintest.Entries(t, dist); got != strings.Join(want, " ") {
		t.Errorf("the release has %q, want %q", got, want)
	}

	sh := docstest.NewShell(t, t.TempDir(), systemPath, "DIST="+dist, "KEYS="+keys)
	sh.Do(`cd "$DIST"; gpgv --keyring "$KEYS/key.gpg" ` + checksums + ".sig " + checksums)
	checked := sh.Do("sha256sum --strict -c " + checksums)
	for _, name := range covered {
		if !strings.Contains(checked, name+": OK") {
			t.Errorf("the checksums do not cover %s:\n%s", name, checked)
		}
	}
	for archive, program := range map[string]string{
		plugin + ".zip": plugin, "imagebuild_9.8.7_linux_amd64.zip": "imagebuild",
		pluginForWindows + ".zip": pluginForWindows + ".exe", "imagebuild_9.8.7_windows_amd64.zip": "imagebuild.exe",
	} {
		if names := sh.Do("unzip -Z1 " + archive); !slices.Contains(strings.Fields(names), program) {
			t.Errorf("%s has no %s: %s", archive, program, names)
		}
	}
}

// useArchive ends without the program hostcheck, so that imagebuild must take the one that it contains.
func useArchive(t *testing.T, dist string) {
	sh := docstest.NewShell(t, t.TempDir(), systemPath, "DIST="+dist, "STRONGROOM_CACHE="+must.Get(image.UserCache()))
	sh.Do(`tar --strip-components=1 -xzf "$DIST"/strongroom_*.tar.gz; ls share/doc/*/modules.gz lib/systemd/system/hostcheck.service`)
	for _, program := range []string{"imagebuild", "hostcheck"} {
		if got := sh.Do("bin/" + program + " version"); !strings.Contains(got, "9.8.7") {
			t.Errorf("%s says %s", program, got)
		}
	}
	sh.Do("rm bin/hostcheck")
	sh.Do("bin/imagebuild metal --distribution debian/trixie --url https://srv.example/node --disk /dev/disk/by-id/ata-1" +
		" --server /bin/busybox --image-version 1.0.0 --output node")
	sh.Do("test -s node/manifest.json")
}
