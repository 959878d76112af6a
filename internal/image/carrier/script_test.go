package carrier

import (
	"bytes"
	"encoding/pem"
	"fmt"
	"net/http"
	"net/http/httptest"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"slices"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/klauspost/compress/zstd"
	"go.yaml.in/yaml/v4"

	"github.com/strongroom/strongroom/internal/base/digest"
	"github.com/strongroom/strongroom/internal/image"
	"github.com/strongroom/strongroom/internal/node/install"
	"github.com/strongroom/strongroom/internal/testkit/must"
)

// installer is a distribution's installer, as far as an early script sees it.
type installer struct {
	file     string
	client   string
	programs string // a list of what it contains; Ubuntu's is a whole server
	commands func(t *testing.T, content string) string
}

var installers = []installer{
	{Kickstart, "curl", "anaconda-programs.txt", func(_ *testing.T, content string) string {
		_, section, _ := strings.Cut(content, "\n%pre --erroronfail\n")
		return strings.TrimSuffix(section, "%end\n")
	}},
	{Preseed, "wget", "debian-installer-programs.txt", func(_ *testing.T, content string) string {
		_, value, _ := strings.Cut(content, "\nd-i partman/early_command string ")
		return strings.ReplaceAll(value, "\\\n", "")
	}},
	{Autoinstall, "curl", "", func(t *testing.T, content string) string {
		var document struct {
			Autoinstall struct {
				Commands []string `yaml:"early-commands"`
			}
		}
		must.NoError(t, yaml.Unmarshal([]byte(content), &document))
		return document.Autoinstall.Commands[0]
	}},
}

// The script may use only these programs and a client. The second group would change this machine, or wait.
var (
	realPrograms = []string{"chmod", "grep", "mkdir", "readlink", "rm", "sh", "sha256sum", "uname"}
	fakePrograms = map[string]string{
		"blkid":  `echo "blkid $*" >>"$CALLS"; exit "${BLKID:-2}"`,
		"mount":  "exit 1",
		"reboot": `echo "reboot $*" >>"$CALLS"`,
		"sleep":  `if [ "$1" = 3600 ]; then echo waits >>"$CALLS"; kill "$PPID"; fi`,
		"sync":   "",
	}
)

func TestTheInstallersContainTheScriptsPrograms(t *testing.T) {
	for _, in := range installers {
		if in.programs == "" {
			continue
		}
		contained := strings.Fields(read(t, "../../harden/answerfile/testdata", in.programs))
		for _, entry := range must.Get(os.ReadDir(in.path(t))) {
			if !slices.Contains(contained, entry.Name()) {
				t.Errorf("%s lacks %s", in.programs, entry.Name())
			}
		}
	}
}

func (in installer) path(t *testing.T) string {
	dir := t.TempDir()
	for _, name := range append([]string{in.client}, realPrograms...) {
		must.NoError(t, os.Symlink(must.Get(exec.LookPath(name)), filepath.Join(dir, name)))
	}
	for name, script := range fakePrograms {
		must.NoError(t, os.WriteFile(filepath.Join(dir, name), []byte("#!/bin/sh\n"+script+"\n"), 0o755))
	}
	return dir
}

// outcome is what a run of the early commands has left.
type outcome struct{ dir, calls, console string }

// run writes a bundle, serves it through change with a private CA, and runs the early commands.
func (in installer) run(t *testing.T, c Config, change func(http.ResponseWriter, *http.Request) bool, variables ...string) outcome {
	scratch := t.TempDir()
	calls := must.Get(os.OpenFile(filepath.Join(scratch, "calls"), os.O_CREATE|os.O_WRONLY|os.O_APPEND, 0o600))
	defer calls.Close()
	server := httptest.NewTLSServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		switch {
		case change != nil && change(w, r):
		case r.URL.Path == "/built":
			fmt.Fprintln(calls, r.Method, r.URL)
		default:
			http.FileServer(http.Dir(c.Output)).ServeHTTP(w, r)
		}
	}))
	defer server.Close()
	c.URL = server.URL + "/"
	c.Callback = server.URL + "/built?token=$1&b=2"
	c.CA = string(pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: server.Certificate().Raw}))
	must.Get(Write(t.Context(), c))

	dir := filepath.Join(scratch, "work")
	commands := in.commands(t, read(t, c.Output, in.file))
	commands = strings.NewReplacer(workDir, dir, ">/dev/console", ">>"+scratch+"/console").Replace(commands)
	shell := exec.CommandContext(t.Context(), "sh", "-c", commands)
	shell.Env = append(variables, "PATH="+in.path(t), "CALLS="+calls.Name(), "LN="+must.Get(exec.LookPath("ln")))
	if out, err := shell.CombinedOutput(); err == nil || len(out) > 0 {
		t.Errorf("the commands have ended by themselves, or written beside the console: %v: %s", err, out)
	}
	return outcome{dir: dir, calls: read(t, scratch, "calls"), console: read(t, scratch, "console")}
}

func forThisMachine(m *image.Result) { m.Architecture = runtime.GOARCH }

const (
	finds     = "hostcheck install-disk carried find\n"
	probes    = "blkid -p -o value -s TYPE -s PTTYPE /dev/example\n"
	writes    = "hostcheck install-disk carried write\n"
	callsBack = "GET /built?token=$1&b=2\n"
	restarts  = "reboot -f\n"
	waits     = "waits\n"
)

func TestEachAnswerFileInstallsOnlyVerifiedDownloads(t *testing.T) {
	for _, in := range installers {
		t.Run(in.file, func(t *testing.T) {
			c := newConfig(t, forThisMachine)
			c.Seed = writeSeed(t, nil, nil)
			c.Disk = "/dev/disk/by-id/ata-EXAMPLE"
			var requests atomic.Int32
			got := in.run(t, c, func(w http.ResponseWriter, r *http.Request) bool {
				// Each file first arrives as something else, and then the server is away.
				switch turn := requests.Add(1) % 3; {
				case turn == 1 && r.URL.Path != "/built":
					fmt.Fprintln(w, `echo forged >>"$CALLS"`)
				case turn != 0:
					w.WriteHeader(http.StatusServiceUnavailable)
				default:
					return false
				}
				return true
			})
			if want := finds + probes + writes + callsBack + restarts + waits; got.calls != want || strings.Contains(got.console, "INSTALLATION FAILED") {
				t.Fatalf("got\n%swant\n%s%s", got.calls, want, got.console)
			}

			order := must.Get(install.ReadCarried(filepath.Join(got.dir, "order.json")))
			content := []byte(read(t, c.Image, "disk.raw")[:fixtureContent])
			want := install.Image{SHA256: digest.Bytes(content), Size: fixtureContent, Disk: fixtureSize}
			if order.Image != want || order.Disk != "id:ata-EXAMPLE" || order.RootHash != rootHash {
				t.Errorf("the order is %+v", order)
			}
			decoder := must.Get(zstd.NewReader(nil))
			defer decoder.Close()
			if !bytes.Equal(must.Get(decoder.DecodeAll([]byte(read(t, got.dir, order.Packed)), nil)), content) {
				t.Error("the image differs")
			}
			if read(t, got.dir, order.Seed) != read(t, c.Seed, "") {
				t.Error("the seed differs")
			}
		})
	}
}

func TestAFailureNeitherCallsBackNorLetsTheInstallerGoOn(t *testing.T) {
	for variable, want := range map[string]string{
		"FAILS=find":  finds + waits,
		"BLKID=8":     finds + probes + waits, // several file systems
		"FAILS=write": finds + probes + writes + waits,
	} {
		for _, in := range installers {
			got := in.run(t, newConfig(t, forThisMachine), nil, variable)
			if got.calls != want || !strings.Contains(got.console, "INSTALLATION FAILED") {
				t.Errorf("%s with %s: got\n%swant\n%s%s", in.file, variable, got.calls, want, got.console)
			}
		}
	}
}

func TestAnImageForAnotherProcessorIsRefused(t *testing.T) {
	other := map[string]string{image.AMD64: image.ARM64, image.ARM64: image.AMD64}[runtime.GOARCH]
	got := installers[0].run(t, newConfig(t, func(m *image.Result) { m.Architecture = other }), nil)
	if got.calls != waits || !strings.Contains(got.console, "the image is for "+machines[other]) {
		t.Errorf("%s%s", got.calls, got.console)
	}
}

func TestAFinishedMachineRestartsWithoutAnAnswerToItsCall(t *testing.T) {
	got := installers[0].run(t, newConfig(t, forThisMachine), func(w http.ResponseWriter, r *http.Request) bool {
		if r.URL.Path == "/built" {
			w.WriteHeader(http.StatusNotFound)
		}
		return r.URL.Path == "/built"
	})
	if got.calls != finds+probes+writes+restarts+waits || !strings.Contains(got.console, "warning: the provisioning system") {
		t.Errorf("%s%s", got.calls, got.console)
	}
}
