package surface

import (
	"slices"
	"testing"
)

func TestFieldsMayOnlyBeAdded(t *testing.T) {
	kept := Promises{"same": "string", "gone": "string", "retyped": "string", "always": "number" + mayBeMissing, "rare": "number"}
	now := Promises{"same": "string", "new": "string", "retyped": "list", "always": "number", "rare": "number" + mayBeMissing}
	want := []string{`"gone" is gone`, `"rare" was "number", and is now "number, may be missing"`, `"retyped" was "string", and is now "list"`}
	if got := kept.broken(now); !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
}
