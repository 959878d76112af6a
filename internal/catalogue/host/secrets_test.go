package host_test

import (
	"bytes"
	"errors"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/strongroom/strongroom/internal/catalogue/host"
	"github.com/strongroom/strongroom/internal/catalogue/host/capture"
	"github.com/strongroom/strongroom/internal/testkit/must"
)

func TestSecretsOfAFileInATree(t *testing.T) {
	dir := t.TempDir()
	token := "hv" + "s." + strings.Repeat("aB3dE5gH", 3)
	must.NoError(t, os.WriteFile(filepath.Join(dir, "token"), []byte(strings.Repeat("x", 200<<10)+" "+token), 0o600))
	must.NoError(t, os.Mkdir(filepath.Join(dir, "directory"), 0o700))
	tree, err := host.Tree(dir)
	must.NoError(t, err)
	defer tree.Close()
	recorder := capture.NewRecorder(tree)
	if found, err := recorder.Secrets("/token"); err != nil || !slices.Equal(found.Shapes, []string{"a token of Vault or OpenBao"}) {
		t.Errorf("%v, %v", found, err)
	}
	if _, err := recorder.Secrets("/directory"); err == nil {
		t.Error("a directory was read")
	}
	if _, err := recorder.Secrets("/gone"); !errors.Is(err, os.ErrNotExist) {
		t.Errorf("%v", err)
	}
	// A recording has the answer, and nothing of the file.
	var out bytes.Buffer
	_, err = recorder.WriteTo(&out)
	must.NoError(t, err)
	if bytes.Contains(out.Bytes(), []byte(token)) {
		t.Error("the recording has the secret")
	}
	replay, err := capture.ReplayBytes(out.Bytes())
	must.NoError(t, err)
	if found, err := replay.Secrets("/token"); err != nil || !slices.Equal(found.Shapes, []string{"a token of Vault or OpenBao"}) {
		t.Errorf("replayed: %v, %v", found, err)
	}
}

func TestScanOfAFileCountsAsProgress(t *testing.T) {
	dir := t.TempDir()
	must.NoError(t, os.WriteFile(filepath.Join(dir, "file"), []byte("text"), 0o600))
	tree := must.Get(host.Tree(dir))
	defer tree.Close()
	before := host.FilesSearched()

	must.Get(tree.Secrets("/file"))

	if host.FilesSearched() == before {
		t.Error("the file was not counted")
	}
}

func TestTooLargeToLookThrough(t *testing.T) {
	dir := t.TempDir()
	must.NoError(t, os.WriteFile(filepath.Join(dir, "large"), nil, 0o600))
	must.NoError(t, os.Truncate(filepath.Join(dir, "large"), host.MaxScan+1))
	tree, err := host.Tree(dir)
	must.NoError(t, err)
	defer tree.Close()
	if _, err := tree.Secrets("/large"); !errors.Is(err, host.ErrTooLarge) {
		t.Errorf("%v", err)
	}
}
