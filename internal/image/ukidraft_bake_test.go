//go:build bake

package image

import (
	"bytes"
	"context"
	"testing"
)

func TestCompletedDraftEqualsWhatObjcopyWrites(t *testing.T) {
	spec := smallSpec(t)
	spec.PolicyKey = nil
	a := open(t, spec)
	for _, step := range []func(context.Context) error{a.BaseTree, a.ApplyOverlay, a.Finalize} {
		if err := step(t.Context()); err != nil {
			t.Fatal(err)
		}
	}
	u := uki{name: diskUKI, initrd: []string{initrdFile}}
	u.commandLine = commandLine(derive("a root hash", nil), a.kernel.commandLine)
	if built, err := a.completeDraft(t.Context(), u); !built || err != nil {
		t.Fatalf("the draft was not used: %v", err)
	}
	completed, err := a.box.files.ReadFile(u.name)
	if err != nil {
		t.Fatal(err)
	}
	if err := a.combineUKI(t.Context(), u); err != nil {
		t.Fatal(err)
	}
	direct, err := a.box.files.ReadFile(u.name)
	if err != nil || !bytes.Equal(completed, direct) {
		t.Errorf("the images differ: %v", err)
	}
	if replaceSection(direct, ".cmdline", []byte(u.commandLine+" longer")) {
		t.Error("a command line of another length was accepted")
	}
	direct[len(direct)/2]++
	if replaceSection(direct, ".cmdline", []byte(u.commandLine)) {
		t.Error("a draft with a wrong checksum was accepted")
	}
}
