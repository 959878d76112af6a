package feed

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/image/scan/scantest"
	"github.com/strongroom/strongroom/internal/testkit/benchtest"
)

func directory(t *testing.T, files map[string]string) string {
	t.Helper()
	dir := t.TempDir()
	for name, content := range files {
		name = filepath.Join(dir, name)
		if err := os.MkdirAll(filepath.Dir(name), 0o755); err != nil {
			t.Fatal(err)
		}
		if err := os.WriteFile(name, []byte(content), 0o644); err != nil {
			t.Fatal(err)
		}
	}
	return dir
}

func dated(id, day, more string) string {
	return fmt.Sprintf(`{"id":%q,"modified":"%sT00:00:00Z"%s,"affected":[{"package":{"ecosystem":"Go","name":"stdlib"}}]}`,
		id, day, more)
}

func TestReadKeepsTheNewestCopyAndDatesTheLargestSource(t *testing.T) {
	download := directory(t, map[string]string{
		"ID/GO-1.json": dated("GO-1", "2026-01-01", ""), "ID/GO-2.json": dated("GO-2", "2026-01-02", ""),
		"ID/GO-3.json": dated("GO-3", "2099-01-01", ""), "index/vulns.json": "[]", ".git/x.json": "", "README": "",
	})
	own := directory(t, map[string]string{
		"GO-1.json": dated("GO-1", "2026-06-01", `,"withdrawn":"2026-06-01T00:00:00Z"`),
		"OWN.json":  dated("GO-9", "2026-06-01", ""),
	})
	now := time.Date(2026, 6, 2, 0, 0, 0, 0, time.UTC)
	f, err := Read(t.Context(), []string{download, own}, map[Package]bool{stdlib: true}, now)
	if err != nil {
		t.Fatal(err)
	}
	var got []string
	for _, r := range f.About(stdlib) {
		got = append(got, r.ID)
	}
	c := f.Coverage(Go)
	if got, want := fmt.Sprintln(got, c.Records, c.Updated.Format(time.DateOnly)), "[GO-2 GO-3 GO-9] 3 2026-01-02\n"; got != want {
		t.Errorf("got %s, want %s", got, want)
	}
}

func TestReadRefusesMissingEmptyAndDamagedFeeds(t *testing.T) {
	archive, err := os.ReadFile(scantest.Feed(t, scantest.Advisory{ID: "CVE-1", Ecosystem: Go, Package: "other"}))
	if err != nil {
		t.Fatal(err)
	}
	flipped := []byte(string(archive))
	flipped[60] ^= 0xff
	for path, want := range map[string]string{
		t.TempDir() + "/all.zip": "no such file",
		t.TempDir():              "contains no records",
		scantest.Zip(t):          "contains no records",
		directory(t, map[string]string{"all.zip": ""}):                                  "all.zip: zip: not a valid zip file",
		directory(t, map[string]string{"all.zip": string(archive[:len(archive)/2])}):    "all.zip: zip: not a valid zip file",
		directory(t, map[string]string{"all.zip": string(flipped)}):                     "GO-1.json",
		directory(t, map[string]string{"a.json": dated("GO-1", "2026-01-01", "")[:40]}): "unexpected EOF",
		directory(t, map[string]string{"tracker.json": `{"openssl":{}}`}):               "the record has no id",
	} {
		if _, err := Read(t.Context(), []string{path}, nil, time.Now()); err == nil || !strings.Contains(hints.Render(err), want) {
			t.Errorf("got %v, want %q", err, want)
		}
	}
}

func TestReadLocations(t *testing.T) {
	record := func(id, affected string) string {
		return `{"cveMetadata":{"cveId":"` + id + `"},"containers":{"cna":{"affected":[` + affected + `]}}}`
	}
	dir := directory(t, map[string]string{
		"2099/CVE-1.json": record("CVE-1", `{"programFiles":["b.c"]},{"programFiles":["a.c","b.c"],"modules":["m"]}`),
		"2099/CVE-2.json": record("CVE-2", `{"programFiles":["a.c"]},{"product":"another"}`),
		"2099/CVE-3.json": record("CVE-4", ""),
	})
	got, err := ReadLocations(t.Context(), dir, map[string]bool{"CVE-1": true, "CVE-2": true, "CVE-9": true})
	if want := "map[CVE-1:{[a.c b.c] [m]} CVE-2:{[] []}]"; err != nil || fmt.Sprint(got) != want {
		t.Errorf("got %v, %v; want %s", got, err, want)
	}
	for path, want := range map[string]string{dir: "not the record of CVE-3", t.TempDir(): "no file with the name of a CVE"} {
		if _, err := ReadLocations(t.Context(), path, map[string]bool{"CVE-3": true}); err == nil || !strings.Contains(hints.Render(err), want) {
			t.Errorf("got %v, want %q", err, want)
		}
	}
}

func BenchmarkRead(b *testing.B) {
	benchtest.Growth(b, "read %d OSV records and as many of the CVE List", 1000, func(b *testing.B, size int) func() {
		var advisories []scantest.Advisory
		wanted := map[string]bool{}
		for i := range size {
			id := fmt.Sprintf("CVE-2099-%d", i)
			advisories, wanted[id] = append(advisories, scantest.Advisory{ID: id, Ecosystem: Go, Package: "stdlib"}), true
		}
		osv, list := scantest.Feed(b, advisories...), scantest.CVEList(b, advisories...)
		return func() {
			if _, err := Read(b.Context(), []string{osv}, map[Package]bool{stdlib: true}, time.Now()); err != nil {
				b.Fatal(err)
			}
			if _, err := ReadLocations(b.Context(), list, wanted); err != nil {
				b.Fatal(err)
			}
		}
	})
}
