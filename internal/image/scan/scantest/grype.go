package scantest

import (
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/strongroom/strongroom/internal/testkit/must"
	"github.com/strongroom/strongroom/internal/testkit/tooltest"
)

// Grype is the real grype with a database of its own.
type Grype struct{ program, home string }

// NewGrype gives grype a database with these advisories. As in the real one, Go's standard library is known only by
// its CPE.
func NewGrype(t testing.TB, advisories ...Advisory) Grype {
	t.Helper()
	g := Grype{tooltest.Path(t, "grype"), t.TempDir()}
	load := func(sql string) {
		write(t, filepath.Join(g.home, "made-up.sql"), []byte("begin;"+sql+"commit;"))
		output(t, g.home, nil, "sqlite3", "-bail", "made-up.db", ".read made-up.sql")
		g.run(t, "db", "import", "made-up.db")
	}
	// grype itself creates the other tables when it imports a database that has only the version of the schema.
	load("create table `db_metadata` (`build_timestamp` datetime not null, `model` integer not null, " +
		"`revision` integer not null, `addition` integer not null);" +
		"insert into db_metadata values ('" + time.Now().UTC().Format(time.RFC3339) + "', 6, 1, 4);")
	must.NoError(t, os.Rename(filepath.Join(g.home, ".cache/grype/db/6/vulnerability.db"), filepath.Join(g.home, "made-up.db")))
	load(grypeRows(t, advisories))
	return g
}

func grypeRows(t testing.TB, advisories []Advisory) string {
	var sql strings.Builder
	insert := func(table, format string, args ...any) {
		fmt.Fprintf(&sql, "insert into "+table+" values ("+format+");\n", args...)
	}
	insert("providers (id)", "'debian'), ('github'), ('nvd'")
	insert("cpes (id, part, vendor, product)", "1, 'a', 'golang', 'go'")
	for release, name := range map[int]string{12: "bookworm", 13: "trixie"} {
		insert("operating_systems (id, name, release_id, major_version, minor_version, label_version, codename, channel)",
			"%d, 'debian', 'debian', '%[1]d', '', '', '%s', ''", release, name)
	}
	packages := map[string]int{}
	for i, a := range advisories {
		id, provider, ecosystem, versions, system := 2*i+1, "github", "go-module", "go", "null"
		if release, ok := strings.CutPrefix(a.Ecosystem, "Debian:"); ok {
			provider, ecosystem, versions, system = "debian", "deb", "dpkg", release
		}
		affected := Object{"version": Object{"type": versions}, "fix": Object{"state": "not-fixed"}}
		if a.Fixed != "" {
			affected = Object{
				"version": Object{"type": versions, "constraint": "< " + a.Fixed},
				"fix":     Object{"state": "fixed", "version": a.Fixed},
			}
		}
		insert("blobs (id, value)", "%d, '%s'", id, marshal(t, Object{"id": a.ID}))
		insert("blobs (id, value)", "%d, '%s'", id+1, marshal(t, Object{"ranges": []Object{affected}}))
		if a.Package == "stdlib" {
			provider = "nvd"
			insert("affected_cpe_handles (id, vulnerability_id, cpe_id, blob_id)", "%d, %[1]d, 1, %d", id, id+1)
		} else {
			if packages[a.Package] == 0 {
				packages[a.Package] = id
				insert("packages (id, ecosystem, name)", "%d, '%s', '%s'", id, ecosystem, a.Package)
			}
			insert("affected_package_handles (id, vulnerability_id, operating_system_id, package_id, blob_id)",
				"%d, %[1]d, %s, %d, %d", id, system, packages[a.Package], id+1)
		}
		insert("vulnerability_handles (id, name, status, provider_id, blob_id)",
			"%d, '%s', 'active', '%s', %[1]d", id, a.ID, provider)
	}
	return sql.String()
}

// run runs grype and returns its output.
func (g Grype) run(t testing.TB, args ...string) []byte {
	t.Helper()
	offline := []string{"GRYPE_DB_AUTO_UPDATE=false", "GRYPE_CHECK_FOR_APP_UPDATE=false"}
	return output(t, g.home, offline, append([]string{g.program}, args...)...)
}

// Scan scans an SBOM, which has an absolute path.
func (g Grype) Scan(t testing.TB, sbom string, args ...string) Result {
	t.Helper()
	var report struct {
		Distro  struct{ Name, Version string }
		Matches []struct {
			Vulnerability struct{ ID string }
			Artifact      struct{ Name string }
		}
	}
	must.NoError(t, json.Unmarshal(g.run(t, append([]string{"sbom:" + sbom, "--output=json"}, args...)...), &report))
	r := Result{Distribution: report.Distro.Name + " " + report.Distro.Version}
	for _, m := range report.Matches {
		r.Findings = append(r.Findings, m.Vulnerability.ID+" "+m.Artifact.Name)
	}
	slices.Sort(r.Findings)
	return r
}
