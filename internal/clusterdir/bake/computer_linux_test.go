package bake

import (
	"cmp"
	"context"
	"crypto/ed25519"
	"crypto/x509"
	"debug/elf"
	"encoding/pem"
	"fmt"
	"io/fs"
	"log/slog"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/strongroom/strongroom/internal/agent/operator"
	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/clusterdir"
	"github.com/strongroom/strongroom/internal/clusterdir/bake/baketest"
	"github.com/strongroom/strongroom/internal/image"
	"github.com/strongroom/strongroom/internal/image/imagetest"
	"github.com/strongroom/strongroom/internal/image/lock"
	"github.com/strongroom/strongroom/internal/plugin/plugintest"
	"github.com/strongroom/strongroom/internal/testkit/must"
)

// standInPacker derives the root hash from the version and from $HOST_TOOLS.
const standInPacker = `#!/bin/sh -e
[ "$1" != validate ] || eval "$DURING_VALIDATION"
[ "$1" = build ] || exit 0
eval "$DURING_BAKE"
mkdir -p out/image
printf disk >out/image/disk.raw
echo "$4" >out/image/sbom.cdx.json
printf '{"schema": "strongroom.image/v1", "feature_level": 6, "version": "%s", "root_hash": "%.64s", "files": [{"name": "disk.raw", "size": 4}]}' \
	"${4#*=}" "$(echo "$4 $HOST_TOOLS" | sha256sum)" >out/image/manifest.json
eval "$AFTER_BAKE"
`

var rackDraft = clusterdir.ImageDraft{
	Platform: "metal", Formats: []string{"raw", "netboot"}, SecureBoot: true, EncryptedData: true, TwoSlots: true, SignedSeeds: true,
	Source: "netboot {\ninstall_disk = \"rack\"\ninstall_url = \"https://192.0.2.5:8443/\"\n}",
}

// noSite has no machines.
type noSite struct {
	clusterdir.Provider
	sink string // of the backups; empty: a file
}

func (s noSite) NodeConfig(context.Context, *clusterdir.Run, clusterdir.Node) ([]byte, error) {
	const recipient = "age1ql3z7hjy54pw3hyww5ayyfg7zqgvc7w3j2elw8zmrj2kg5sfn9aqmcac8p"
	return fmt.Appendf(nil, "snapshot {\nrecipients = [%q]\n%s\n}", recipient, cmp.Or(s.sink, `sink "file" {}`)), nil
}

func (noSite) Cluster() clusterdir.Cluster { return clusterdir.Cluster{Name: "prod"} }

func (noSite) Locate(context.Context, *clusterdir.Run) (clusterdir.Location, error) {
	return clusterdir.Location{}, nil
}

type noAccess struct {
	clusterdir.Access
	role operator.Role
}

func (a noAccess) Person() (string, operator.Role) { return "alice", a.role }

func (noAccess) Environment(bool) ([]string, error) { return nil, nil }

// computer is one copy of a directory.
type computer struct {
	clusterdir.Run
	t    *testing.T
	said strings.Builder
}

func emptyComputer(t *testing.T, program string) *computer {
	c := &computer{t: t}
	c.Run = clusterdir.Run{Dir: clusterdir.Directory(t.TempDir()), Provider: noSite{}, Access: noAccess{role: operator.Admin}, Program: program, Output: t.Output()}
	c.Say = func(line string) { c.said.WriteString(line + "\n") }
	return c
}

// bench is a computer with stand-ins for Packer and Debian's archive, and with a mirror of releases.
type bench struct {
	*computer
	bin     string
	vendor  *plugintest.Vendor
	debian  string // the archive's version of its first package
	queries int    // of the archive
}

func newBench(t *testing.T) *bench {
	b := &bench{bin: t.TempDir(), debian: "1.0-1", vendor: plugintest.NewVendor(t, program(t, "2.0.4"))}
	b.computer = emptyComputer(t, filepath.Join(b.bin, "imagebuild"))
	t.Setenv("PATH", b.bin+":"+os.Getenv("PATH"))
	t.Setenv("STRONGROOM_CACHE", t.TempDir())
	t.Setenv("HASHICORP_RELEASES", "")
	b.install("packer", []byte(standInPacker))
	b.installRelease("1.1.0")
	resolveArchive = func(_ context.Context, s image.Spec, _ *slog.Logger) (lock.File, error) {
		b.queries++
		f := baketest.Lock("vault/metal", s.Packages...)
		f.Packages[0].Version = b.debian
		f.Packages[0].SHA256 = fmt.Sprintf("%064x", b.debian)
		return f, nil
	}
	t.Cleanup(func() { resolveArchive = image.Resolve })
	b.draft(nil)
	b.useMirror(b.vendor)
	return b
}

func program(t *testing.T, mark string) []byte {
	return append(must.Get(os.ReadFile(imagetest.Program(t, elf.EM_X86_64))), mark...)
}

func (b *bench) install(name string, content []byte) string {
	path := filepath.Join(b.bin, name)
	must.NoError(b.t, os.WriteFile(path, content, 0o755))
	return path
}

func (b *bench) installRelease(version string) {
	b.install("imagebuild", []byte("#!/bin/sh\necho imagebuild "+version))
	b.install("hostcheck", program(b.t, version))
}

func (c *computer) draft(answers map[string][]string) {
	for name, content := range must.Get(Draft(clusterdir.Settings{Server: "vault", Answers: answers}, rackDraft)) {
		c.write(name, string(content))
	}
	key := ed25519.NewKeyFromSeed(make([]byte, ed25519.SeedSize))
	c.writePEM(clusterdir.SeedPublicKey, "PUBLIC KEY", must.Get(x509.MarshalPKIXPublicKey(key.Public())))
}

func (c *computer) useMirror(v *plugintest.Vendor) {
	v.Write(c.t, string(c.Dir))
	c.edit(`product = "vault"`, "")
	c.edit(fmt.Sprintf("version = %q", defaultVersion), v.Attributes())
}

func (c *computer) read(name string) string { return string(must.Get(os.ReadFile(c.Dir.Path(name)))) }
func (c *computer) remove(name string)      { must.NoError(c.t, os.RemoveAll(c.Dir.Path(name))) }

func (c *computer) write(name, content string) {
	must.NoError(c.t, os.MkdirAll(filepath.Dir(c.Dir.Path(name)), 0o755))
	must.NoError(c.t, os.WriteFile(c.Dir.Path(name), []byte(content), 0o600))
}

func (c *computer) writePEM(name, kind string, der []byte) {
	c.write(name, string(pem.EncodeToMemory(&pem.Block{Type: kind, Bytes: der})))
}

func (c *computer) edit(old, new string) {
	c.t.Helper()
	content := c.read(TemplateFile)
	wantText(c.t, content, old)
	c.write(TemplateFile, strings.Replace(content, old, new, 1))
}

// add puts HCL into the source.
func (c *computer) add(hcl string) { c.edit("slots {}", "slots {}\n"+hcl) }

// clone returns what version control gives a colleague.
func (c *computer) clone() *computer {
	other := emptyComputer(c.t, c.Program)
	other.Provider = c.Provider
	must.NoError(c.t, fs.WalkDir(os.DirFS(string(c.Dir)), ".", func(name string, entry fs.DirEntry, err error) error {
		if name == clusterdir.OutDir || name == clusterdir.BackupsDir {
			return fs.SkipDir
		}
		if err == nil && !entry.IsDir() {
			other.write(name, c.read(name))
		}
		return err
	}))
	return other
}

func viewOf(running ...clusterdir.Image) clusterdir.View {
	var v clusterdir.View
	for _, i := range running {
		v.Nodes = append(v.Nodes, clusterdir.Node{Status: &operator.NodeStatus{Image: operator.Image{Version: i.Version, RootHash: i.RootHash}}})
	}
	return v
}

// plan takes the images that the nodes run.
func (c *computer) plan(running ...clusterdir.Image) Work {
	c.t.Helper()
	work, err := Plan(c.t.Context(), &c.Run, viewOf(running...), false)
	must.NoError(c.t, err)
	c.Image = work.Image
	return work
}

func (c *computer) try(running ...clusterdir.Image) error {
	c.t.Helper()
	for _, step := range c.plan(running...).Steps {
		if step.Check != nil {
			if err := step.Check(c.t.Context()); err != nil {
				return err
			}
		}
		if err := step.Do(c.t.Context()); err != nil {
			return err
		}
	}
	return nil
}

func (c *computer) up(running ...clusterdir.Image) clusterdir.Image {
	c.t.Helper()
	must.NoError(c.t, c.try(running...))
	c.wantNothingToDo(running...)
	return c.Image
}

func (c *computer) wantNothingToDo(running ...clusterdir.Image) {
	c.t.Helper()
	if work := c.plan(running...); work.Changed || len(work.Steps) > 0 {
		c.t.Fatalf("the plan is %+v, want none", work)
	}
}

func wantText(t *testing.T, got any, parts ...string) {
	t.Helper()
	if err, ok := got.(error); ok {
		got = hints.Render(err)
	}
	for _, part := range parts {
		if !strings.Contains(fmt.Sprint(got), part) {
			t.Fatalf("no %q in: %v", part, got)
		}
	}
}

func wantEqual[T comparable](t *testing.T, what string, got, want T) {
	t.Helper()
	if got != want {
		t.Errorf("%s is %v, want %v", what, got, want)
	}
}
