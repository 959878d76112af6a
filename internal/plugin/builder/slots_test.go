package builder

import (
	"strings"
	"testing"

	"github.com/strongroom/strongroom/internal/base/hints"
)

func TestBlockSlotsSelectsTheLayoutAndTheControls(t *testing.T) {
	b, err := prepare(t, with(map[string]any{"slots": map[string]any{}, "signing": map[string]any{"key": "key.pem"}}))
	if err != nil {
		t.Fatal(err)
	}
	spec := b.plan.spec
	if spec.SlotSize != 2<<30 || spec.Overlay.Owner("/usr/lib/systemd/system/hostcheck-slot-accept.service") == "" {
		t.Errorf("slots of %d bytes, with the parameters %v", spec.SlotSize, spec.Parameters)
	}
	if b, err = prepare(t, minimal()); err != nil {
		t.Fatal(err)
	}
	for _, f := range b.plan.spec.Overlay.Fragments() {
		if strings.Contains(f.Path, "slot") || strings.Contains(f.Path, "efi.mount") || b.plan.spec.SlotSize != 0 {
			t.Errorf("an image without the block has %s, or slots", f.Path)
		}
	}
}

func TestBlockSlotsRefusesWhatCannotWork(t *testing.T) {
	type block = map[string]any
	for says, changes := range map[string]block{
		"requires the block signing": {"signing": nil},
		"add the block slots":        {"slots": nil, "parameters": block{"slots": "2"}},
		"contradicts the block":      {"parameters": block{"slots": "1"}},
		"not between 128 MiB":        {"slots": block{"size": "1MiB"}},
		"slots.size":                 {"slots": block{"size": "large"}},
		"runs from memory":           {"formats": []string{"raw", "netboot"}, "netboot": block{"data_disk": "id:data"}},
	} {
		raw := with(block{"slots": block{}, "signing": block{"key": "key.pem"}})
		for name, value := range changes {
			if raw[name] = value; value == nil {
				delete(raw, name)
			}
		}
		if _, err := prepare(t, raw); err == nil || !strings.Contains(hints.Render(err), says) {
			t.Errorf("got %v, want %q", err, says)
		}
	}
}
