package world

import (
	"maps"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"testing"

	"github.com/strongroom/strongroom/internal/catalogue/baseline"
	"github.com/strongroom/strongroom/internal/catalogue/check/checktest"
	"github.com/strongroom/strongroom/internal/catalogue/control"
	"github.com/strongroom/strongroom/internal/catalogue/overlay"
	products "github.com/strongroom/strongroom/internal/catalogue/server"
	"github.com/strongroom/strongroom/internal/image"
	"github.com/strongroom/strongroom/internal/node/slotwriter/slotwritertest"
	"github.com/strongroom/strongroom/internal/testkit/must"
	"github.com/strongroom/strongroom/internal/testkit/servertest"
	"github.com/strongroom/strongroom/internal/testkit/tooltest"
)

// Image is what a [Node] boots: the units of hostcheck and the server, the firewall and the journal of a real overlay,
// on top of this host's /usr. Its baseline keeps only controls that a container can meet.
type Image struct {
	Hostcheck, Server string // the programs
	product           products.Product
	directory         string
	whole             baseline.Baseline     // with all controls
	first             *slotwritertest.Image // see [World.InstallSlots]
}

const units = "/usr/lib/systemd/system/"

var (
	// ownFiles are taken from the overlay. Nothing may be among them that changes the kernel or a disk, because a node
	// shares both with this host.
	ownFiles = regexp.MustCompile(`^(` + units + `([^/]+\.target\.wants/)?(hostcheck|strongroom-rotate|(vault|openbao)(\.service|-recovery))|/etc/nftables.conf$|` +
		`/usr/lib/(tmpfiles\.d|sysusers\.d|systemd/journald\.conf\.d)/|/usr/lib/strongroom/(cmdline\.d/)?[^/]+$)`)
	// hostUnits are taken from this host's systemd.
	hostUnits = []string{
		"basic.target", "sysinit.target", "multi-user.target", "sockets.target", "timers.target", "paths.target",
		"slices.target", "local-fs.target", "network-online.target", "shutdown.target", "umount.target", "final.target",
		"reboot.target", "systemd-reboot.service", "systemd-journald.socket", "systemd-journald-dev-log.socket",
		"systemd-journald.service", "systemd-journal-flush.service",
	}
	// ownControls are the controls of the baseline.
	ownControls = regexp.MustCompile(`^(vault-config-immutable|vault-gated|vault-listener-encrypted|vault-endpoints-authenticated|` +
		`node-not-held|generate-root-closed|recovery-mode-off)$`)
)

// containerFiles adapt the units to a container.
var containerFiles = []overlay.Fragment{
	overlay.Symlink(units+"sysinit.target.wants/systemd-journald.service", "../systemd-journald.service"),
	overlay.Symlink(units+"sysinit.target.wants/systemd-journal-flush.service", "../systemd-journal-flush.service"),
	// A sandbox mounts its own /proc, which would show the boot id of this host.
	overlay.File(units+"service.d/container.conf",
		"[Service]\nBindReadOnlyPaths=/run/boot-id:/proc/sys/kernel/random/boot_id\n"),
	overlay.File("/usr/bin/hostcheck", ""),
	overlay.File("/etc/passwd", "root:x:0:0::/root:/usr/sbin/nologin\nnobody:x:65534:65534::/:/usr/sbin/nologin\n"),
	overlay.File("/etc/group", "root:x:0:\nsystemd-journal:x:101:\nnogroup:x:65534:\n"),
	overlay.File("/etc/nsswitch.conf", "passwd: files\ngroup: files\nhosts: files\n"),
	overlay.Symlink("/etc/os-release", "../usr/lib/os-release"),
}

// Profile returns the default profile for the server of the tests, with further parameters.
func Profile(parameters ...map[string]string) control.Profile {
	profile := checktest.Profile()
	profile.Server = servertest.Product().ID
	for _, more := range parameters {
		maps.Copy(profile.Parameters, more)
	}
	return profile
}

// NewImage renders the overlay of [Profile], for the given programs.
func (w *World) NewImage(hostcheck, server string, parameters ...map[string]string) *Image {
	return w.NewImageOf(Profile(parameters...), ownControls, hostcheck, server)
}

// NewImageOf renders the overlay of a profile. Its baseline also keeps the controls whose ids match.
func (w *World) NewImageOf(profile control.Profile, controls *regexp.Regexp, hostcheck, server string) *Image {
	directory, err := os.MkdirTemp(Directory, "image")
	must.Do(err)
	profile.Parameters = maps.Clone(profile.Parameters)
	profile.Parameters[image.LinkingParameter] = image.Linking(server) // as in a bake
	b := checktest.Compile(w.t, profile)
	tree, err := b.Overlay()
	must.Do(err)
	files := slices.DeleteFunc(tree.Fragments(), func(f overlay.Fragment) bool {
		return !ownFiles.MatchString(f.Path) || f.Mode.IsDir()
	})
	whole := *b
	b.Controls = slices.DeleteFunc(slices.Clone(b.Controls), func(c control.Control) bool {
		return !ownControls.MatchString(c.ID) && !controls.MatchString(c.ID)
	})
	short, err := b.JSON()
	must.Do(err)
	files = append(files, overlay.File(baseline.Path, string(short)))
	product := must.Get(products.Find(profile.Server))
	files = append(files, overlay.File(product.Binary, ""))
	for _, name := range hostUnits {
		content, err := os.ReadFile(units + name)
		must.Do(err)
		files = append(files, overlay.File(units+name, string(content)))
	}
	for _, f := range slices.Concat(files, containerFiles) {
		put(directory, f)
	}
	w.Shell(`systemd-sysusers --root=$1 && cp /etc/protocols /etc/services $1/etc`, directory)
	return &Image{Hostcheck: hostcheck, Server: server, product: product, directory: directory, whole: whole}
}

// CheckAllControls gives the agents the work of a real node. Controls that a container may not meet lose their power to
// close the gate.
func (i *Image) CheckAllControls() {
	b := i.whole
	b.Controls = slices.Clone(b.Controls)
	for n, c := range b.Controls {
		if !ownControls.MatchString(c.ID) {
			b.Controls[n].Severity = control.Should
		}
	}
	i.Add(baseline.Path, must.Get(b.JSON()), 0o644)
}

// RotateAuditLog has the nodes rotate their audit files.
func (i *Image) RotateAuditLog() {
	put(i.directory, overlay.Symlink(units+"timers.target.wants/strongroom-rotate.timer", "../strongroom-rotate.timer"))
	put(i.directory, overlay.Symlink(units+"paths.target.wants/strongroom-rotate.path", "../strongroom-rotate.path"))
	// This sandbox has no /proc/sys, so the boot id cannot be mounted there.
	put(i.directory, overlay.File(units+"strongroom-rotate.service.d/container.conf", "[Service]\n"))
}

func put(directory string, f overlay.Fragment) {
	name := filepath.Join(directory, f.Path)
	must.Do(os.MkdirAll(filepath.Dir(name), 0o755))
	if f.Target != "" {
		must.Do(os.Symlink(f.Target, name))
	} else {
		must.Do(os.WriteFile(name, f.Content, f.Mode))
	}
}

// Add puts a file into the image, below /usr or /etc. Nodes see it from their next boot.
func (i *Image) Add(name string, content []byte, mode os.FileMode) {
	name = filepath.Join(i.directory, name)
	must.Do(os.MkdirAll(filepath.Dir(name), 0o755))
	must.Do(os.WriteFile(name, content, mode))
}

// SetRootHash makes the agents report a root hash, which a rollout compares with that of its image.
func (i *Image) SetRootHash(hash string) {
	i.Add("/etc/cmdline", []byte("roothash="+hash+"\n"), 0o644)
	i.Add(units+"hostcheck.service.d/cmdline.conf", []byte("[Service]\nBindReadOnlyPaths=/etc/cmdline:/proc/cmdline\n"), 0o644)
}

// Build compiles programs of this project, such as "hostcheck", and returns their directory. Call it before [Enter].
func Build(t testing.TB, programs ...string) string {
	t.Helper()
	const variable = "STRONGROOM_WORLD_PROGRAMS"
	if directory := os.Getenv(variable); directory != "" {
		return directory
	}
	var directory string
	for _, name := range programs {
		directory = filepath.Dir(tooltest.Program(t, name))
	}
	must.Do(os.Setenv(variable, directory)) // t.Setenv would forbid parallel subtests
	t.Cleanup(func() { must.Do(os.Unsetenv(variable)) })
	return directory
}
