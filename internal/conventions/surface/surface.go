package surface

import (
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
)

// Promises are the fields of a format, each with its type.
type Promises map[string]string

// Keep fails a test if a field in testdata/NAME.txt is gone or has another type. With STRONGROOM_SURFACE=append, as
// tools/record-release sets it, Keep adds the new fields to that file.
func Keep(t testing.TB, name string, now Promises) {
	t.Helper()
	file := filepath.Join(Root(t), "internal/conventions/surface/testdata", name+".txt")
	text, err := os.ReadFile(file)
	if err != nil {
		t.Fatal(err)
	}
	kept := Promises{}
	for line := range strings.Lines(string(text)) {
		field, was, _ := strings.Cut(strings.TrimSpace(line), ": ")
		kept[field] = was
	}
	for _, problem := range kept.broken(now) {
		t.Errorf("%s.txt: %s", name, problem)
	}
	if os.Getenv("STRONGROOM_SURFACE") != "append" {
		return
	}
	for _, field := range slices.Sorted(maps.Keys(now)) {
		if kept[field] == "" {
			text = fmt.Appendf(text, "%s: %s\n", field, now[field])
		}
	}
	if err := os.WriteFile(file, text, 0o644); err != nil {
		t.Fatal(err)
	}
}

// broken describes the fields that are gone or have another type. A field that could be missing may now always be present.
func (kept Promises) broken(now Promises) []string {
	var problems []string
	for _, field := range slices.Sorted(maps.Keys(kept)) {
		was := kept[field]
		switch is, exists := now[field]; {
		case !exists:
			problems = append(problems, fmt.Sprintf("%q is gone", field))
		case is != was && is+mayBeMissing != was:
			problems = append(problems, fmt.Sprintf("%q was %q, and is now %q", field, was, is))
		}
	}
	return problems
}

// Root is the directory of the project.
func Root(t testing.TB) string {
	t.Helper()
	dir, err := os.Getwd()
	for err == nil {
		if _, err = os.Stat(filepath.Join(dir, "go.mod")); err == nil {
			return dir
		}
		if parent := filepath.Dir(dir); parent != dir {
			dir, err = parent, nil
		}
	}
	t.Fatalf("no go.mod at or above the test's directory: %v", err)
	return ""
}
