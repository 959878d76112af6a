package volume

import (
	"bytes"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/testkit/benchtest"
)

// many returns files of several sizes, whose directory fills more than one sector or cluster.
func many(n int) map[string][]byte {
	files := map[string][]byte{"empty": {}, "node.hcl": []byte("a = 1\n"), "large": bytes.Repeat([]byte("1234567"), 9000)}
	for i := range n {
		files[fmt.Sprintf("strongroom.seal2.client-%d.crt", i)] = bytes.Repeat([]byte{byte(i)}, 512*(i%5)+i%2)
	}
	return files
}

func shell(t testing.TB, directory, script string) string {
	t.Helper()
	cmd := exec.Command("sh", "-ec", "PATH=$PATH:/usr/sbin:/sbin; "+script)
	cmd.Dir = directory
	out, err := cmd.CombinedOutput()
	if err != nil {
		t.Fatalf("%s: %v\n%s", script, err, out)
	}
	return string(out)
}

// made runs a script that turns the directory "in" into the file "image".
func made(t testing.TB, files map[string][]byte, script string) []byte {
	t.Helper()
	directory := t.TempDir()
	for name, content := range files {
		path := filepath.Join(directory, "in", name)
		if err := errors.Join(os.MkdirAll(filepath.Dir(path), 0o700), os.WriteFile(path, content, 0o600)); err != nil {
			t.Fatal(err)
		}
	}
	shell(t, directory, script)
	image, err := os.ReadFile(filepath.Join(directory, "image"))
	if err != nil {
		t.Fatal(err)
	}
	return image
}

func read(image []byte) (label string, files map[string][]byte, err error) {
	v, err := Open(bytes.NewReader(image))
	if err != nil {
		return "", nil, err
	}
	files, err = v.Files()
	return v.Label, files, err
}

const (
	copyToFAT = "; mcopy -s -i image in/* ::"
	fat12     = "mkfs.vfat -C -F 12 -n CIDATA image 1024" + copyToFAT
	rockRidge = "genisoimage -quiet -V CIDATA -R -o image in"
)

func TestReadsWhatOtherProgramsWrite(t *testing.T) {
	want := many(40)
	want["openstack/latest/user_data"] = []byte("deep")
	for name, script := range map[string]string{
		"genisoimage with Joliet":     "genisoimage -quiet -V CIDATA -J -o image in",
		"genisoimage with Rock Ridge": rockRidge,
		"xorriso with both":           "xorriso -as mkisofs -quiet -V CIDATA -J -r -o image in",
		"xorriso with Rock Ridge":     "xorriso -as mkisofs -quiet -V CIDATA -r -o image in",
		"FAT12":                       fat12,
		"FAT16":                       "mkfs.vfat -C -F 16 -s 1 -n CIDATA image 4096" + copyToFAT,
		"FAT32":                       "mkfs.vfat -C -F 32 -n CIDATA image 34000" + copyToFAT,
		"FAT with large sectors":      "mkfs.vfat -C -S 4096 -n CIDATA image 4096" + copyToFAT,
		"FAT that was edited": "mkfs.vfat -C -n OTHER image 1024; mlabel -i image ::CIDATA; " +
			"mcopy -i image in/node.hcl ::a-deleted-file; mcopy -i image in/large ::._hidden; " +
			"mdel -i image ::a-deleted-file" + copyToFAT,
	} {
		t.Run(name, func(t *testing.T) {
			label, got, err := read(made(t, want, script))
			if diff := cmp.Diff(want, got, cmp.Comparer(bytes.Equal)); err != nil || label != "CIDATA" || diff != "" {
				t.Errorf("label %q, error %v, files: %s", label, err, diff)
			}
		})
	}
}

func TestOtherProgramsReadWhatWriteISOWrites(t *testing.T) {
	files := many(60)
	image, err := WriteISO("cidata", files)
	if again, _ := WriteISO("cidata", many(60)); err != nil || !bytes.Equal(image, again) {
		t.Fatalf("two runs differ, or fail: %v", err)
	}
	if _, got, err := read(image); err != nil || !cmp.Equal(files, got, cmp.Comparer(bytes.Equal)) {
		t.Errorf("our own reader gets other files: %v", err)
	}
	directory := t.TempDir()
	if err := os.WriteFile(filepath.Join(directory, "image"), image, 0o600); err != nil {
		t.Fatal(err)
	}
	got := shell(t, directory, "blkid -p -o export image; isovfy image; isoinfo -J -i image -x /node.hcl")
	for _, want := range []string{"LABEL=cidata\n", "TYPE=iso9660\n", "No errors found", "a = 1\n"} {
		if !strings.Contains(got, want) {
			t.Errorf("%q is missing in:\n%s", want, got)
		}
	}
	shell(t, directory, "xorriso -osirrox on -indev image -extract / out; chmod -R u+w out")
	for name, want := range files {
		if got, err := os.ReadFile(filepath.Join(directory, "out", name)); err != nil || !bytes.Equal(got, want) {
			t.Errorf("xorriso extracts another %s: %v", name, err)
		}
	}
}

func TestRefusesVolumesThatAreTooLargeOrDamaged(t *testing.T) {
	large := map[string][]byte{"a": make([]byte, MaxSize/2), "b": make([]byte, MaxSize/2+1)}
	small := map[string][]byte{"a": make([]byte, 9000)}
	circle, _ := WriteISO("cidata", small)
	root := circle[(firstDirectory+1)*sector:]
	copy(root[68:], record(extent(root), ucs2("a")))
	unlinked := made(t, small, fat12)
	clear(unlinked[512+3 : 512+30])
	for want, images := range map[string][][]byte{
		"larger than 4 MiB": {made(t, large, rockRidge), made(t, large, "mkfs.vfat -C image 8192"+copyToFAT)},
		"truncated":         {made(t, small, rockRidge)[:20*sector], made(t, small, fat12)[:20000]},
		"two files":         {made(t, map[string][]byte{"a": nil, "A": nil}, rockRidge)},
		"levels of direct":  {circle},
		"table is damaged":  {unlinked},
		"neither ISO 9660":  {nil, make([]byte, 1<<20)},
	} {
		for i, image := range images {
			if _, _, err := read(image); err == nil || !strings.Contains(hints.Render(err), want) {
				t.Errorf("image %d: got %v, want %q", i, err, want)
			}
		}
	}
	if _, err := WriteISO("cidata", large); !errors.Is(err, ErrTooLarge) {
		t.Errorf("writing too much: %v", err)
	}
}

func FuzzFiles(f *testing.F) {
	files := map[string][]byte{"node.hcl": []byte("a"), "directory/a-long-name": make([]byte, 600)}
	f.Add(made(f, files, "genisoimage -quiet -no-pad -R -o image in"))
	f.Add(made(f, files, "genisoimage -quiet -no-pad -J -o image in"))
	f.Add(made(f, files, "mkfs.vfat -C -s 1 -r 16 image 64"+copyToFAT)[:8<<10])
	f.Fuzz(func(t *testing.T, image []byte) {
		_, files, _ := read(image)
		size := 0
		for _, content := range files {
			size += len(content)
		}
		if size > MaxSize {
			t.Errorf("read %d bytes", size)
		}
	})
}

func BenchmarkFiles(b *testing.B) {
	for name, script := range map[string]string{"ISO 9660": rockRidge, "FAT": "mkfs.vfat -C -F 32 image 34000" + copyToFAT} {
		b.Run(name, func(b *testing.B) {
			benchtest.Growth(b, "read %d files from "+name, 50, func(b *testing.B, size int) func() {
				image := made(b, many(size), script)
				return func() {
					if _, _, err := read(image); err != nil {
						b.Fatal(err)
					}
				}
			})
		})
	}
}
