package main

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/strongroom/strongroom/internal/testkit/must"
)

func TestTopOfTheManualContainsOnlyTheIndexAndFreshSignposts(t *testing.T) {
	pages := must.Get(signposts(moved))
	for name, want := range pages {
		got, err := os.ReadFile(filepath.Join("../../docs", name))
		if err != nil || string(got) != want {
			t.Errorf("docs/%s is missing or stale: run make generate", name)
		}
	}
	for _, path := range must.Get(filepath.Glob("../../docs/*.md")) {
		name := filepath.Base(path)
		if name != "README.md" && pages[name] == "" {
			t.Errorf("docs/%s belongs in start, guides, reference, concepts or development", name)
		}
	}
}

func TestLineWithoutANewPlaceIsRefused(t *testing.T) {
	_, err := signposts("# A comment\nold.md\n")
	if err == nil || !strings.Contains(err.Error(), "line 2: old.md") {
		t.Errorf("got %v, want an error that names the line and the page", err)
	}
}
