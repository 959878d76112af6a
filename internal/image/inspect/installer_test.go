package inspect_test

import (
	"bytes"
	"encoding/json"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/strongroom/strongroom/internal/base/digest"
	"github.com/strongroom/strongroom/internal/image/inspect"
	"github.com/strongroom/strongroom/internal/image/measure/measuretest"
	"github.com/strongroom/strongroom/internal/image/netboot"
	"github.com/strongroom/strongroom/internal/node/datadisk"
	"github.com/strongroom/strongroom/internal/node/install"
	"github.com/strongroom/strongroom/internal/testkit/must"
)

// makeISO writes an unsigned installer of the disk into the directory of s. With damaged, the image in the installer
// differs from the digest on its command line.
func (s *synthetic) makeISO(t *testing.T, damaged bool) string {
	t.Helper()
	at := func(name string) string { return filepath.Join(s.dir, name) }
	image := must.Get(os.ReadFile(s.disk))[:s.at["verity"]+s.size["verity"]]
	size := int64(len(image))
	order := install.Order{
		Disk: must.Get(datadisk.ParseSelector("id:first")), URL: install.InMemory,
		Image: install.Image{SHA256: digest.Bytes(image), Size: size, Disk: size + 2*mebibyte},
	}
	if damaged {
		image[mebibyte-1]++
	}
	put(t, s.dir, "head", string(must.Get(install.PackHead(bytes.NewReader(image[:s.at["root"]]), false))))
	open := func(name string) *os.File {
		f := must.Get(os.Open(at(name)))
		t.Cleanup(func() { f.Close() })
		return f
	}
	var initrd bytes.Buffer
	if err := netboot.WriteInstaller(&initrd, open("root.squashfs"), open("root.verity"), open("head")); err != nil {
		t.Fatal(err)
	}
	put(t, s.dir, "iso.efi", string(measuretest.Program(measuretest.Stub("257.13-1~deb13u1"),
		measuretest.Section{Name: ".osrel", Data: must.Get(os.ReadFile(at("tree/usr/lib/os-release")))},
		measuretest.Section{Name: ".cmdline", Data: []byte("roothash=" + s.rootHash + " " + order.Arguments())},
		measuretest.Section{Name: ".uname", Data: []byte("6.12.0")},
		measuretest.Section{Name: ".initrd", Data: initrd.Bytes()},
		measuretest.Section{Name: ".linux", Data: []byte("kernel")})))
	work := t.TempDir()
	fat, iso := filepath.Join(work, "fat"), filepath.Join(work, "iso")
	run(t, "", "mkfs.vfat", "-C", fat, "4096")
	run(t, "", "mmd", "-i", fat, "::/EFI", "::/EFI/BOOT")
	run(t, "", "mcopy", "-i", fat, at("iso.efi"), "::/EFI/BOOT/BOOTX64.EFI")
	run(t, "", "xorriso", "-outdev", "stdio:"+iso, "-map", fat, "/fat", "-boot_image", "any", "efi_path=/fat", "-commit")
	put(t, s.dir, "disk.iso", string(must.Get(os.ReadFile(iso))))
	return at("disk.iso")
}

func TestISOIsComparedWithItsCommandLineAndWithTheDisk(t *testing.T) {
	s := build(t, recipe{version: "1.0.0", unsigned: true})
	expect := func(i *inspect.Inspection, v inspect.Verdict, id, text string) {
		t.Helper()
		if got := bad(i, v); !slices.ContainsFunc(got, func(c string) bool {
			return strings.HasPrefix(c, id+": ") && strings.Contains(c, text)
		}) {
			t.Errorf("no check %s with %q has the verdict %s: %q", id, text, v, got)
		}
	}
	expect(look(t, s.makeISO(t, true), s.options()), inspect.Fail, "installer", "as on the command line")

	i := look(t, s.makeISO(t, false), s.options())
	if failed := bad(i, inspect.Fail); len(failed) > 0 || i.Image.Format != "iso" {
		t.Errorf("the format is %s, and these checks have failed: %q", i.Image.Format, failed)
	}
	expect(i, inspect.Pass, "installer", "id:first")
	expect(i, inspect.Pass, "verity-data", "")
	matches(t, "../../../docs/schema/inspection-v1.json", i)

	put(t, s.dir, "manifest.json", string(must.Get(json.Marshal(map[string]any{
		"schema": "strongroom.image/v1", "root_hash": s.rootHash,
		"files": []map[string]string{{"name": "disk.raw", "format": "raw"}, {"name": "disk.iso", "format": "iso"}},
	}))))
	expect(look(t, s.dir, s.options()), inspect.Pass, "formats", "installs the partitions of disk.raw")
	s.write(t, mebibyte-1, []byte{1})
	expect(look(t, s.dir, s.options()), inspect.Fail, "formats", "installs another disk")
}
