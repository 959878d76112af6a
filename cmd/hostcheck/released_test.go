package main

import (
	"errors"
	"io/fs"
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"testing"

	"github.com/strongroom/strongroom/internal/agent/operator"
	"github.com/strongroom/strongroom/internal/catalogue/baseline"
	"github.com/strongroom/strongroom/internal/catalogue/check"
	"github.com/strongroom/strongroom/internal/catalogue/check/checktest"
	"github.com/strongroom/strongroom/internal/catalogue/control"
	"github.com/strongroom/strongroom/internal/catalogue/distribution"
	"github.com/strongroom/strongroom/internal/catalogue/feature"
	"github.com/strongroom/strongroom/internal/catalogue/host"
	"github.com/strongroom/strongroom/internal/catalogue/host/capture"
	"github.com/strongroom/strongroom/internal/catalogue/host/hosttest"
	"github.com/strongroom/strongroom/internal/catalogue/host/nft"
	"github.com/strongroom/strongroom/internal/catalogue/overlay"
	"github.com/strongroom/strongroom/internal/catalogue/unitfile"
	"github.com/strongroom/strongroom/internal/conventions/surface"
	"github.com/strongroom/strongroom/internal/node/nodetest"
	"github.com/strongroom/strongroom/internal/testkit/certtest"
	"github.com/strongroom/strongroom/internal/testkit/must"
	"github.com/strongroom/strongroom/internal/testkit/nstest"
	"github.com/strongroom/strongroom/systemd"
)

// oldNodeConfig uses only what the oldest managed release has.
const oldNodeConfig = `
cluster { name = "prod-eu1" }
api_addr     = "https://NAME:8200"
cluster_addr = "https://10.1.2.3:8201"
join {
  leader { address = "https://10.1.2.7:8200" }
}
seal "transit" {
  address  = "https://10.3.0.9:8200"
  key_name = "unseal"
  token    = "credential:strongroom.seal.token"
}
auth "cert" {}
telemetry { statsd_address = "10.3.0.5:8125" }
snapshot {
  recipients = ["age1mzl23z83037m3mv3l7uvjnwjzc37j53yenl833232ax458x0vvpsqqp3gr"]
  sink "file" {}
}
firewall {
  api_clients   = ["10.0.0.0/8", "2001:db8::/32"]
  cluster_peers = ["10.1.2.0/24"]
  monitoring    = ["10.9.0.5"]
  egress        = ["10.3.0.0/16"]
}
`

// A host that a release hardened gets today's hostcheck, and boots. The files are those that the release wrote, the firewall is the kernel's, and
// the configuration is what the command writes. The other facts of the running system are derived from the release's baseline.
func TestOldHostsAreConfiguredAndPass(t *testing.T) {
	for _, release := range surface.Releases(t) {
		for name, files := range release.Overlays {
			t.Run(release.Commit+"/"+name, func(t *testing.T) {
				t.Parallel()
				h := newOldHost(t, files)
				h.configure(t, "vault-1.example.net")
				h.passes(t, h.node, control.StageBoot, control.StageRun, control.StageMember)

				// Only a tree shows whether the units of today's package have what the old baseline requires of them.
				h.passes(t, h.withFiles(t, checktest.Tree(t, h.baseline)), control.StageImage)
			})
		}
	}
}

// The facts here are those of a real boot of the release, with its systemd and its kernel.
func TestOldBootPassesWithTodaysConfiguration(t *testing.T) {
	for _, release := range surface.Releases(t) {
		t.Run(release.Commit, func(t *testing.T) {
			t.Parallel()
			recording, err := capture.ReplayBytes(release.Boot)
			must.NoError(t, err)
			h := newOldHost(t, release.Overlays["vault-debian13"])
			h.configure(t, "node-1.lab") // the name in the recorded certificate
			content, err := recording.ReadFile(baseline.Path)
			must.NoError(t, err)
			h.baseline, h.digest, err = baseline.DecodeBytes(content)
			must.NoError(t, err)
			config := checktest.Product(t, h.baseline.Profile).Config
			h.passes(t, capture.Tapped(recording, func(method, argument string, value any, err error) (any, error) {
				// The release did not record what only later ones read.
				missing := errors.Is(err, host.ErrNotRecorded)
				switch {
				case method == "ReadFile" && (missing || argument == config):
					return h.node.ReadFile(argument)
				case method == "Stat" && missing:
					return h.node.Stat(argument)
				case method == "Lstat" && missing:
					return h.node.Lstat(argument)
				case method == "ReadDir" && missing:
					return h.node.ReadDir(argument)
				}
				return value, err
			}), control.StageBoot, control.StageRun)
		})
	}
}

func TestPackageAndProgramRefuseOnlyHostsThatAreTooOld(t *testing.T) {
	refusals := func(content []byte) (ofPackage string, ofProgram error) {
		b, _, err := baseline.DecodeBytes(content)
		must.NoError(t, err)
		root := t.TempDir()
		must.NoError(t, os.MkdirAll(filepath.Dir(root+baseline.Path), 0o755))
		must.NoError(t, os.WriteFile(root+baseline.Path, content, 0o644))
		script := exec.Command("../../packaging/preinstall", "upgrade")
		script.Env = append(os.Environ(), "DPKG_ROOT="+root)
		out, err := script.CombinedOutput()
		if (err != nil) != (len(out) > 0) {
			t.Errorf("the script ends with %v after %q", err, out)
		}
		return string(out), b.CheckRelease()
	}
	for _, release := range surface.Releases(t) {
		for name, files := range release.Overlays {
			at := slices.IndexFunc(files, func(f overlay.Fragment) bool { return f.Path == baseline.Path })
			if said, err := refusals(files[at].Content); err != nil || said != "" {
				t.Errorf("%s of %s: got %v and %q", name, release.Commit, err, said)
			}
		}
	}
	said, err := refusals(surface.Data(t, "baseline.json")) // of the first release
	if !errors.Is(err, feature.ErrTooOld) {
		t.Fatalf("got %v", err)
	}
	if refusal := operator.ErrorOf(err); said != refusal.Message+"\nhint: "+refusal.Hint+"\n" {
		t.Errorf("the package says %q, and the program %q", said, refusal)
	}
}

// oldHost is a running host with the overlay of a release.
type oldHost struct {
	files    []overlay.Fragment
	baseline *baseline.Baseline
	digest   string
	node     *hosttest.Host
}

func newOldHost(t *testing.T, files []overlay.Fragment) *oldHost {
	t.Helper()
	h := &oldHost{files: files}
	at := slices.IndexFunc(files, func(f overlay.Fragment) bool { return f.Path == baseline.Path })
	if at < 0 {
		t.Fatal("the overlay contains no baseline")
	}
	var err error
	h.baseline, h.digest, err = baseline.DecodeBytes(files[at].Content)
	must.NoError(t, err)
	h.node = h.withFiles(t, checktest.Node(t, h.baseline))
	if parameters := h.baseline.Profile.Parameters; parameters["tls_min_version"] == "tls13" {
		listener := checktest.TLSListener()
		listener.Versions[2] = host.TLSVersion{Version: "1.2", Reason: listener.Versions[1].Reason}
		h.node.SetTLSListener("127.0.0.1:"+parameters["api_port"], listener)
	}
	return h
}

// withOverlay adds the release's files to a host.
func (h *oldHost) withOverlay(to *hosttest.Host) *hosttest.Host {
	for _, f := range h.files {
		switch {
		case f.Mode.IsDir():
			if _, err := to.Lstat(f.Path); err != nil {
				to.Directory(f.Path, f.Mode)
			}
		case f.Target != "":
			to.Symlink(f.Path, f.Target)
		default:
			to.File(f.Path, string(f.Content)).Chmod(f.Path, f.Mode).Chown(f.Path, uint32(f.UID), uint32(f.GID))
		}
	}
	return to
}

// withFiles adds the release's files to a host. On a machine with a package manager, today's package then replaces hostcheck's units, as
// tools/install lists them.
func (h *oldHost) withFiles(t *testing.T, to *hosttest.Host) *hosttest.Host {
	t.Helper()
	h.withOverlay(to)
	if h.baseline.Profile.Layout != distribution.Installed {
		return to
	}
	units, err := fs.Glob(systemd.Files, "usr/lib/systemd/system/hostcheck*")
	must.NoError(t, err)
	for _, name := range append(units, "usr/lib/tmpfiles.d/strongroom.conf") {
		if slices.Contains([]string{".path", ".service", ".socket", ".timer", ".conf"}, filepath.Ext(name)) {
			content, err := fs.ReadFile(systemd.Files, name)
			must.NoError(t, err)
			to.File("/"+name, string(content))
		}
	}
	return to
}

// configure runs `hostcheck configure` on the release's files and firewall, and gives the node what it has written.
func (h *oldHost) configure(t *testing.T, name string) {
	t.Helper()
	root := t.TempDir()
	checktest.WriteTree(t, root, h.withFiles(t, checktest.Tree(t, h.baseline)))
	h.createDirectories(t, root)
	credentials := nodetest.WriteCredentials(t, nodetest.Credentials(certtest.NewCA(t, certtest.Today()), strings.Replace(oldNodeConfig, "NAME", name, 1), name))
	must.NoError(t, os.WriteFile(filepath.Join(credentials, "strongroom.seal.token"), []byte("a token\n"), 0o400))
	must.NoError(t, os.Rename(credentials, filepath.Join(root, "credentials")))
	installSelf(t, filepath.Join(root, "usr/bin/hostcheck"))
	before := listFiles(t, root)

	nstest.EnterNewNetwork(t) // the commands below inherit it
	if out, err := exec.Command("nft", "-f", filepath.Join(root, "etc/nftables.conf")).CombinedOutput(); err != nil {
		t.Fatalf("nft: %v (apt-get install nftables)\n%s", err, out)
	}
	for range 2 { // the second run finds the node id
		cmd := exec.Command("/usr/bin/hostcheck", "configure")
		cmd.Path, cmd.Dir, cmd.Env = "/usr/bin/hostcheck", "/", []string{"CREDENTIALS_DIRECTORY=/credentials"}
		cmd.SysProcAttr = &syscall.SysProcAttr{Chroot: root}
		if out, err := cmd.CombinedOutput(); err != nil {
			t.Fatalf("hostcheck configure: %v\n%s", err, out)
		}
	}
	if out, err := exec.Command("nft", "list", "set", "inet", "strongroom", "monitoring4").CombinedOutput(); err != nil || !strings.Contains(string(out), "10.9.0.5") {
		t.Errorf("the firewall does not admit monitoring: %v\n%s", err, out)
	}
	ruleset, err := nft.Read(t.Context())
	must.NoError(t, err)
	h.node.SetRuleset(ruleset).Remove(checktest.Product(t, h.baseline.Profile).Config)

	writable := h.writable(t)
	after := listFiles(t, root)
	for _, p := range slices.Sorted(maps.Keys(after)) {
		if old, existed := before[p]; existed && os.SameFile(old, after[p]) {
			continue
		}
		if !slices.ContainsFunc(writable, func(dir string) bool { return strings.HasPrefix(p, dir+"/") }) {
			t.Errorf("configure wrote %s, but its unit on this host may write only to %s", p, writable)
		}
		h.copyFile(t, root, p, after[p])
	}
}

// createDirectories does what systemd-tmpfiles does for the overlay's lines "d PATH MODE USER GROUP".
func (h *oldHost) createDirectories(t *testing.T, root string) {
	t.Helper()
	for _, f := range h.files {
		for line := range strings.Lines(string(f.Content)) {
			if words := strings.Fields(line); filepath.Dir(f.Path) == "/usr/lib/tmpfiles.d" && len(words) > 2 && words[0] == "d" {
				mode, err := strconv.ParseUint(words[2], 8, 32)
				must.NoError(t, err)
				must.NoError(t, os.MkdirAll(filepath.Join(root, words[1]), fs.FileMode(mode)))
			}
		}
	}
}

// writable lists the directories in which the release's unit lets configure write. The release's AppArmor profile allows the same ones.
func (h *oldHost) writable(t *testing.T) []string {
	t.Helper()
	unit, err := unitfile.Load(h.withOverlay(hosttest.New()), "hostcheck-configure.service")
	must.NoError(t, err)
	var dirs []string
	for _, s := range unit.Assignments("Service", "ReadWritePaths") {
		dirs = append(dirs, strings.Fields(s.Value)...)
	}
	return dirs
}

func (h *oldHost) copyFile(t *testing.T, root, p string, info fs.FileInfo) {
	t.Helper()
	switch {
	case info.IsDir():
		h.node.Directory(p, info.Mode())
	case info.Mode()&fs.ModeSymlink != 0:
		target, err := os.Readlink(filepath.Join(root, p))
		must.NoError(t, err)
		h.node.Remove(p).Symlink(p, target)
	default:
		content, err := os.ReadFile(filepath.Join(root, p))
		must.NoError(t, err)
		h.node.File(p, string(content)).Chmod(p, info.Mode())
	}
	owner := info.Sys().(*syscall.Stat_t)
	h.node.Chown(p, owner.Uid, owner.Gid)
}

// passes reports each must control of the release that does not pass, and each control of any severity that objects to the configuration.
func (h *oldHost) passes(t *testing.T, on host.Host, stages ...control.Stage) {
	t.Helper()
	for _, stage := range stages {
		r := check.Run(t.Context(), h.baseline, h.digest, on, stage, check.Options{})
		for _, c := range r.Controls {
			for _, o := range c.Observations {
				if (o.Outcome == control.Fail || o.Outcome == control.Unknown) && (c.Control.Severity == control.Must || o.Resource.Kind == "vault_config") {
					t.Errorf("stage %s: %s is %s: %s: want %s, got %s, error %v", stage, c.Control.ID, o.Outcome, o.Source, o.Want, o.Got, o.Err)
				}
			}
		}
		if r.Verdict != check.Pass {
			t.Fatalf("the verdict at stage %s is %s", stage, r.Verdict)
		}
	}
}

// installSelf puts the test's program, which is hostcheck under that name, at a path.
func installSelf(t *testing.T, to string) {
	t.Helper()
	self, err := os.Executable()
	must.NoError(t, err)
	must.NoError(t, os.Remove(to))
	if os.Link(self, to) != nil { // on another file system
		must.NoError(t, exec.Command("cp", self, to).Run())
	}
}

func listFiles(t *testing.T, root string) map[string]fs.FileInfo {
	t.Helper()
	files := map[string]fs.FileInfo{}
	must.NoError(t, filepath.Walk(root, func(p string, info fs.FileInfo, err error) error {
		files[strings.TrimPrefix(p, root)] = info
		return err
	}))
	return files
}
