package builder

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/strongroom/strongroom/hardening"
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
		if _, err := prepare(t, raw); err == nil || !strings.Contains(err.Error(), says) {
			t.Errorf("got %v, want %q", err, says)
		}
	}
}

func TestASiteParameterNamedSlotsHasNothingToDoWithTheBlock(t *testing.T) {
	site := filepath.Join(t.TempDir(), "site.yaml")
	const controls = `family: acme
parameters: [{name: slots, type: number, default: "1", least: 1, most: 9, description: The slots of our HSM.}]
controls:
  - {id: acme-hsm, title: The HSM has its slots, severity: should, stage: boot, refs: [ACME], rationale: We need them.,
     resources: [{file: {path: /etc/hsm, mode: "0644", uid: 0, gid: 0, content: "slots ${slots}"}}]}
`
	if err := os.WriteFile(site, []byte(controls), 0o644); err != nil {
		t.Fatal(err)
	}
	for _, c := range []struct {
		theirs, ours string
		block        any
	}{{"2", "1", nil}, {"4", "2", map[string]any{}}} {
		b := &Builder{Catalogue: hardening.Load}
		_, warnings, err := b.Prepare(with(map[string]any{"slots": c.block, "signing": map[string]any{"key": "key.pem"},
			"site_controls": []string{site}, "parameters": map[string]string{"slots": c.theirs}}))
		if err != nil {
			t.Fatal(err)
		}
		if len(warnings) != 1 || !strings.Contains(warnings[0], "site_slots") {
			t.Errorf("the warnings are %q", warnings)
		}
		if got := b.plan.spec.Parameters; got["site_slots"] != c.theirs || got["slots"] != c.ours {
			t.Errorf("the site has %q slots, and the disk has %q; want %s and %s", got["site_slots"], got["slots"], c.theirs, c.ours)
		}
	}
}
