//go:build linux

package keysearch_test

import (
	"bytes"
	"compress/gzip"
	"context"
	"fmt"
	"os"
	"path/filepath"
	"reflect"
	"strings"
	"syscall"
	"testing"

	"github.com/strongroom/strongroom/internal/catalogue/host"
	"github.com/strongroom/strongroom/internal/catalogue/host/capture"
	"github.com/strongroom/strongroom/internal/catalogue/host/keysearch"
	"github.com/strongroom/strongroom/internal/testkit/must"
)

var (
	key        = strings.Repeat("aB3", 14) + "cD"
	initOutput = "Unseal Key 1: " + key + "\n"
	everywhere = keysearch.Scope{Roots: []string{"/"}}
)

// hostWith returns a host whose root is a temporary directory with some files, a pipe and a link to itself.
func hostWith(t *testing.T, files map[string]string) host.Host {
	root := t.TempDir()
	for name, content := range files {
		must.NoError(t, os.MkdirAll(filepath.Dir(root+name), 0o700))
		must.NoError(t, os.WriteFile(root+name, []byte(content), 0o600))
	}
	must.NoError(t, syscall.Mkfifo(root+"/pipe", 0o600))
	must.NoError(t, os.Symlink(".", root+"/loop"))
	h := must.Get(host.Live(host.LiveOptions{Root: root}))
	t.Cleanup(func() { h.Close() })
	return h
}

func packed(text string) string {
	var out bytes.Buffer
	w := gzip.NewWriter(&out)
	w.Write([]byte(text))
	w.Close()
	return out.String()
}

func TestSearchNamesEachFileOnceAndRecordsNoSecret(t *testing.T) {
	filler := strings.Repeat("\n", 2<<20)
	recorder := capture.NewRecorder(hostWith(t, map[string]string{
		"/early": initOutput + filler, "/late.gz": packed(filler + initOutput), "/journal": "LPKSHHRH\x00MESSAGE=" + initOutput,
		"/program": "\x7fELF\x00" + initOutput, "/usr/a": initOutput, "/usr/local/a": initOutput, "/opt/usr/a": initOutput,
		"/opt/.git/a": initOutput, "/opt/diary": "nothing",
	}))
	scope := keysearch.Scope{Roots: []string{"/usr/local", "/opt", "/missing", "/"}, Skip: []string{"/usr", ".git"}}
	found := must.Get(recorder.ServerKeys(t.Context(), scope))
	lines := map[string]int{}
	for _, f := range found.Files {
		lines[f.Path] += f.Key
	}
	want := map[string]int{"/early": 1, "/late.gz": len(filler) + 1, "/journal": 1, "/usr/local/a": 1, "/opt/usr/a": 1}
	if !reflect.DeepEqual(lines, want) || len(found.Gaps) > 0 || found.InPart > 0 {
		t.Errorf("found %+v", found)
	}
	var recording bytes.Buffer
	must.Get(recorder.WriteTo(&recording))
	if text := recording.String(); strings.Contains(text, key) || strings.Contains(text, "diary") {
		t.Errorf("the recording says too much: %s", text)
	}
	if replayed := must.Get(must.Get(capture.Replay(&recording)).ServerKeys(t.Context(), scope)); !reflect.DeepEqual(replayed, found) {
		t.Errorf("replayed %+v", replayed)
	}
}

func TestSearchThatEndsEarlySaysSo(t *testing.T) {
	files := map[string]string{}
	for i := range 150 {
		files[fmt.Sprint("/", i)] = initOutput
	}
	h := hostWith(t, files)
	if found := must.Get(h.ServerKeys(t.Context(), everywhere)); len(found.Files) != 100 || len(found.Gaps) != 1 {
		t.Errorf("%d files, and the gaps %v", len(found.Files), found.Gaps)
	}
	ended, cancel := context.WithCancel(t.Context())
	cancel()
	if found := must.Get(h.ServerKeys(ended, everywhere)); found.Searched > 0 || len(found.Gaps) != 1 {
		t.Errorf("without time: %+v", found)
	}
}
