package benchtest

import (
	"os"
	"path/filepath"
	"testing"
	"time"
)

func TestTable(t *testing.T) {
	path := filepath.Join(t.TempDir(), "figures.md")
	t.Setenv(tableVariable, path)
	Report(t, Row{"bake", 13 * time.Second, "floor", 10 * time.Second, 1.3})
	Report(t, Row{"verify", 250 * time.Millisecond, "goss", 100 * time.Millisecond, 2})
	Report(t, Row{"read", 1500 * time.Microsecond, "cat", 3 * time.Millisecond, 0})
	const want = header +
		"| bake | 13.0 s | floor | 10.0 s | 1.30 | 1.3: met |\n" +
		"| verify | 250 ms | goss | 100 ms | 2.50 | 2: **missed** |\n" +
		"| read | 1.50 ms | cat | 3.00 ms | 0.50 |  |\n"
	if got, err := os.ReadFile(path); err != nil || string(got) != want {
		t.Errorf("got %v\n%s\nwant\n%s", err, got, want)
	}
}
