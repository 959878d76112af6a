//go:build boot && slow

package boot

import (
	"fmt"
	"net/http"
	"net/netip"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/strongroom/strongroom/internal/node"
	"github.com/strongroom/strongroom/internal/platform/lab/imagelab"
	"github.com/strongroom/strongroom/internal/platform/lab/network"
	"github.com/strongroom/strongroom/internal/platform/lab/qemu"
	"github.com/strongroom/strongroom/internal/plugin/plugintest"
	"github.com/strongroom/strongroom/internal/testkit/docstest"
	"github.com/strongroom/strongroom/internal/testkit/must"
)

// kickstartSite is a reader who has baked the image of the section on answer files.
type kickstartSite struct {
	page *docstest.Guide
	dir  string
	path string // with our programs
}

func TestAnswerFileInstallsTheImage(t *testing.T) {
	t.Parallel()
	site := newKickstartSite(t)
	t.Run("an empty disk", site.installs)
	t.Run("a disk with data, from the site's own file", site.refuses)
}

func newKickstartSite(t *testing.T) kickstartSite {
	bench := plugintest.New(t)
	site := kickstartSite{page: docstest.Follow(t, "docs/standalone/metal.md")}
	site.dir = plugintest.Write(t, fmt.Sprintf(`
source "strongroom-image" "vault" {
  image_version    = "1.0.0"
  output_directory = "out/image"
  hostcheck        = %q
  vault { binary = %q }
  %s
}
build { sources = ["source.strongroom-image.vault"] }
`, bench.Hostcheck, os.Getenv("VAULT_BINARY"), site.page.File("slots {}")))
	programs := t.TempDir()
	must.NoError(t, os.Symlink(bench.Plugin, filepath.Join(programs, "imagebuild")))
	site.path = "PATH=" + programs + ":" + os.Getenv("PATH")
	docstest.NewShell(t, site.dir).Do(`
openssl genpkey -algorithm ed25519 -out strongroom.pem
openssl req -x509 -newkey ed25519 -noenc -subj /CN=config -keyout web.key -out web.pem`)
	if _, status := plugintest.Run(t, bench.Command(t, site.dir, "build", ".")); status != 0 {
		t.Fatal("the bake has failed")
	}
	return site
}

// cell returns the code in the page's table that begins with a text.
func (s kickstartSite) cell(t *testing.T, beginning string) string {
	match := regexp.MustCompile("`(" + regexp.QuoteMeta(beginning) + "[^`]*)`").FindStringSubmatch(s.page.Text)
	if match == nil {
		t.Fatalf("%s lacks %s", s.page.Name, beginning)
	}
	return match[1]
}

// servePlain serves the site's directory at http://host.lab:8080.
func (s kickstartSite) servePlain(t *testing.T, segment *network.Network) {
	listener := must.Get(segment.Listen(netip.AddrPortFrom(network.Host, 8080)))
	server := &http.Server{Handler: http.FileServer(http.Dir(s.dir)), ReadHeaderTimeout: time.Minute}
	go func() { _ = server.Serve(listener) }()
	t.Cleanup(func() { server.Close() })
}

// installs downloads by HTTPS from a server with a private CA, whose first copy of the image is damaged. node.hcl comes
// only from the seed.
func (s kickstartSite) installs(t *testing.T) {
	segment, lease := newSegment(t)
	i := newInstallerMachine(t, segment)
	credentials := must.Get(i.authority.Credentials(imagelab.IdentityOf(lease, imagelab.Services{})))
	config := seedFiles(credentials)["node.hcl"]
	credentials = slices.DeleteFunc(credentials, func(c qemu.Credential) bool { return c.Name == node.CredentialConfig })
	must.NoError(t, os.WriteFile(filepath.Join(s.dir, "node.hcl"), config, 0o600))
	must.NoError(t, os.WriteFile(filepath.Join(s.dir, "web-ca.pem"), i.authority.CA(), 0o600))

	sh := docstest.NewShell(t, s.dir, s.path)
	sh.Do("imagebuild node seed node.hcl --image out/image --output seed.iso")
	sh.Replace("https://srv.example/node", "https://host.lab:8443/foreman --ca web-ca.pem --seed seed.iso")
	sh.Run(s.page.Step("--callback"))
	sh.Do(`sed -i 's|<%= foreman_url("built") %>|https://host.lab:8443/built?token=1\&b=2|' foreman/preseed.cfg`)

	var images, calls atomic.Int32
	files := http.FileServer(http.Dir(s.dir))
	serve(t, segment, i.authority, http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		switch {
		case r.URL.RequestURI() == "/built?token=1&b=2":
			calls.Add(1)
		case strings.HasSuffix(r.URL.Path, ".zst") && images.Add(1) == 1:
			fmt.Fprint(w, "a proxy's page")
		default:
			files.ServeHTTP(w, r)
		}
	}))
	s.servePlain(t, segment)
	arguments := strings.Replace(s.cell(t, "auto=true"), "https://srv.example/node", "http://host.lab:8080/foreman", 1)
	i.setKernel(t, "", arguments, outOfStep, "mirror/country=manual mirror/http/hostname=host.lab mirror/http/directory=/debian")
	other, digest := foreignDisk(t, "OTHER", 64<<20)
	before := digest()

	i.run(t, nil, other)

	if calls.Load() != 1 || images.Load() != 2 {
		t.Errorf("%d calls back and %d downloads of the image, want 1 and 2", calls.Load(), images.Load())
	}
	if digest() != before {
		t.Error("the other disk has changed")
	}
	console := plugintest.ReadFile(t, filepath.Join(i.dir, "installer-console.log"))
	t.Log(console[strings.Index(console, "strongroom: "):])
	if !strings.Contains(console, "is first in the firmware's order") {
		t.Error("the installer has not created a boot entry")
	}
	installed := startAs(t, i.authority, qemu.Config{Network: segment, Disk: i.disk, UUID: qemu.NewUUID(), Credentials: credentials})
	document := verdictOf(t, installed)
	requirePass(t, document)
	if want := plugintest.Manifest(t, filepath.Join(s.dir, "out/image")).RootHash; document.Host.RootHash != want {
		t.Errorf("root hash %s, want %s", document.Host.RootHash, want)
	}
	powerOff(t, installed)
}

// sitePreseed erases the disk without asking, as such files do.
const sitePreseed = `d-i mirror/country string manual
d-i mirror/http/hostname string host.lab
d-i mirror/http/directory string /debian
d-i partman-auto/method string regular
d-i partman-partitioning/confirm_write_new_label boolean true
d-i partman/choose_partition select finish
d-i partman/confirm boolean true
d-i partman/confirm_nooverwrite boolean true
`

func (s kickstartSite) refuses(t *testing.T) {
	segment, _ := newSegment(t)
	i := newInstallerMachine(t, segment)
	sh := docstest.NewShell(t, s.dir, s.path)
	sh.Replace("https://srv.example/node", "http://host.lab:8080/node")
	sh.Run(s.page.Step("--output node"))
	own := sitePreseed + sh.Replaced(s.cell(t, "d-i preseed/include")) + "\n"
	must.NoError(t, os.WriteFile(filepath.Join(s.dir, "site.cfg"), []byte(own), 0o600))
	s.servePlain(t, segment)
	i.setKernel(t, "", "auto=true priority=critical preseed/url=http://host.lab:8080/site.cfg", outOfStep)
	disk, digest := foreignDisk(t, "USED", 10<<30)
	i.disk = disk
	before := digest()

	i.run(t, func(console string) bool {
		failed := strings.Contains(console, "strongroom: INSTALLATION FAILED")
		if failed {
			time.Sleep(patienceAfter) // in which the installer would go on
		}
		return failed
	})

	console := plugintest.ReadFile(t, filepath.Join(i.dir, "installer-console.log"))
	_, last, _ := strings.Cut(console, "strongroom: INSTALLATION FAILED")
	if !strings.Contains(console, "/dev/vda is not modified: it has data: ext4") || strings.Count(last, "\n") != 1 {
		t.Errorf("the installer has not stopped with the reason:\n%s", tail([]byte(console), 3000))
	}
	if digest() != before {
		t.Error("the disk has changed")
	}
}
