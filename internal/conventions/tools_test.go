package conventions_test

import (
	"archive/zip"
	"bytes"
	"crypto/sha256"
	"fmt"
	"net/http"
	"net/http/httptest"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"strings"
	"testing"
)

// run returns the output of a shell script in dir.
func run(t *testing.T, dir, script string, env ...string) (string, error) {
	t.Helper()
	cmd := exec.CommandContext(t.Context(), "bash", "-euc", script)
	cmd.Dir, cmd.Env = dir, append(os.Environ(), env...)
	out, err := cmd.CombinedOutput()
	return strings.TrimSpace(string(out)), err
}

// A packer in PATH is used if it is of the pinned minor release, and not older.
func TestInstalledPacker(t *testing.T) {
	pinned, err := run(t, "../..", `awk '$1 == "github.com/hashicorp/packer" { print substr($2, 2) }' tools/packer/go.mod`)
	if err != nil || strings.Count(pinned, ".") != 2 {
		t.Fatal(pinned, err)
	}
	minor := pinned[:strings.LastIndex(pinned, ".")]
	for version, used := range map[string]bool{pinned: true, minor + ".99": true, "1.0.0": false, "2.0.0": false, "": false} {
		bin := t.TempDir()
		packer := filepath.Join(bin, "packer")
		if err := os.WriteFile(packer, []byte("#!/bin/sh\necho 'Packer v"+version+"'\necho\necho 'Your version of Packer is out of date!'\n"), 0o755); err != nil {
			t.Fatal(err)
		}
		got, err := run(t, "../..", "tools/build --path packer", "PATH="+bin+":"+os.Getenv("PATH"))
		if err != nil || (got == packer) != used {
			t.Errorf("with Packer %q in PATH: %s, %v", version, got, err)
		}
	}
}

// HashiCorp's release is used if its signature and its checksum are good.
func TestOfficialRelease(t *testing.T) {
	tree := t.TempDir()
	// The script in a tree with a key of the test's own.
	if out, err := run(t, "../..", `install -D -t "$TREE/tools" tools/official
		mkdir -p "$TREE/internal/image/download/keys" "$TREE/release"
		export GNUPGHOME=$TREE/gnupg; mkdir -m 700 "$GNUPGHOME"
		gpg --batch --quiet --pinentry-mode loopback --passphrase '' --quick-generate-key releases@example.com ed25519 sign 1y
		gpg --armor --export >"$TREE/internal/image/download/keys/hashicorp.asc"`, "TREE="+tree); err != nil {
		t.Fatal(err, out)
	}
	defer func() { _, _ = run(t, tree, "gpgconf --kill all", "GNUPGHOME="+tree+"/gnupg") }()
	var archive bytes.Buffer
	z := zip.NewWriter(&archive)
	for name, text := range map[string]string{"LICENSE.txt": "a licence", "packer": "the program"} {
		w, err := z.Create(name)
		if err == nil {
			_, err = w.Write([]byte(text))
		}
		if err != nil {
			t.Fatal(err)
		}
	}
	if err := z.Close(); err != nil {
		t.Fatal(err)
	}
	name := "packer_1.2.3_linux_" + runtime.GOARCH + ".zip"
	sums := fmt.Sprintf("%064d  packer_1.2.3_other.zip\n%x  %s\n", 0, sha256.Sum256(archive.Bytes()), name)
	if err := os.WriteFile(filepath.Join(tree, "release/packer_1.2.3_SHA256SUMS"), []byte(sums), 0o644); err != nil {
		t.Fatal(err)
	}
	if out, err := run(t, tree+"/release", "gpg --batch --output packer_1.2.3_SHA256SUMS.sig --detach-sign packer_1.2.3_SHA256SUMS", "GNUPGHOME="+tree+"/gnupg"); err != nil {
		t.Fatal(err, out)
	}

	files := http.StripPrefix("/packer/1.2.3/", http.FileServer(http.Dir(tree+"/release")))
	server := httptest.NewServer(files)
	defer server.Close()
	download := func(archive []byte) (string, error) {
		t.Helper()
		if err := os.WriteFile(filepath.Join(tree, "release", name), archive, 0o644); err != nil {
			t.Fatal(err)
		}
		return run(t, tree, "tools/official packer 1.2.3 got && cat got && rm got", "HASHICORP_RELEASES="+server.URL)
	}
	if out, err := download(archive.Bytes()); err != nil || out != "the program" {
		t.Errorf("a good release: %s, %v", out, err)
	}
	if out, err := download(append(archive.Bytes(), 0)); err == nil || !strings.Contains(out, "FAILED") {
		t.Errorf("a changed archive: %s, %v", out, err)
	}
	if err := os.WriteFile(filepath.Join(tree, "release/packer_1.2.3_SHA256SUMS"), []byte(sums+"\n"), 0o644); err != nil {
		t.Fatal(err)
	}
	if out, err := download(archive.Bytes()); err == nil || !strings.Contains(out, "BAD signature") {
		t.Errorf("changed checksums: %s, %v", out, err)
	}
}
