// Package conventions tests the rules of this repository that the compiler cannot check: the layers, the links in the
// manual, the examples and the modules in hostcheck. Its subpackage surface tests the compatibility promises.
package conventions

import (
	"encoding/json"
	"errors"
	"go/ast"
	"go/parser"
	"go/token"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/strongroom/strongroom/internal/testkit/tooltest"
)

const module = "github.com/strongroom/strongroom/"

// layers are the folders below internal/, from the top down. A package may import its own layer and those
// below it, so that whoever changes one only has to think of those above. docs/development/code.md has the picture.
var layers = []string{
	"e2e", "testkit",
	"plugin", "reconcile", "platform", "clusterdir", "operate", "harden", "image",
	"agent", "cluster", "node",
	"cloud", "catalogue", "vault", "base",
}

// layer is the place of a package in that list. Programs and tools stand above all (-1); the catalogue's own data,
// hardening and systemd, stands with its code.
func layer(t *testing.T, name string) int {
	t.Helper()
	top, rest, _ := strings.Cut(name, "/")
	switch top {
	case "cmd", "tools":
		return -1
	case "modules", "docs": // init writes the modules and the alerting rules into a directory, and help prints the manual.
		return slices.Index(layers, "clusterdir")
	case "hardening", "systemd":
		return slices.Index(layers, "catalogue")
	}
	folder, _, _ := strings.Cut(rest, "/")
	if folder == "conventions" {
		return -1
	}
	place := slices.Index(layers, folder)
	if top != "internal" || place < 0 {
		t.Errorf("%s is in no layer: move it into one of internal/{%s}", name, strings.Join(layers, ","))
	}
	return place
}

// forTestsOnly reports whether a package serves tests. Outside of testkit and e2e, such a package lies beside the code
// that it simulates, and its name ends with "test".
func forTestsOnly(name string) bool {
	inTestLayer := strings.HasPrefix(name, "internal/testkit") || strings.HasPrefix(name, "internal/e2e")
	isHelper := strings.HasSuffix(name, "test") && name != "internal/agent/attest"
	return inTestLayer || isHelper
}

// forbidden are imports that a package and those below it may not have, with the reason.
var forbidden = map[string]map[string]string{
	"internal/catalogue/baseline":          {"os": "compiling is pure", "net": "compiling is pure", "time": "compiling is pure"},
	"internal/catalogue/control":           {"os": "the vocabulary does nothing"},
	"internal/catalogue/overlay":           {"os": "an overlay is a plan"},
	"internal/catalogue/resource":          {"os": "a kind reads through host.Host", "net": "a kind reads through host.Host", "time": "a result does not depend on a clock"},
	"internal/platform":                    {packerSDK: "only internal/plugin knows Packer"},
	"internal/operate":                     {packerSDK: "only internal/plugin knows Packer"},
	"internal/image":                       {packerSDK: "only internal/plugin knows Packer"},
	"internal/harden":                      {"os/exec": "commands run on the machine that is hardened", packerSDK: "only internal/plugin knows Packer"},
	"internal/image/inspect":               {"os/exec": "an image is inspected by its bytes, without other programs"},
	"internal/platform/baremetal":          {module + "internal/cluster/quorum": onlyTheGuard, module + "internal/operate/removal": onlyTheGuard},
	"internal/platform/publish":            {"os/exec": "clouds are called through their SDKs"},
	"internal/reconcile":                   {packerSDK: "only internal/plugin knows Packer"},
	"internal/clusterdir":                  {packerSDK: "only internal/plugin knows Packer"},
	"internal/platform/aws/awspublish":     {"os/exec": "clouds are called through their SDKs"},
	"internal/platform/azure/azurepublish": {"os/exec": "clouds are called through their SDKs"},
	"internal/platform/gcp/gcppublish":     {"os/exec": "clouds are called through their SDKs"},
	"internal/image/download":              {"os/exec": "signatures are verified here, not by a program"},
}

const (
	packerSDK    = "github.com/hashicorp/packer-plugin-sdk"
	onlyTheGuard = "only the guard decides about members"
)

type goPackage struct {
	ImportPath string
	Dir        string
	GoFiles    []string
	Imports    []string
}

func packages(t *testing.T) []goPackage {
	t.Helper()
	return list(t, module+"...")
}

// list runs go list.
func list(t *testing.T, arguments ...string) []goPackage {
	t.Helper()
	tooltest.DependOnTree()
	cmd := exec.Command("go", append([]string{"list", "-json=ImportPath,Dir,GoFiles,Imports"}, arguments...)...)
	cmd.Env = append(os.Environ(), "CGO_ENABLED=0")
	cmd.Stderr = os.Stderr
	out, err := cmd.Output()
	if err != nil {
		t.Fatal(err)
	}
	var list []goPackage
	for d := json.NewDecoder(strings.NewReader(string(out))); ; {
		var p goPackage
		if err := d.Decode(&p); errors.Is(err, io.EOF) {
			return list
		} else if err != nil {
			t.Fatal(err)
		}
		list = append(list, p)
	}
}

func TestImportsPointDown(t *testing.T) {
	for _, p := range packages(t) {
		name := strings.TrimPrefix(p.ImportPath, module)
		place := layer(t, name)
		for _, imported := range p.Imports {
			inner, ours := strings.CutPrefix(imported, module)
			usesTheKit := forTestsOnly(name) && strings.HasPrefix(inner, "internal/testkit/")
			if ours && !usesTheKit && layer(t, inner) < place {
				t.Errorf("%s imports %s, which stands above it", name, inner)
			}
			for folder, imports := range forbidden {
				if name != folder && !strings.HasPrefix(name, folder+"/") {
					continue
				}
				for prefix, why := range imports {
					if imported == prefix || strings.HasPrefix(imported, prefix+"/") && prefix != "net" {
						t.Errorf("%s imports %s: %s", name, imported, why)
					}
				}
			}
		}
	}
}

// sharedNames are the names that several packages may have, because each of them is about the same thing.
var sharedNames = map[string][]string{
	"autoscaling": {"internal/e2e/autoscaling", "internal/testkit/awsaccount/autoscaling"},
	"aws":         {"internal/cloud/aws", "internal/platform/aws"},
	"azure":       {"internal/cloud/azure", "internal/platform/azure"},
	"gcp":         {"internal/cloud/gcp", "internal/platform/gcp"},
	"modules":     {"internal/e2e/modules", "modules"},
}

func TestPackagesWithTheSameNameMeanTheSameThing(t *testing.T) {
	byName := map[string][]string{}
	for _, p := range packages(t) {
		name := filepath.Base(p.ImportPath)
		byName[name] = append(byName[name], strings.TrimPrefix(p.ImportPath, module))
	}
	for name, paths := range byName {
		if len(paths) > 1 && !slices.Equal(paths, sharedNames[name]) {
			t.Errorf("%v have the same name: rename one, unless they mean the same thing", paths)
		}
	}
}

// Registration is an explicit list; an init function would hide it.
func TestNoInitFunctions(t *testing.T) {
	for _, p := range packages(t) {
		for _, file := range p.GoFiles {
			parsed, err := parser.ParseFile(token.NewFileSet(), filepath.Join(p.Dir, file), nil, parser.SkipObjectResolution)
			if err != nil {
				t.Fatal(err)
			}
			for _, d := range parsed.Decls {
				if f, ok := d.(*ast.FuncDecl); ok && f.Recv == nil && f.Name.Name == "init" {
					t.Errorf("%s/%s has an init function", p.ImportPath, file)
				}
			}
		}
	}
}

func TestEveryPackageHasAComment(t *testing.T) {
	for _, p := range packages(t) {
		found := false
		for _, file := range p.GoFiles {
			parsed, err := parser.ParseFile(token.NewFileSet(), filepath.Join(p.Dir, file), nil, parser.ParseComments|parser.PackageClauseOnly)
			if err != nil {
				t.Fatal(err)
			}
			found = found || parsed.Doc != nil && (strings.HasPrefix(parsed.Doc.Text(), "Package ") || strings.HasPrefix(parsed.Doc.Text(), "Command "))
		}
		if !found && len(p.GoFiles) > 0 {
			t.Errorf("%s has no package comment", p.ImportPath)
		}
	}
	for _, n := range layers {
		if _, err := os.Stat(filepath.Join("..", n, "doc.go")); err != nil {
			t.Errorf("layer %s has no doc.go that says what lives there: %v", n, err)
		}
	}
}
