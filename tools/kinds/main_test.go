package main

import (
	"os"
	"strings"
	"testing"

	"github.com/strongroom/strongroom/internal/catalogue/resource"
)

// The committed reference is up to date.
func TestReferenceOfKindsIsFresh(t *testing.T) {
	committed, err := os.ReadFile("../../hardening/KINDS.md")
	if err != nil {
		t.Fatal(err)
	}
	var out strings.Builder
	if err := write(&out, "../.."); err != nil {
		t.Fatal(err)
	}
	if out.String() != string(committed) {
		t.Error("hardening/KINDS.md is stale: run make generate")
	}
	for _, kind := range resource.Kinds {
		if !strings.Contains(out.String(), "\n## `"+kind.Name+"`\n") {
			t.Errorf("no section for %s", kind.Name)
		}
	}
	for _, want := range []string{"| `optional` | `true` or `false` |", "| `require` | map of strings |", "A block in `inbound` has"} {
		if !strings.Contains(out.String(), want) {
			t.Errorf("the reference lacks %q", want)
		}
	}
}
