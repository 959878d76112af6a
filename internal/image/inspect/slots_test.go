package inspect_test

import (
	"bytes"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/strongroom/strongroom/internal/image/inspect"
	"github.com/strongroom/strongroom/internal/image/measure/measuretest"
	"github.com/strongroom/strongroom/internal/image/secureboot"
	"github.com/strongroom/strongroom/internal/node/slot"
	"github.com/strongroom/strongroom/internal/testkit/must"
)

func TestDiskWithSlotsFailsIfLoaderSettingsOrIdleSlotAreChanged(t *testing.T) {
	id := identity(t)
	s := build(t, recipe{version: "1.0.0", identity: id})
	esp, entry := fmt.Sprintf("%s@@%d", s.disk, s.at["esp"]), "::/"+slot.Entries+"/"+slot.FirstEntry(s.rootHash)
	copyIn := func(name string, content []byte) {
		put(t, s.dir, "file", string(content))
		run(t, "", "mcopy", "-o", "-i", esp, filepath.Join(s.dir, "file"), "::/"+name)
	}
	loader := func(id *secureboot.Identity) []byte {
		magic := measuretest.Section{Name: ".sdmagic", Data: []byte("#### LoaderInfo: systemd-boot 257.13-1 ####\x00")}
		var signed bytes.Buffer
		if err := id.SignProgram(&signed, bytes.NewReader(measuretest.Program(magic))); err != nil {
			t.Fatal(err)
		}
		return signed.Bytes()
	}
	run(t, "", "mmd", "-i", esp, "::/"+slot.Entries, "::/loader")
	run(t, "", "mmove", "-i", esp, "::/EFI/BOOT/BOOTX64.EFI", entry)
	copyIn("EFI/BOOT/BOOTX64.EFI", loader(id))
	copyIn(slot.LoaderConf, []byte(slot.LoaderSettings(257)))
	idle := s.at["verity"] + s.size["verity"]
	run(t, fmt.Sprintf("start=%d, size=2048, type=4F68BCE3-E8CD-4DB1-96E7-FBCAF984B709, name=strongroom-root-b\n", idle/512),
		"sfdisk", "--quiet", "--append", "--no-reread", "--no-tell-kernel", s.disk)
	if i := look(t, s.disk, s.options()); i.Verdict != inspect.Pass {
		t.Fatalf("verdict %s: fail %q, unknown %q", i.Verdict, bad(i, inspect.Fail), bad(i, inspect.Unknown))
	}

	intact := must.Get(os.ReadFile(s.disk))
	for want, change := range map[string]func(){
		"not a trusted certificate": func() { copyIn("EFI/BOOT/BOOTX64.EFI", loader(identity(t))) },
		"not what a bake writes":    func() { copyIn(slot.LoaderConf, []byte("editor yes\n")) },
		"nothing to start":          func() { run(t, "", "mdel", "-i", esp, entry) },
		"unexpected file":           func() { copyIn("loader/random-seed", []byte("seed")) },
		"data in the second slot":   func() { s.write(t, idle+7, []byte{1}) },
	} {
		change()
		failed := bad(look(t, s.disk, s.options()), inspect.Fail)
		if !slices.ContainsFunc(failed, func(text string) bool { return strings.Contains(text, want) }) {
			t.Errorf("the failures are %q, want %q", failed, want)
		}
		s.write(t, 0, intact)
	}
}
