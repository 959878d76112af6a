package s3url

import (
	"strings"
	"testing"

	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/cloud"
)

// describe returns ENDPOINT REGION BUCKET PREFIX, with a dash for what is empty, and *. before a virtual host.
func describe(l Location) string {
	if l.VirtualHosted {
		l.Endpoint = strings.Replace(l.Endpoint, "//", "//*.", 1)
	}
	fields := []string{l.Endpoint, l.Region, l.Bucket, l.Prefix}
	for i, field := range fields {
		if field == "" {
			fields[i] = "-"
		}
	}
	return strings.Join(fields, " ")
}

const (
	account  = "0123456789abcdef0123456789abcdef"
	endpoint = "bucket.vpce-1a2b-3c4d.s3.eu-west-1.vpce.amazonaws.com"
)

var understood = map[string]string{
	"s3://acme":                 "- - acme -",
	" s3://acme.com/a/b/ ":      "- - acme.com a/b",
	"arn:aws:s3:::acme/vault/*": "- - acme vault",

	"https://s3.eu-central-1.amazonaws.com/acme":             "- eu-central-1 acme -",
	"https://acme.s3.eu-central-1.amazonaws.com/vault/":      "- eu-central-1 acme vault",
	"https://a.s3.b.s3-us-gov-west-1.amazonaws.com":          "- us-gov-west-1 a.s3.b -",
	"https://acme.s3.cn-north-1.amazonaws.com.cn":            "- cn-north-1 acme -",
	"https://acme.s3-website-eu-west-1.amazonaws.com":        "- eu-west-1 acme -",
	"HTTPS://Acme.S3.amazonaws.com.:443/vault":               "- - acme vault",
	"https://s3-external-1.amazonaws.com/acme":               "- - acme -",
	"acme.s3.eu-west-1.amazonaws.com":                        "- eu-west-1 acme -",
	"s3:s3.eu-west-1.amazonaws.com/acme":                     "- eu-west-1 acme -",
	"s3://s3.eu-west-1.amazonaws.com/acme/vault":             "- eu-west-1 acme vault",
	"https://acme.s3.dualstack.eu-west-1.amazonaws.com":      "https://*.s3.dualstack.eu-west-1.amazonaws.com eu-west-1 acme -",
	"https://acme.s3-fips.us-east-2.amazonaws.com":           "https://*.s3-fips.us-east-2.amazonaws.com us-east-2 acme -",
	"https://" + endpoint + "/acme":                          "https://" + endpoint + " eu-west-1 acme -",
	"https://acme." + endpoint + "/vault":                    "https://*." + endpoint + " eu-west-1 acme vault",
	"https://minio-1.elb.eu-west-1.amazonaws.com:9000/vault": "https://minio-1.elb.eu-west-1.amazonaws.com:9000 - vault -",

	"https://eu-west-1.console.aws.amazon.com/s3/buckets/acme?region=eu-west-2&prefix=a/b/&tab=objects": "- eu-west-2 acme a/b",

	"https://acme.s3.us-west-004.backblazeb2.com/v":            "https://*.s3.us-west-004.backblazeb2.com us-west-004 acme v",
	"https://" + account + ".eu.r2.cloudflarestorage.com/acme": "https://" + account + ".eu.r2.cloudflarestorage.com auto acme -",
	"https://acme.fra1.digitaloceanspaces.com/v":               "https://*.fra1.digitaloceanspaces.com fra1 acme v",
	"https://fsn1.your-objectstorage.com/acme":                 "https://fsn1.your-objectstorage.com fsn1 acme -",
	"https://acme.com.s3.fr-par.scw.cloud":                     "https://s3.fr-par.scw.cloud fr-par acme.com -",
	"https://acme.s3.gra.io.cloud.ovh.net/":                    "https://*.s3.gra.io.cloud.ovh.net gra acme -",
	"https://s3.eu-central-1.ionoscloud.com/acme":              "https://s3.eu-central-1.ionoscloud.com de acme -",
	"https://s3.eu-central-2.wasabisys.com/acme":               "https://s3.eu-central-2.wasabisys.com eu-central-2 acme -",
	"https://acme.s3.wasabisys.com/v":                          "https://*.s3.wasabisys.com - acme v",
	"https://acme.oss-eu-central-1-internal.aliyuncs.com":      "https://*.oss-eu-central-1-internal.aliyuncs.com eu-central-1 acme -",
	"gs://acme": "https://storage.googleapis.com auto acme -",

	"https://minio.example.net:9000/backups/a/b": "https://minio.example.net:9000 - backups a/b",
	"s3://minio.example.net:9000/backups":        "https://minio.example.net:9000 - backups -",
	"s3:https://minio.example.net/backups":       "https://minio.example.net - backups -",
	"192.0.2.9:9000/backups":                     "https://192.0.2.9:9000 - backups -",
	"https://[2001:db8::9]/backups":              "https://[2001:db8::9] - backups -",
	"https://acme.s3.example.net":                "https://*.s3.example.net - acme -",
	"https://berlin.s3.example.net/acme":         "https://berlin.s3.example.net - acme -",
}

func TestURLsAreReadAsProvidersPrintThem(t *testing.T) {
	for value, want := range understood {
		if got, err := Parse(value); err != nil || describe(got) != want {
			t.Errorf("%s:\n got %s, %v\nwant %s", value, describe(got), err, want)
		}
	}
}

func TestRefusalSaysWhy(t *testing.T) {
	for value, want := range map[string]string{
		"backups":                                          "not the URL of a bucket",
		"ftp://store/backups":                              "not the URL of a bucket",
		"http://minio:9000/backups":                        "require TLS",
		"https://id:PLANTED/x@minio/backups":               "contains credentials",
		"https://minio/backups?X-Amz-Signature=PLANTED":    "after ?",
		"https://s3.eu-central-1.amazonaws.com":            "no bucket",
		"https://minio/Backups":                            `"Backups" cannot be the name`,
		"s3://acme/my%20folder":                            `"my folder" cannot be the folder`,
		"https://minio:9001/browser/backups":               "S3 API",
		"https://f004.backblazeb2.com/file/acme":           "S3 API",
		"https://acme.fra1.cdn.digitaloceanspaces.com":     "S3 API",
		"https://acme.blob.core.windows.net/backups":       "S3 API",
		"https://a.s3-accesspoint.eu-west-1.amazonaws.com": "S3 API",
	} {
		_, err := Parse(value)
		if got := hints.Render(err); !strings.Contains(got, want) || strings.Contains(got, "PLANTED") {
			t.Errorf("%s: got %q, want %q", value, got, want)
		}
	}
}

func FuzzParse(f *testing.F) {
	for value := range understood {
		f.Add(value)
	}
	f.Fuzz(func(t *testing.T, value string) {
		if l, err := Parse(value); err == nil && (!cloud.IsBucketName(l.Bucket) || l.Endpoint == "" && !l.IsAmazon) {
			t.Errorf("%q is read as %+v", value, l)
		}
	})
}
