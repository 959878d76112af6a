//go:build bake && slow

package answerfile

import (
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/strongroom/strongroom/internal/harden/hardentest"
)

// The files of Debian's and Ubuntu's installers run their scripts on a tree where those installers have it. Ubuntu's tree is Debian with another os-release.
func TestLastAct(t *testing.T) {
	for _, id := range []string{"ubuntu/noble", "debian/bookworm"} {
		t.Run(strings.ReplaceAll(id, "/", "-"), func(t *testing.T) {
			b := newBench(t)
			b.use(t, id)
			hardentest.Unpack(t, b.tree)
			if out, err := exec.Command("chroot", b.tree, "userdel", "--remove", "build").CombinedOutput(); err != nil {
				t.Fatalf("%v: %s", err, out)
			}
			b.kernel(t)
			if id == "ubuntu/noble" {
				b.put(t, "usr/lib/os-release", "NAME=Ubuntu\nID=ubuntu\nID_LIKE=debian\nVERSION_ID=24.04\n", 0o644)
			}
			b.installsWithSiteScripts(t)
			b.failsVisibly(t, `sed -i "s/vmlinuz/& mitigations=off/" /target/boot/grub/grub.cfg`, "kernel-defences-not-waived")
			b.kernel(t)
			b.failsVisibly(t, "chroot /target useradd --shell /bin/bash admin", "accounts-known")

			// What was fetched is not what was rendered, or not all of it.
			for name, change := range map[string]func([]byte) []byte{
				"one byte of it": func(c []byte) []byte { c[len(c)/2] ^= 1; return c },
				"nothing of it":  func([]byte) []byte { return nil },
			} {
				for _, file := range []string{OverlayName, ScriptName} {
					b.kernel(t)
					b.change = func(w http.ResponseWriter, r *http.Request) bool {
						if r.URL.Path != "/"+file {
							return false
						}
						content, err := os.ReadFile(filepath.Join(b.served, file))
						if err != nil {
							t.Error(err)
						}
						w.Write(change(content))
						return true
					}
					says := "overlay.tar: SHA-256 is "
					if file == ScriptName {
						says = "strongroom-install.sh: FAILED"
					}
					t.Log(file, name)
					b.failsVisibly(t, "true", says)
				}
			}
		})
	}
}
