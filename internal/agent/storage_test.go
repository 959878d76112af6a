package agent

import (
	"fmt"
	"net/http/httptest"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/strongroom/strongroom/internal/agent/telemetry"
)

// sizeByDF is the size of a directory's file system according to df(1).
func sizeByDF(t *testing.T, directory string) float64 {
	t.Helper()
	out, err := exec.Command("df", "--block-size=1", "--output=size", directory).Output()
	if err != nil {
		t.Fatal(err)
	}
	var heading string
	var size float64
	if _, err := fmt.Sscan(string(out), &heading, &size); err != nil {
		t.Fatalf("df: %v\n%s", err, out)
	}
	return size
}

// Each scrape reads the disks again, without a verification in between. A directory that is missing hides only its own series, and is logged once.
func TestStorageIsReadForEachScrape(t *testing.T) {
	m := newMachine(t)
	a := m.agent
	a.Server.Data, a.Server.Audit = filepath.Join(t.TempDir(), "data"), t.TempDir()
	a.Exporter.SetStorage(newStorage(a.Server, a.Log).read)
	scrape := func() map[string]float64 {
		w := httptest.NewRecorder()
		a.Exporter.Handler(telemetry.Probes{}, nil, a.Log).ServeHTTP(w, httptest.NewRequest("GET", "/metrics", nil))
		found := map[string]float64{}
		for line := range strings.Lines(w.Body.String()) {
			var name string
			var value float64
			if _, err := fmt.Sscan(line, &name, &value); err == nil && (strings.HasPrefix(name, "hostcheck_filesystem_") || strings.HasPrefix(name, "hostcheck_database_")) {
				found[name] = value
			}
		}
		return found
	}
	for range 2 {
		if got := scrape(); len(got) != 4 {
			t.Errorf("without a data directory the series are %v, want those of audit and var", got)
		}
	}
	if n := strings.Count(m.log.String(), "cannot read the free space of a file system"); n != 1 {
		t.Errorf("%d errors were logged, want 1:\n%s", n, m.log.String())
	}

	if err := os.Mkdir(a.Server.Data, 0o700); err != nil {
		t.Fatal(err)
	}
	got := scrape()
	for partition, directory := range map[string]string{"data": a.Server.Data, "audit": a.Server.Audit, "var": "/var"} {
		label := fmt.Sprintf("{partition=%q}", partition)
		size, available := got["hostcheck_filesystem_size_bytes"+label], got["hostcheck_filesystem_avail_bytes"+label]
		if want := sizeByDF(t, directory); size != want || available <= 0 || available >= size {
			t.Errorf("%s: %.0f of %.0f bytes are available; df reports a size of %.0f", partition, available, size, want)
		}
	}
	for _, size := range []int{4096, 8192} {
		if err := os.WriteFile(filepath.Join(a.Server.Data, "vault.db"), make([]byte, size), 0o600); err != nil {
			t.Fatal(err)
		}
		if got := scrape()["hostcheck_database_size_bytes"]; got != float64(size) {
			t.Errorf("the database has %.0f bytes, want %d", got, size)
		}
	}
}
