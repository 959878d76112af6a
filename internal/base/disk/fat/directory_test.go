package fat_test

import (
	"bytes"
	"testing"

	"github.com/strongroom/strongroom/internal/base/disk/fat"
)

// Linux and firmware do not find a file by a long name whose parts do not belong together.
func TestDamagedLongNameIsIgnored(t *testing.T) {
	const name = "EFI/A name that is long.efi"
	sound := small(t)
	secondRecord := bytes.Index(sound, []byte("\x01A\x00 \x00n\x00"))
	firstRecord := secondRecord - fat.EntrySize
	for damage, c := range map[string]struct {
		at   int
		flip byte
	}{
		"none":                          {firstRecord, 0},
		"the mark of the first record":  {firstRecord, 0x40},
		"checksum of the first record":  {firstRecord + 13, 1},
		"checksum of the second record": {secondRecord + 13, 1},
	} {
		image := bytes.Clone(sound)
		image[c.at] ^= c.flip
		fs, err := fat.Read(bytes.NewReader(image), int64(len(image)))
		if err != nil {
			t.Fatal(err)
		}
		want := "EFI/ANAMET~1.EFI"
		if c.flip == 0 {
			want = name
		}
		if got := fs.Files[0].Path; got != want {
			t.Errorf("%s: the file is %q, want %q", damage, got, want)
		}
	}
}
