package main

import (
	"crypto/x509"
	"fmt"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/strongroom/strongroom/internal/base/certificates"
	"github.com/strongroom/strongroom/internal/testkit/must"
)

const (
	storedArchives = "../../internal/conventions/surface/testdata/data/node/snapshots/"
	storedArchive  = "test.20261220T124831Z.50456e54.snap.age"
)

func TestSnapshotListShowsWhatIsWrongWithAnArchive(t *testing.T) {
	dir := t.TempDir()
	must.NoError(t, os.CopyFS(dir, os.DirFS(storedArchives)))
	must.NoError(t, os.Truncate(filepath.Join(dir, storedArchive), 10))
	must.NoError(t, os.WriteFile(filepath.Join(dir, "test.20261221T000000Z.00000000.snap.age"), nil, 0o600))
	for place, want := range map[string]string{storedArchives: "complete", dir: `no manifest\n.*damaged`} {
		if code, out, stderr := cli("snapshot", "list", place); code != exitOK || !regexp.MustCompile(want).MatchString(out) {
			t.Errorf("exit status %d, want %s in:\n%s%s", code, want, out, stderr)
		}
	}
	if code, _, _ := cli("snapshot", "list", filepath.Join(dir, "missing")); code != exitFailure {
		t.Errorf("a missing directory: exit status %d", code)
	}
}

func TestSnapshotListReadsEachStoreWithTheUsersCredentials(t *testing.T) {
	size := must.Get(os.Stat(storedArchives + storedArchive)).Size()
	listings := map[string]string{
		"AWS_ACCESS_KEY_ID": `<ListBucketResult><Contents><Key>%s</Key><Size>%d</Size></Contents>
<Contents><Key>%[1]s.json</Key></Contents></ListBucketResult>`,
		"GOOGLE_OAUTH_ACCESS_TOKEN": `{"items": [{"name": "%s", "size": "%d"}, {"name": "%[1]s.json"}]}`,
		"AZURE_STORAGE_ACCESS_TOKEN": `<EnumerationResults><Blobs>
<Blob><Name>%s</Name><Properties><Content-Length>%d</Content-Length></Properties></Blob>
<Blob><Name>%[1]s.json</Name><Properties><Content-Length>1</Content-Length></Properties></Blob>
</Blobs></EnumerationResults>`,
	}
	server := httptest.NewTLSServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if strings.HasSuffix(r.URL.Path, ".json") {
			http.ServeFile(w, r, storedArchives+storedArchive+".json")
			return
		}
		if strings.HasSuffix(r.URL.Path, ".age") {
			http.ServeFile(w, r, storedArchives+storedArchive)
			return
		}
		for variable, listing := range listings {
			if strings.Contains(r.Header.Get("Authorization"), variable) {
				fmt.Fprintf(w, listing, storedArchive, size)
			}
		}
	}))
	defer server.Close()
	for variable := range listings {
		t.Setenv(variable, variable)
	}
	t.Setenv("AWS_SECRET_ACCESS_KEY", "secret")
	t.Setenv("AWS_SESSION_TOKEN", "")
	ca := writeTemporary(t, "ca.pem", string(certificates.Encode([]*x509.Certificate{server.Certificate()})))
	config := writeTemporary(t, "node.hcl", fmt.Sprintf(`snapshot {
  recipients = ["age1mzl23z83037m3mv3l7uvjnwjzc37j53yenl833232ax458x0vvpsqqp3gr"]
  sink "s3" {
    bucket   = "backup"
    endpoint = %[1]q
  }
  sink "gcs" {
    bucket   = "backup"
    endpoint = %[1]q
  }
  sink "azblob" {
    account   = "backup"
    container = "backup"
    endpoint  = %[1]q
  }
}
`, server.URL))
	code, out, stderr := cli("snapshot", "list", "--node-config", config, "--ca", ca)
	if code != exitOK || strings.Count(out, "complete") != 3 {
		t.Errorf("exit status %d:\n%s%s", code, out, stderr)
	}
	fetch := []string{"snapshot", "fetch", t.TempDir(), "--node-config", config, "--ca", ca}
	for _, added := range []int{1, 0} {
		if code, out, stderr := cli(fetch...); code != exitOK || strings.Count(out, storedArchive) != added {
			t.Errorf("fetch: exit status %d, want %d new backups:\n%s%s", code, added, out, stderr)
		}
	}
	t.Setenv("GOOGLE_OAUTH_ACCESS_TOKEN", "")
	code, out, stderr = cli("snapshot", "list", "--node-config", config, "--ca", ca)
	if code != exitFailure || strings.Count(out, "complete") != 2 || !strings.Contains(stderr, "gcloud auth") {
		t.Errorf("without one token: exit status %d:\n%s%s", code, out, stderr)
	}
}
