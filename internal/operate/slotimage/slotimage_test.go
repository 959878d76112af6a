package slotimage

import (
	"encoding/json"
	"errors"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/strongroom/strongroom/internal/base/digest"
	"github.com/strongroom/strongroom/internal/base/disk/gpt"
	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/image/measure"
	"github.com/strongroom/strongroom/internal/image/statement"
	"github.com/strongroom/strongroom/internal/node/slot"
	"github.com/strongroom/strongroom/internal/node/slotwriter"
	"github.com/strongroom/strongroom/internal/node/slotwriter/slotwritertest"
	"github.com/strongroom/strongroom/internal/testkit/must"
)

func shell(t testing.TB, dir, script string, arguments ...string) {
	t.Helper()
	command := exec.Command("sh", append([]string{"-ec", "PATH=$PATH:/sbin\n" + script, "sh"}, arguments...)...)
	command.Dir = dir
	if out, err := command.CombinedOutput(); err != nil {
		t.Fatalf("%v: %s", err, out)
	}
}

// output writes the output directory of a bake, with the statement that a bake would sign.
func output(t testing.TB, i *slotwritertest.Image) string {
	dir := t.TempDir()
	i.Manifest["name"], i.Manifest["version"], i.Manifest["root_hash"] = i.Name, i.Version, i.RootHash
	i.Manifest["files"] = []any{map[string]string{"name": "disk.qcow2", "format": "qcow2"}, map[string]string{"name": "disk.raw", "format": "raw"}}
	i.Manifest["netboot"] = map[string]any{"files": []any{map[string]string{"name": "disk-0.img", "role": "disk"}}}
	i.Manifest["partitions"] = []partition{{gpt.TypeESP, 1 << 20, 1 << 20}, {gpt.TypeRootVerity, 2 << 20, 1 << 20},
		{gpt.TypeRoot, 3 << 20, 1 << 20}, {gpt.TypeRootVerity, 4 << 20, 1 << 20}, {gpt.TypeRoot, 5 << 20, 1 << 20}}
	manifest, err := json.Marshal(i.Manifest)
	must.NoError(t, err)
	signed, err := statement.Sign(t.Context(), statement.Statement{
		Subjects: []statement.Subject{{Name: statement.ManifestName, SHA256: digest.Bytes(manifest)}},
		Predicate: statement.Predicate{Name: i.Name, Version: i.Version, RootHash: i.RootHash, Profile: "vault/vm",
			Parameters: i.Parameters, Baseline: "b", Report: "r", SBOMs: map[string]string{"s": "s"}, Time: time.Now(), ValidUntil: time.Now().Add(time.Hour),
			Measurements: measure.Statement{Kernels: []measure.Kernel{{Name: "iso"}, {Name: "disk", SHA256: digest.Bytes(i.Kernel)}}}},
	}, slotwritertest.Key())
	must.NoError(t, err)
	for name, content := range map[string][]byte{statement.ManifestName: manifest, statement.FileName: signed,
		"kernel": i.Kernel, "tree": i.Tree, "root": i.Root} {
		must.NoError(t, os.WriteFile(filepath.Join(dir, name), content, 0o600))
	}
	shell(t, dir, `mkfs.vfat -C esp 1024; mmd -i esp ::/EFI ::/EFI/Linux; mcopy -i esp kernel ::/EFI/Linux/$1
		at=0; for part in esp tree root; do dd if=$part of=disk.raw bs=1M seek=$((at += 1)) conv=notrunc; done`,
		slot.FirstEntry(i.RootHash))
	return dir
}

func TestNodeStagesTheOutputOfABake(t *testing.T) {
	first, next := slotwritertest.NewImage(t, "1", 64<<10), slotwritertest.NewImage(t, "2", 640<<10)
	for _, script := range []string{
		"true",
		"qemu-img convert -c -O qcow2 disk.raw disk.qcow2; rm disk.raw",
		"mkdir netboot; mv disk.raw netboot/disk-0.img",
	} {
		dir := output(t, next)
		shell(t, dir, script)
		parts, disk, err := Open(dir)
		must.NoError(t, err)
		defer disk.Close()
		m := slotwritertest.NewMachine(t, first, 4096, 1)
		must.NoError(t, m.Stage(t.Context(), parts, slotwriter.Insist{}))
		must.NoError(t, m.Node.Arm(next.RootHash, false))
		m.Boot(true, next)
	}
}

func TestIncompleteOutputIsNamed(t *testing.T) {
	image := slotwritertest.NewImage(t, "2", 64<<10)
	for script, want := range map[string]string{
		"rm manifest.json":                            "name the output directory of a bake",
		"truncate -s 5M manifest.json":                "at most 4 MiB",
		"echo {} > manifest.json":                     "is not an image manifest",
		"sed -i s/feature_level/other/ manifest.json": "before 0.6.0",
		"sed -i s/slots/other/ manifest.json":         "was baked with one slot",
		"rm statement.dsse.json":                      "signed statement",
		"rm disk.raw":                                 "contains no disk",
		"truncate -s -512 disk.raw":                   "is truncated",
		"mdel -i disk.raw@@1M '::/EFI/Linux/*efi'":    "does not contain the kernel",
	} {
		dir := output(t, image)
		shell(t, dir, script)
		if _, _, err := Open(dir); err == nil || !strings.Contains(hints.Render(err), want) {
			t.Errorf("%s: got %v, want %q", script, err, want)
		}
	}
}

func FuzzOpen(f *testing.F) {
	dir := output(f, slotwritertest.NewImage(f, "2", 64<<10))
	good, err := os.ReadFile(filepath.Join(dir, statement.ManifestName))
	must.NoError(f, err)
	f.Add(good)
	f.Add([]byte(strings.ReplaceAll(string(good), "1048576", "9223372036854775807")))
	f.Fuzz(func(t *testing.T, manifest []byte) {
		name := filepath.Join(dir, statement.ManifestName)
		must.NoError(t, os.WriteFile(name, manifest, 0o600))
		if parts, disk, err := Open(name); err == nil {
			sizes, _ := parts.Stream()
			must.NoError(t, errors.Join(sizes.Validate(), disk.Close()))
		}
	})
}
