package scantest

import (
	"cmp"
	"encoding/json"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"go.etcd.io/bbolt"

	"github.com/strongroom/strongroom/internal/testkit/must"
	"github.com/strongroom/strongroom/internal/testkit/tooltest"
)

// Trivy is the real trivy with a database of its own.
type Trivy struct{ program, home string }

// NewTrivy gives trivy a database with these advisories.
func NewTrivy(t testing.TB, advisories ...Advisory) Trivy {
	t.Helper()
	s := Trivy{tooltest.Path(t, "trivy"), t.TempDir()}
	now := time.Now().UTC()
	write(t, filepath.Join(s.home, "db", "metadata.json"),
		marshal(t, Object{"Version": 2, "UpdatedAt": now, "DownloadedAt": now, "NextUpdate": now.Add(time.Hour)}))
	db, err := bbolt.Open(filepath.Join(s.home, "db", "trivy.db"), 0o644, nil)
	must.NoError(t, err)
	defer db.Close()
	must.NoError(t, db.Update(func(tx *bbolt.Tx) error {
		details, err := tx.CreateBucket([]byte("vulnerability"))
		must.NoError(t, err)
		for _, a := range advisories {
			source, value := "go::made-up", Object{"VulnerableVersions": []string{"<" + cmp.Or(a.Fixed, "9999")}}
			if release, ok := strings.CutPrefix(a.Ecosystem, "Debian:"); ok {
				source, value = "debian "+release, Object{"FixedVersion": a.Fixed}
			}
			bucket, err := tx.CreateBucketIfNotExists([]byte(source))
			must.NoError(t, err)
			bucket, err = bucket.CreateBucketIfNotExists([]byte(a.Package))
			must.NoError(t, err)
			must.NoError(t, bucket.Put([]byte(a.ID), marshal(t, value)))
			must.NoError(t, details.Put([]byte(a.ID), marshal(t, Object{"Severity": "HIGH"})))
		}
		return nil
	}))
	return s
}

// Scan scans an SBOM, which has an absolute path.
func (s Trivy) Scan(t testing.TB, sbom string, args ...string) Result {
	t.Helper()
	var report struct {
		Metadata struct{ OS struct{ Family, Name string } }
		Results  []struct {
			Vulnerabilities []struct{ VulnerabilityID, PkgName string }
		}
	}
	must.NoError(t, json.Unmarshal(output(t, s.home, nil, append([]string{
		s.program, "sbom", sbom, "--cache-dir=.", "--format=json", "--scanners=vuln",
		"--offline-scan", "--skip-db-update", "--skip-java-db-update", "--skip-version-check", "--disable-telemetry",
	}, args...)...), &report))
	r := Result{Distribution: report.Metadata.OS.Family + " " + report.Metadata.OS.Name}
	for _, result := range report.Results {
		for _, v := range result.Vulnerabilities {
			r.Findings = append(r.Findings, v.VulnerabilityID+" "+v.PkgName)
		}
	}
	slices.Sort(r.Findings)
	return r
}
