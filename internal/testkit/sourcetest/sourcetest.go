// Package sourcetest reads the source of a program, for tests of the texts that it prints.
package sourcetest

import (
	"go/ast"
	"go/importer"
	"go/parser"
	"go/token"
	"go/types"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/strongroom/strongroom/internal/testkit/must"
	"github.com/strongroom/strongroom/internal/testkit/tooltest"
)

const module = "github.com/strongroom/strongroom/"

// Source is the code of some programs with its types. The types of other modules remain unresolved, so that none of
// those modules has to be compiled.
type Source struct {
	Files []*ast.File

	info         types.Info
	positions    *token.FileSet
	declarations map[types.Object]ast.Node
	uses         map[ast.Node][]types.Object
}

// Load reads programs, such as "imagebuild", with all packages of this module that they import.
func Load(t testing.TB, programs ...string) *Source {
	t.Helper()
	s := &Source{positions: token.NewFileSet(), declarations: map[types.Object]ast.Node{}, uses: map[ast.Node][]types.Object{}}
	s.info.Defs = map[*ast.Ident]types.Object{}
	s.info.Uses = map[*ast.Ident]types.Object{}

	arguments := []string{"-deps"}
	for _, program := range programs {
		arguments = append(arguments, module+"cmd/"+program)
	}
	var standard []string
	var ours [][]string
	for _, fields := range goList(t, `{{.ImportPath}}|{{.Standard}}|{{join .GoFiles "|"}}`, arguments) {
		if fields[1] == "true" {
			standard = append(standard, fields[0])
		} else if strings.HasPrefix(fields[0], module) {
			ours = append(ours, fields)
		}
	}
	known := packages{ours: map[string]*types.Package{}, standard: s.importerOf(t, standard)}
	config := types.Config{Importer: known, Error: func(error) {}}
	for _, fields := range ours { // Each package follows those that it imports.
		path := fields[0]
		files := s.parse(t, strings.TrimPrefix(path, module), fields[2:])
		known.ours[path], _ = config.Check(path, s.positions, files, &s.info)
		s.Files = append(s.Files, files...)
	}
	s.indexDeclarations()
	return s
}

// Position returns the place of a node. Its file name is relative to the project.
func (s *Source) Position(n ast.Node) token.Position { return s.positions.Position(n.Pos()) }

func (s *Source) parse(t testing.TB, dir string, names []string) []*ast.File {
	var files []*ast.File
	root := tooltest.Root(t)
	for _, name := range names {
		content := must.Get(os.ReadFile(filepath.Join(root, dir, name)))
		files = append(files, must.Get(parser.ParseFile(s.positions, dir+"/"+name, content, parser.SkipObjectResolution)))
	}
	return files
}

func (s *Source) importerOf(t testing.TB, standard []string) types.Importer {
	exports := map[string]string{}
	for _, fields := range goList(t, "{{.ImportPath}}|{{.Export}}", append([]string{"-export"}, standard...)) {
		exports[fields[0]] = fields[1]
	}
	return importer.ForCompiler(s.positions, "gc", func(path string) (io.ReadCloser, error) { return os.Open(exports[path]) })
}

type packages struct {
	ours     map[string]*types.Package
	standard types.Importer
}

func (p packages) Import(path string) (*types.Package, error) {
	if found := p.ours[path]; found != nil {
		return found, nil
	}
	return p.standard.Import(path)
}

// goList returns the fields of each package, which the format separates with "|".
func goList(t testing.TB, format string, arguments []string) [][]string {
	tooltest.DependOnTree()
	list := exec.Command("go", append([]string{"list", "-f", format}, arguments...)...)
	list.Stderr = os.Stderr
	out, err := list.Output()
	must.NoError(t, err)
	var all [][]string
	for line := range strings.Lines(string(out)) {
		all = append(all, strings.Split(strings.TrimSpace(line), "|"))
	}
	return all
}
