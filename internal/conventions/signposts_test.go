package conventions

import (
	"io/fs"
	"os"
	"path"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/strongroom/strongroom/internal/testkit/docstest"
	"github.com/strongroom/strongroom/internal/testkit/must"
)

// manualLinks matches the path of a page from the project's root, with its anchor.
var manualLinks = regexp.MustCompile(`docs/[a-z/-]+\.md\b(#[a-z0-9_-]+)?`)

// isSignpost reports whether a link leads to a page of tools/signposts, which exists only for earlier releases.
func isSignpost(link string) bool {
	page, _, _ := strings.Cut(link, "#")
	return path.Dir(page) == "docs" && path.Ext(page) == ".md" && page != "docs/README.md"
}

// manualTargets returns every page and every section that a link can name.
func manualTargets(t *testing.T) map[string]bool {
	targets := map[string]bool{}
	for _, page := range docstest.Pages(t, "../..") {
		targets[page.Name] = true
		for anchor := range anchors(page.Text) {
			targets[page.Name+"#"+anchor] = true
		}
	}
	return targets
}

func TestLinksOfReleasedProgramsResolve(t *testing.T) {
	targets := manualTargets(t)
	released := manualLinks.FindAllString(string(must.Get(os.ReadFile("testdata/released-links.txt"))), -1)
	if len(released) == 0 {
		t.Fatal("no link of a release is recorded")
	}
	for _, link := range released {
		if !targets[link] {
			t.Errorf("a release links to %s: add it to tools/signposts/moved.txt, and run make generate", link)
		}
	}
}

func TestSourcesNameOnlyCurrentPages(t *testing.T) {
	targets := manualTargets(t)
	project := os.DirFS("../..")
	check := func(name string, entry fs.DirEntry, err error) error {
		if err != nil {
			return err
		}
		if slices.Contains([]string{"testdata", ".terraform", "node_modules"}, entry.Name()) {
			return fs.SkipDir
		}
		if !entry.Type().IsRegular() {
			return nil
		}
		for _, link := range manualLinks.FindAllString(string(must.Get(fs.ReadFile(project, name))), -1) {
			switch {
			case !targets[link]:
				t.Errorf("%s names %s, which does not exist", name, link)
			case isSignpost(link):
				t.Errorf("%s names the signpost %s: name the page that it leads to", name, link)
			}
		}
		return nil
	}
	roots := []string{"cmd", "docs", "examples", "hardening", "internal", "modules", "packaging", "packer", "systemd", "tools"}
	for _, root := range slices.Concat(roots, must.Get(fs.Glob(project, "*.md"))) {
		if err := fs.WalkDir(project, root, check); err != nil {
			t.Fatal(err)
		}
	}
}
