package surface

import (
	"bytes"
	"encoding/json"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"testing"
)

// Data is a file as a release wrote it: 0.1.0, or the one that its directory is named after. It never changes: what such a file holds, every later release reads.
func Data(t testing.TB, name string) []byte {
	t.Helper()
	text, err := os.ReadFile(filepath.Join(Root(t), "internal/conventions/surface/testdata/data", name))
	if err != nil {
		t.Fatal(err)
	}
	return text
}

// Directory returns a copy of a directory of [Data], which a test may change.
func Directory(t testing.TB, name string) string {
	t.Helper()
	dir := t.TempDir()
	if err := os.CopyFS(dir, os.DirFS(filepath.Join(Root(t), "internal/conventions/surface/testdata/data", name))); err != nil {
		t.Fatal(err)
	}
	return dir
}

// Whole holds a value that was read from a file of JSON to have all that the file says.
func Whole(t testing.TB, name string, read any) {
	t.Helper()
	again, err := json.Marshal(read)
	if err != nil {
		t.Fatal(err)
	}
	for _, what := range lost("", decode(t, Data(t, name)), decode(t, again)) {
		t.Errorf("the released %s is not read whole: %s", name, what)
	}
}

func decode(t testing.TB, text []byte) (v any) {
	t.Helper()
	d := json.NewDecoder(bytes.NewReader(text))
	d.UseNumber()
	if err := d.Decode(&v); err != nil {
		t.Fatal(err)
	}
	return v
}

// lost says which values of an old document are not in another one.
func lost(at string, old, now any) []string {
	switch old := old.(type) {
	case map[string]any:
		fields, ok := now.(map[string]any)
		if !ok {
			break
		}
		var out []string
		for _, name := range slices.Sorted(maps.Keys(old)) {
			out = append(out, lost(at+"."+name, old[name], fields[name])...)
		}
		return out
	case []any:
		list, ok := now.([]any)
		if !ok || len(list) != len(old) {
			break
		}
		var out []string
		for i := range old {
			out = append(out, lost(fmt.Sprintf("%s[%d]", at, i), old[i], list[i])...)
		}
		return out
	default:
		if old == now {
			return nil
		}
	}
	return []string{fmt.Sprintf("%s was %v, and is %v", at, old, now)}
}
