package answerfile_test

import (
	"errors"
	"os"
	"path/filepath"
	"testing"

	"github.com/strongroom/strongroom/internal/base/digest"
	"github.com/strongroom/strongroom/internal/harden/answerfile"
)

func bundle(t *testing.T, text string, signed bool) *answerfile.Bundle {
	t.Helper()
	program := filepath.Join(t.TempDir(), "vault")
	if err := os.WriteFile(program, []byte("vault "+text), 0o755); err != nil {
		t.Fatal(err)
	}
	b := &answerfile.Bundle{Installer: "preseed", Files: map[string][]byte{
		answerfile.FileName("preseed"): []byte("installer " + text), answerfile.ManifestName: []byte("manifest " + text),
	}}
	b.Programs = append(b.Programs, answerfile.Program{Name: "vault", Source: program, SHA256: digest.Bytes([]byte("vault " + text))})
	if signed {
		b.Files[answerfile.SignatureName] = []byte("signature " + text)
	}
	return b
}

// An update that fails, at whichever file, leaves the bundle that machines can install from.
func TestWriteReplacesTheWholeBundle(t *testing.T) {
	for _, blocked := range []string{"vault", answerfile.ManifestName, answerfile.FileName("preseed")} {
		dir := t.TempDir()
		if _, err := answerfile.Write(dir, bundle(t, "1", true)); err != nil {
			t.Fatal(err)
		}
		if err := errors.Join(os.Remove(filepath.Join(dir, blocked)), os.Mkdir(filepath.Join(dir, blocked), 0o755)); err != nil {
			t.Fatal(err)
		}
		if _, err := answerfile.Write(dir, bundle(t, "2", true)); err == nil {
			t.Fatalf("replaced the directory %s", blocked)
		}
		for name, want := range map[string]string{"vault": "vault 1", answerfile.ManifestName: "manifest 1", answerfile.SignatureName: "signature 1", answerfile.FileName("preseed"): "installer 1"} {
			if text, err := os.ReadFile(filepath.Join(dir, name)); name != blocked && (err != nil || string(text) != want) {
				t.Errorf("without %s, %s is %q, %v, want %q", blocked, name, text, err, want)
			}
		}
	}
}

func TestWriteUnsignedRemovesTheSignature(t *testing.T) {
	dir := t.TempDir()
	for _, signed := range []bool{true, false} {
		if _, err := answerfile.Write(dir, bundle(t, "1", signed)); err != nil {
			t.Fatal(err)
		}
	}
	if _, err := os.Lstat(filepath.Join(dir, answerfile.SignatureName)); !os.IsNotExist(err) {
		t.Error("the signature of the replaced manifest is still there")
	}
}
