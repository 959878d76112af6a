package aws

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"testing"

	sdk "github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/s3"
)

func TestKeepsVersionsNeedsNoFurtherPermission(t *testing.T) {
	const denied = "denied"
	for name, c := range map[string]struct {
		setting, version string
		want, fails      bool
	}{
		"enabled":                     {setting: "<Status>Enabled</Status>", want: true},
		"suspended":                   {setting: "<Status>Suspended</Status>", version: "3sL4kqtJ"},
		"never enabled":               {},
		"an object with a version":    {setting: denied, version: "3sL4kqtJ", want: true},
		"an object with the null one": {setting: denied, version: "null"},
		"an object without one":       {setting: denied},
		"no answer":                   {setting: denied, version: denied, fails: true},
	} {
		store := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			switch {
			case r.URL.Query().Has("versioning") && c.setting != denied:
				fmt.Fprintf(w, "<VersioningConfiguration>%s</VersioningConfiguration>", c.setting)
			case r.URL.Path != "/backups/prod/newest" || c.version == denied:
				w.WriteHeader(http.StatusForbidden)
			case c.version != "":
				w.Header().Set("X-Amz-Version-Id", c.version)
			}
		}))
		client := NewS3Client(s3.Options{BaseEndpoint: &store.URL, UsePathStyle: true, Region: "us-east-1",
			Credentials: sdk.AnonymousCredentials{}, HTTPClient: store.Client()})
		got, err := (&Bucket{Client: client, Bucket: "backups", Prefix: "prod/"}).KeepsVersions(t.Context(), "newest")
		if got != c.want || (err != nil) != c.fails {
			t.Errorf("%s: got %t and %v", name, got, err)
		}
		store.Close()
	}
}
