package docstest

import (
	"io/fs"
	"os"
	"slices"
	"testing"

	"github.com/strongroom/strongroom/internal/testkit/must"
)

// Sources returns all files of the project that can refer to the manual, except the data of tests.
func Sources(t testing.TB, root string) []Page {
	t.Helper()
	project := os.DirFS(root)
	var all []Page
	add := func(name string, entry fs.DirEntry, err error) error {
		switch {
		case err != nil:
			return err
		case slices.Contains([]string{"testdata", ".terraform", "node_modules"}, entry.Name()):
			return fs.SkipDir
		case entry.Type().IsRegular():
			all = append(all, Page{name, string(must.Get(fs.ReadFile(project, name)))})
		}
		return nil
	}
	folders := []string{"cmd", "docs", "examples", "hardening", "internal", "modules", "packaging", "packer", "systemd", "tools"}
	for _, name := range slices.Concat(folders, must.Get(fs.Glob(project, "*.md"))) {
		must.NoError(t, fs.WalkDir(project, name, add))
	}
	return all
}
