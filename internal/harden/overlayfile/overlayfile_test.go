package overlayfile_test

import (
	"bytes"
	"errors"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/strongroom/strongroom/internal/base/sign"
	"github.com/strongroom/strongroom/internal/catalogue/overlay"
	"github.com/strongroom/strongroom/internal/harden/overlayfile"
)

// stamp signs by writing down what it was given.
type stamp struct{}

func (stamp) Sign(w io.Writer, message io.Reader) error {
	if _, err := io.WriteString(w, "signed: "); err != nil {
		return err
	}
	_, err := io.Copy(w, message)
	return err
}
func (stamp) Fingerprint() string { return "" }

func TestWrite(t *testing.T) {
	var tree overlay.Tree
	if err := tree.Add("test", overlay.File("/etc/motd", strings.Repeat("hello\n", 1000))); err != nil {
		t.Fatal(err)
	}
	plain, err := tree.Tar()
	if err != nil {
		t.Fatal(err)
	}
	for _, name := range []string{"overlay.tar", "overlay.tar.zst"} {
		t.Run(name, func(t *testing.T) {
			var runs [2]string
			for i := range runs {
				dir := t.TempDir()
				path := filepath.Join(dir, name)
				sum, err := overlayfile.Write(path, &tree, stamp{})
				if err != nil {
					t.Fatal(err)
				}
				check := exec.Command("sha256sum", "--strict", "-c", name+overlayfile.SumSuffix)
				check.Dir = dir
				if out, err := check.CombinedOutput(); err != nil {
					t.Errorf("sha256sum: %s", out)
				}
				content := read(t, path)
				if string(read(t, path+overlayfile.SignatureSuffix)) != "signed: "+string(content) {
					t.Error("the signature is not over the file as it lies there")
				}
				if got, err := exec.Command("tar", "-xOf", path, "etc/motd").Output(); err != nil || len(got) != 6000 {
					t.Errorf("tar reads %d bytes (%v)", len(got), err)
				}
				if name == "overlay.tar" && !bytes.Equal(content, plain) {
					t.Error("the file is not the tree's tar")
				}
				runs[i] = sum + string(content)
			}
			if runs[0] != runs[1] {
				t.Error("two runs differ")
			}
		})
	}
}

func TestWriteUnsigned(t *testing.T) {
	path := filepath.Join(t.TempDir(), "overlay.tar")
	if _, err := overlayfile.Write(path, &overlay.Tree{}, nil); err != nil {
		t.Fatal(err)
	}
	if _, err := os.Lstat(path + overlayfile.SignatureSuffix); !os.IsNotExist(err) {
		t.Error("a signature by nobody")
	}
}

// A file that cannot be replaced keeps its own checksum and signature.
func TestFailedWriteKeepsThePair(t *testing.T) {
	dir := t.TempDir()
	path := filepath.Join(dir, "overlay.tar")
	if _, err := overlayfile.Write(path, &overlay.Tree{}, stamp{}); err != nil {
		t.Fatal(err)
	}
	sum, signature := read(t, path+overlayfile.SumSuffix), read(t, path+overlayfile.SignatureSuffix)
	if err := errors.Join(os.Remove(path), os.Mkdir(path, 0o755)); err != nil { // cannot be replaced, by root either
		t.Fatal(err)
	}
	var tree overlay.Tree
	if err := tree.Add("test", overlay.File("/etc/motd", "hello")); err != nil {
		t.Fatal(err)
	}
	if _, err := overlayfile.Write(path, &tree, stamp{}); err == nil {
		t.Fatal("replaced a directory")
	}
	if !bytes.Equal(read(t, path+overlayfile.SumSuffix), sum) || !bytes.Equal(read(t, path+overlayfile.SignatureSuffix), signature) {
		t.Error("the old file has a new checksum or signature")
	}
}

// A signature of the file that was replaced would be a wrong one.
func TestUnsignedWriteRemovesTheSignature(t *testing.T) {
	path := filepath.Join(t.TempDir(), "overlay.tar")
	for _, signer := range []sign.Signer{stamp{}, nil} {
		if _, err := overlayfile.Write(path, &overlay.Tree{}, signer); err != nil {
			t.Fatal(err)
		}
	}
	if _, err := os.Lstat(path + overlayfile.SignatureSuffix); !os.IsNotExist(err) {
		t.Error("the signature of the replaced file is still there")
	}
}

func read(t *testing.T, name string) []byte {
	t.Helper()
	content, err := os.ReadFile(name)
	if err != nil {
		t.Fatal(err)
	}
	return content
}
