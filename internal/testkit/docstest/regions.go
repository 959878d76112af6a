package docstest

import (
	"errors"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/strongroom/strongroom/internal/testkit/must"
	"github.com/strongroom/strongroom/internal/testkit/tooltest"
)

// Regions are the generated parts of a page, by their names. On the page, each stands between the lines
// "<!-- generated: NAME -->" and "<!-- end -->".
type Regions map[string]string

var region = regexp.MustCompile(`(?m)^<!-- generated: (.+) -->\n((?s:.*?))^<!-- end -->$`)

// Check compares the regions with docs/reference/PAGE.md. With update, it writes them into the page instead.
func (r Regions) Check(t testing.TB, page string, update bool) {
	t.Helper()
	r.CheckFile(t, "docs/reference/"+page+".md", update)
}

// CheckFile is [Regions.Check] for a page with a path from the project's root.
func (r Regions) CheckFile(t testing.TB, page string, update bool) {
	t.Helper()
	file := filepath.Join(tooltest.Root(t), page)
	text := string(must.Get(os.ReadFile(file)))
	want, err := r.fill(text)
	switch {
	case err != nil:
		t.Errorf("%s: %v", page, err)
	case want == text:
	case update:
		must.NoError(t, os.WriteFile(file, []byte(want), 0o644))
	default:
		t.Errorf("a table of %s differs from its source: run make generate", page)
	}
}

// fill returns the text of a page with new content in its regions. The page must mark each region exactly once.
func (r Regions) fill(text string) (string, error) {
	var errs []error
	left := maps.Clone(r)
	filled := region.ReplaceAllStringFunc(text, func(old string) string {
		match := region.FindStringSubmatch(old)
		name := match[1]
		content, ok := left[name]
		if !ok {
			errs = append(errs, fmt.Errorf("the region %q has no source, or is marked twice", name))
		}
		if strings.Contains(match[2], "<!-- generated:") {
			errs = append(errs, fmt.Errorf("the region %q has no end", name))
		}
		delete(left, name)
		return fmt.Sprintf("<!-- generated: %s -->\n\n%s\n\n<!-- end -->", name, strings.TrimSpace(content))
	})
	for _, name := range slices.Sorted(maps.Keys(left)) {
		errs = append(errs, fmt.Errorf("add the lines <!-- generated: %s --> and <!-- end -->", name))
	}
	return filled, errors.Join(errs...)
}

// Header returns the first two lines of a table.
func Header(columns ...string) string {
	return Row(columns...) + strings.Repeat("|---", len(columns)) + "|\n"
}

// Row returns a line of a table.
func Row(cells ...string) string {
	line := "|"
	for _, cell := range cells {
		line += " " + strings.ReplaceAll(cell, "|", `\|`) + " |"
	}
	return strings.Join(strings.Fields(line), " ") + "\n"
}

// Quoted returns the words as code, separated by commas.
func Quoted(words ...string) string {
	if len(words) == 0 {
		return ""
	}
	return "`" + strings.Join(words, "`, `") + "`"
}
