//go:build bake

package answerfile

import (
	"encoding/pem"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/strongroom/strongroom/hardening"
	"github.com/strongroom/strongroom/internal/catalogue/control"
	"github.com/strongroom/strongroom/internal/catalogue/distribution"
	"github.com/strongroom/strongroom/internal/catalogue/overlay"
	"github.com/strongroom/strongroom/internal/catalogue/server"
	"github.com/strongroom/strongroom/internal/harden"
	"github.com/strongroom/strongroom/internal/image"
	"github.com/strongroom/strongroom/internal/image/imagetest"
	"github.com/strongroom/strongroom/internal/testkit/nstest"
)

// bench is a bundle behind a server, and a tree that an installer has made.
type bench struct {
	tree, served, hostcheck string
	config                  Config
	server                  *httptest.Server
	change                  func(w http.ResponseWriter, r *http.Request) bool // answers in place of the server
}

// newBench needs root: the script mounts.
func newBench(t *testing.T) *bench {
	t.Helper()
	if os.Geteuid() != 0 {
		t.Skip("needs root: it mounts below the tree, as an installer does")
	}
	dir, err := os.MkdirTemp("/var/tmp", "strongroom-metal-")
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { os.RemoveAll(dir) })
	b := &bench{tree: filepath.Join(dir, "tree"), served: filepath.Join(dir, "served"), hostcheck: imagetest.Hostcheck(t)}
	b.server = httptest.NewTLSServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if b.change == nil || !b.change(w, r) {
			http.FileServer(http.Dir(b.served)).ServeHTTP(w, r)
		}
	}))
	b.server.Config.ErrorLog = slog.NewLogLogger(slog.DiscardHandler, slog.LevelError)
	t.Cleanup(b.server.Close)
	b.config = config(t, "debian/bookworm")
	b.config.URL, b.config.root = b.server.URL, b.tree
	b.config.CA = string(pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: b.server.Certificate().Raw}))
	b.render(t)
	return b
}

// render writes the bundle anew.
func (b *bench) render(t *testing.T) {
	t.Helper()
	catalogue, err := hardening.Load()
	if err != nil {
		t.Fatal(err)
	}
	stated, err := catalogue.Compile(control.Profile{Server: "vault", Platform: "metal", Layout: distribution.Installed, Distribution: b.config.Distribution.ID})
	if err != nil {
		t.Fatal(err)
	}
	sum, err := stated.Digest()
	if err != nil {
		t.Fatal(err)
	}
	bundle, err := Make(b.config, harden.Spec{
		Overlay:  func(distribution.Distribution) (*overlay.Tree, error) { return stated.Overlay() },
		Programs: []image.Binary{{Source: b.hostcheck, Path: server.Products[0].Binary}, {Source: b.hostcheck, Path: "/usr/bin/hostcheck"}},
		Accounts: []string{"vault"}, Name: "test", Version: "1.0.0",
	}, sum)
	if err != nil {
		t.Fatal(err)
	}
	if _, err := Write(b.served, bundle); err != nil {
		t.Fatal(err)
	}
}

// install runs the script in a mount namespace, by a shell such as an installer has.
func (b *bench) install(t *testing.T, shell ...string) (string, error) {
	t.Helper()
	argv := append([]string{"sh", "-c", `mount --bind "$0" "$0" && exec "$@"`, b.tree}, shell...)
	out, err := nstest.Command(t.Context(), nstest.Mount, append(argv, filepath.Join(b.served, ScriptName))...).CombinedOutput()
	return string(out), err
}

// kernel puts into the tree what a machine boots from.
func (b *bench) kernel(t *testing.T) {
	t.Helper()
	for _, name := range []string{"boot/vmlinuz-6.1.0", "boot/initrd.img-6.1.0", "boot/grub/grub.cfg", "boot/efi/EFI/BOOT/BOOTX64.EFI"} {
		file := filepath.Join(b.tree, name)
		if err := os.MkdirAll(filepath.Dir(file), 0o755); err != nil {
			t.Fatal(err)
		}
		if err := os.WriteFile(file, []byte("boots"), 0o644); err != nil {
			t.Fatal(err)
		}
	}
}

// bootable lists what the tree could boot from.
func (b *bench) bootable(t *testing.T) []string {
	t.Helper()
	var found []string
	err := filepath.WalkDir(filepath.Join(b.tree, "boot"), func(path string, d os.DirEntry, err error) error {
		if err == nil && !d.IsDir() {
			found = append(found, path)
		}
		return err
	})
	if err != nil {
		t.Fatal(err)
	}
	return found
}

// secretKey is the shape of a private key, and none.
const secretKey = "-----BEGIN " + "PRIVATE KEY-----\nMC4CAQAwBQYDK2VwBCIEIJ1hsZ3v/VpguoRK9JLsLMREScVpezJpGXA7rAMcrn9g\n-----END " + "PRIVATE KEY-----\n"

// Each error is reported, stops the installation, and leaves a disk that does not boot.
func TestInstallScriptFails(t *testing.T) {
	b := newBench(t)
	shells := map[string][]string{"dash": {"dash"}, "busybox": {"busybox", "sh"}, "bash": {"bash", "--posix"}}
	flip := func(name string) func(w http.ResponseWriter, r *http.Request) bool {
		return func(w http.ResponseWriter, r *http.Request) bool {
			if r.URL.Path != "/"+name {
				return false
			}
			content, err := os.ReadFile(filepath.Join(b.served, name))
			if err != nil {
				t.Error(err)
			}
			content[len(content)/2] ^= 1
			w.Write(content)
			return true
		}
	}
	plain := httptest.NewServer(http.FileServer(http.Dir(b.served)))
	defer plain.Close()
	for name, c := range map[string]struct {
		change func(w http.ResponseWriter, r *http.Request) bool
		size   string // of the disk
		url    string
		ca     string
		says   string
	}{
		"one byte of the overlay":   {change: flip(OverlayName), says: "overlay.tar: SHA-256 is "},
		"one byte of the hardening": {change: flip(KitName), says: "hardening.tar: SHA-256 is "},
		"one byte of hostcheck":     {change: flip("hostcheck"), says: "hostcheck: SHA-256 is "},
		"not there":                 {change: func(w http.ResponseWriter, r *http.Request) bool { http.NotFound(w, r); return true }, says: "cannot download"},
		"leads to http": {change: func(w http.ResponseWriter, r *http.Request) bool {
			http.Redirect(w, r, plain.URL+r.URL.Path, http.StatusFound)
			return true
		}, says: "serve them without redirects"},
		"server down":       {url: "https://127.0.0.1:1", says: "cannot download https://127.0.0.1:1/overlay.tar"},
		"another authority": {ca: "none", says: "cannot download"},
		"full disk":         {size: "8m", says: "cannot download"},
		"no system":         {says: "packages.sh failed (status"},
	} {
		t.Run(name, func(t *testing.T) {
			was := b.config
			defer func() { b.config, b.change = was, nil }()
			if c.url != "" {
				b.config.URL = c.url
			}
			if c.ca != "" {
				b.config.CA = otherAuthority
			}
			b.render(t)
			b.change = c.change
			for shell, argv := range shells {
				if _, err := exec.LookPath(argv[0]); err != nil {
					t.Errorf("%s is not here: make deps", shell)
					continue
				}
				os.RemoveAll(b.tree)
				if err := os.MkdirAll(filepath.Join(b.tree, "usr"), 0o755); err != nil {
					t.Fatal(err)
				}
				for _, d := range []string{"dev", "proc", "sys", "run"} {
					if err := os.MkdirAll(filepath.Join(b.tree, d), 0o755); err != nil {
						t.Fatal(err)
					}
				}
				b.kernel(t)
				var out string
				var err error
				if c.size == "" {
					out, err = b.install(t, argv...)
				} else {
					// The work directory is on a disk that has no room.
					script := `mkdir "$1"/full && mount -t tmpfs -o size="$2" none "$1"/full && cp -a "$1"/usr "$1"/boot "$1"/full/ && mount --move "$1"/full "$1" && shift 2 && "$@"; result=$?; [ ! -e "$TREE/boot/vmlinuz-6.1.0" ] || exit 0; exit $result`
					cmd := nstest.Command(t.Context(), nstest.Mount, append([]string{"sh", "-c", script, "sh", b.tree, c.size}, append(argv, filepath.Join(b.served, ScriptName))...)...)
					cmd.Env = append(os.Environ(), "TREE="+b.tree)
					var text []byte
					text, err = cmd.CombinedOutput()
					out = string(text)
					os.RemoveAll(filepath.Join(b.tree, "boot")) // the disk was another one, and the shell has looked
					os.MkdirAll(filepath.Join(b.tree, "boot"), 0o755)
				}
				if err == nil || !strings.Contains(out, c.says) || !strings.Contains(out, "INSTALLATION FAILED") {
					t.Errorf("%s: %v, want %q: %s", shell, err, c.says, out)
				}
				if left := b.bootable(t); len(left) > 0 {
					t.Errorf("%s: it could boot from %q", shell, left)
				}
				if _, err := os.Lstat(filepath.Join(b.tree, ".strongroom-install")); err == nil {
					t.Errorf("%s: downloaded files are left", shell)
				}
			}
		})
	}
}
