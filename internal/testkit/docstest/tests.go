package docstest

import (
	"go/ast"
	"go/parser"
	"go/token"
	"io/fs"
	"path"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/strongroom/strongroom/internal/testkit/must"
)

// Tests are the sources of all tests, whatever their build tags. They let a quick test say whether a slow one follows a page.
type Tests map[string]declarations // by their directories

// declarations are those of a package's test files, by their names. Methods of different types share an entry.
type declarations map[string][]ast.Node

// ReadTests parses the test files below a directory.
func ReadTests(t testing.TB, root string) Tests {
	tests := Tests{}
	must.NoError(t, filepath.WalkDir(root, func(file string, entry fs.DirEntry, err error) error {
		if err != nil {
			return err
		}
		if entry.IsDir() && file != root && strings.HasPrefix(entry.Name(), ".") {
			return fs.SkipDir
		}
		if !strings.HasSuffix(file, "_test.go") {
			return nil
		}
		source, err := parser.ParseFile(token.NewFileSet(), file, nil, parser.SkipObjectResolution)
		if err != nil {
			return err
		}
		dir := filepath.Dir(file)
		if tests[dir] == nil {
			tests[dir] = declarations{}
		}
		tests[dir].add(source)
		return nil
	}))
	return tests
}

func (d declarations) add(source *ast.File) {
	ast.Inspect(source, func(node ast.Node) bool {
		switch n := node.(type) {
		case *ast.FuncDecl:
			d[n.Name.Name] = append(d[n.Name.Name], n)
			return false
		case *ast.ValueSpec:
			for _, name := range n.Names {
				d[name.Name] = append(d[name.Name], n)
			}
			return false
		}
		return true
	})
}

// follows reports whether a test, with what it uses of its package, calls Follow and spells out the page or its folder.
func (tests Tests) follows(test, page string) bool {
	test, _, _ = strings.Cut(test, "/")
	for _, d := range tests {
		words := d.wordsOf(test)
		namesPage := words[strconv.Quote(page)] || words[strconv.Quote(path.Dir(page)+"/")]
		if strings.HasPrefix(test, "Test") && words["Follow"] && namesPage {
			return true
		}
	}
	return false
}

// wordsOf returns the identifiers and literals of a declaration, and of all that it names.
func (d declarations) wordsOf(name string) map[string]bool {
	words := map[string]bool{}
	for left := slices.Clone(d[name]); len(left) > 0; left = left[1:] {
		ast.Inspect(left[0], func(node ast.Node) bool {
			switch n := node.(type) {
			case *ast.BasicLit:
				words[n.Value] = true
			case *ast.Ident:
				if !words[n.Name] {
					left = append(left, d[n.Name]...)
				}
				words[n.Name] = true
			}
			return true
		})
	}
	return words
}
