package s3url

import (
	"cmp"
	"errors"
	"net/url"
	"regexp"
	"strings"

	"github.com/strongroom/strongroom/internal/base/hints"
)

const (
	amazonDomain = `\.amazonaws\.com(?:\.cn)?`
	amazonRegion = `(?P<region>[a-z]{2,4}(?:-[a-z]+)+-\d+)`
	anyRegion    = `(?P<region>[a-z0-9-]+)`
)

func amazonConsole() *regexp.Regexp {
	return regexp.MustCompile(`(^|\.)console\.(aws\.amazon\.com|amazonaws\.cn|amazonaws-us-gov\.com)$`)
}

// vendor describes the hosts of a store's API. A bucket's name may precede each of them.
type vendor struct {
	host     string // a regular expression, which may capture the region
	region   string // for the signatures, if the host contains none
	isAmazon bool
	// isUsual means that the SDK derives the endpoint from the region.
	isUsual bool
}

// vendors are tried in this order.
var vendors = []vendor{
	{host: `s3(?:-website)?[.-]` + amazonRegion + amazonDomain, isAmazon: true, isUsual: true},
	{host: `s3(?:-external-1|-accelerate|-accelerate\.dualstack)?` + amazonDomain, isAmazon: true, isUsual: true},
	{host: `s3(?:-fips)?(?:\.dualstack)?\.` + amazonRegion + amazonDomain, isAmazon: true},
	{host: `bucket\.vpce-[a-z0-9-]+\.s3\.` + amazonRegion + `\.vpce` + amazonDomain, isAmazon: true},

	{host: `(?:s3\.)?oss-(?P<region>[a-z0-9-]+?)(?:-internal)?\.aliyuncs\.com`},
	{host: `s3\.` + anyRegion + `\.backblazeb2\.com`},
	{host: `[0-9a-f]{32}(?:\.eu|\.fedramp)?\.r2\.cloudflarestorage\.com`, region: "auto"},
	{host: anyRegion + `\.digitaloceanspaces\.com`},
	{host: `sos-` + anyRegion + `\.exo\.io`},
	{host: `storage\.googleapis\.com`, region: "auto"},
	{host: anyRegion + `\.your-objectstorage\.com`},                                                // Hetzner
	{host: `s3\.(?:private\.|direct\.)?` + anyRegion + `\.cloud-object-storage\.appdomain\.cloud`}, // IBM
	{host: `s3[.-]eu-central-1\.ionoscloud\.com`, region: "de"},
	{host: `s3[.-]` + anyRegion + `\.ionoscloud\.com`},
	{host: anyRegion + `\.linodeobjects\.com`},
	{host: `[a-z0-9]+\.compat\.objectstorage\.` + anyRegion + `\.(?:oraclecloud|oci\.customer-oci)\.com`},
	{host: `s3\.` + anyRegion + `\.(?:io|perf)\.cloud\.ovh\.(?:net|us)`},
	{host: `s3\.` + anyRegion + `\.scw\.cloud`},
	{host: anyRegion + `\.vultrobjects\.com`},
	{host: `s3(?:\.` + anyRegion + `)?\.wasabisys\.com`},
}

// IsPublicVendor reports whether an endpoint's URL belongs to a known vendor, whose certificates are from public CAs.
func IsPublicVendor(endpoint string) bool {
	u, err := url.Parse(endpoint)
	if err != nil {
		return false
	}
	_, isKnown := findVendor(u.Hostname())
	return isKnown
}

// findVendor returns what a host name says. The endpoint of the result is only a host.
func findVendor(host string) (Location, bool) {
	for _, v := range vendors {
		pattern := regexp.MustCompile(`^(?:(?P<bucket>.+?)\.)??(?P<endpoint>` + v.host + `)$`)
		match := pattern.FindStringSubmatchIndex(host)
		if match == nil {
			continue
		}
		part := func(name string) string { return string(pattern.ExpandString(nil, "${"+name+"}", host, match)) }
		l := Location{Bucket: part("bucket"), Region: cmp.Or(part("region"), v.region), IsAmazon: v.isAmazon}
		if !v.isUsual {
			l.Endpoint = part("endpoint")
		}
		return l, true
	}
	return Location{}, false
}

// otherService matches the URLs that consoles show beside those of the S3 API, as HOST:PORT/PATH.
func otherService() *regexp.Regexp {
	return regexp.MustCompile(strings.Join([]string{
		`^[^/]*\.(s3-accesspoint|s3express-)[^/]*` + amazonDomain + `:`,
		`^f\d+\.backblazeb2\.com:`,
		`^[^/]*\.(r2\.dev|cdn\.digitaloceanspaces\.com|blob\.core\.windows\.net):`,
		`^(console|storage)\.cloud\.google\.com:`,
		`^[^/]*:(9001|9090|9443)/(browser|buckets)/`, // MinIO's console
	}, "|"))
}

func checkIsS3(host, port, path string) error {
	if otherService().MatchString(host + ":" + port + "/" + path) {
		return hints.With(errors.New("this is the URL of a console or of another service, and not of a bucket's S3 API"),
			"look up the store's S3 endpoint, and write https://ENDPOINT/BUCKET")
	}
	return nil
}
