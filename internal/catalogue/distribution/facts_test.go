package distribution_test

import (
	"fmt"
	"maps"
	"os"
	"slices"
	"strings"
	"testing"

	"go.yaml.in/yaml/v4"

	"github.com/strongroom/strongroom/internal/catalogue/check"
	"github.com/strongroom/strongroom/internal/catalogue/check/checktest"
	"github.com/strongroom/strongroom/internal/catalogue/control"
	"github.com/strongroom/strongroom/internal/catalogue/distribution"
	"github.com/strongroom/strongroom/internal/catalogue/host/hosttest"
)

// facts describe a stock machine of a distribution, as far as the catalogue concerns it: testdata/ID.yaml.
type facts struct {
	From      []string            `yaml:"from"` // addresses of what was read
	OSRelease map[string]string   `yaml:"os_release"`
	Core      []string            `yaml:"core"` // what a kickstart installs, for the tests of the answer files
	Packages  map[string]files    `yaml:"packages"`
	Accounts  []string            `yaml:"accounts"`
	Members   map[string]string   `yaml:"members"` // of groups
	Sysctl    map[string][]string `yaml:"sysctl"`  // files below /usr/lib/sysctl.d, with the lines that the catalogue sets too
}

// files of a package.
type files struct {
	Programs []string `yaml:"programs"`
	Units    []string `yaml:"units"` // that start with the machine
	// Activates are the services that D-Bus starts for it at every boot. No link shows them, so only the gate would find them.
	Activates []string `yaml:"activates"`
}

func readFacts(t *testing.T, d distribution.Distribution) facts {
	t.Helper()
	file, err := os.Open("testdata/" + strings.ReplaceAll(d.ID, "/", "-") + ".yaml")
	if err != nil {
		t.Fatal(err)
	}
	defer file.Close()
	var f facts
	decoder := yaml.NewDecoder(file)
	decoder.KnownFields(true)
	if err := decoder.Decode(&f); err != nil {
		t.Fatalf("%s: %v", file.Name(), err)
	}
	if len(f.From) == 0 || len(f.Packages) == 0 || len(f.Accounts) == 0 {
		t.Fatalf("%s: from, packages or accounts are missing", file.Name())
	}
	return f
}

// A stock machine passes once the provisioner has installed the overlay and removed packages.
func TestStockMachinePasses(t *testing.T) {
	for _, d := range distribution.All() {
		t.Run(strings.ReplaceAll(d.ID, "/", "-"), func(t *testing.T) {
			stock := readFacts(t, d)
			var release strings.Builder
			for name, value := range stock.OSRelease {
				fmt.Fprintf(&release, "%s=%q\n", name, value)
			}
			if found, err := distribution.Detect(release.String()); err != nil || found.ID != d.ID {
				t.Errorf("its os-release is that of %q: %v", found.ID, err)
			}
			if failed := failures(t, d, stock); failed == "" {
				t.Error("it passes even before packages are removed")
			}
			maps.DeleteFunc(stock.Packages, func(name string, _ files) bool {
				return slices.Contains(d.Packages.Forbidden, name) || slices.Contains(d.Packages.Session, name)
			})
			if failed := failures(t, d, stock); failed != "" {
				t.Error(failed)
			}
		})
	}
}

// failures checks a tree with the overlay of the distribution and the given facts, and lists what fails.
func failures(t *testing.T, d distribution.Distribution, stock facts) string {
	t.Helper()
	profile := checktest.Profile()
	profile.Layout, profile.Distribution = distribution.Installed, d.ID
	b := checktest.Compile(t, profile)
	h := checktest.Tree(t, b)
	for _, p := range stock.Packages {
		for _, name := range p.Programs {
			h.File("/usr/bin/"+name, "ELF")
		}
		for _, name := range slices.Concat(p.Units, p.Activates) {
			unit := "/usr/lib/systemd/system/" + name
			if _, err := h.Lstat(unit); err != nil {
				h.File(unit, "[Service]\nExecStart=/usr/bin/true\n")
			}
			h.Symlink("/usr/lib/systemd/system/multi-user.target.wants/"+name, "../"+name)
		}
	}
	for i, name := range stock.Accounts {
		appendTo(t, h, "/etc/passwd", fmt.Sprintf("%s:x:%d:%[2]d::/:/usr/sbin/nologin\n", name, 100+i))
		appendTo(t, h, "/etc/shadow", name+":*:19675::::::\n")
	}
	for group, member := range stock.Members {
		appendTo(t, h, "/etc/group", group+":x:99:"+member+"\n")
	}
	for name, lines := range stock.Sysctl {
		h.File("/usr/lib/sysctl.d/"+name, strings.Join(lines, "\n")+"\n")
	}
	var out strings.Builder
	for _, c := range check.Run(t.Context(), b, "digest", h, control.StageImage, check.Options{}).Controls {
		for _, o := range c.Observations {
			if o.Outcome == control.Fail || o.Outcome == control.Unknown {
				fmt.Fprintf(&out, "%s %s: %s: want %s, got %s (%v)\n", c.Control.ID, o.Outcome, o.Source, o.Want, o.Got, o.Err)
			}
		}
	}
	return out.String()
}

// appendTo appends a line to a file, which keeps mode and owner.
func appendTo(t *testing.T, h *hosttest.Host, path, line string) {
	t.Helper()
	info, err := h.Lstat(path)
	if err != nil {
		t.Fatal(err)
	}
	content, err := h.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	h.File(path, string(content)+line).Chmod(path, info.Mode.Perm()).Chown(path, info.UID, info.GID)
}
