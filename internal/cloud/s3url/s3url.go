// Package s3url reads the URL of a bucket as Amazon S3 and the compatible stores print it.
package s3url

import (
	"cmp"
	"errors"
	"fmt"
	"net"
	"net/url"
	"strings"

	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/base/names"
	"github.com/strongroom/strongroom/internal/cloud"
)

// Location is a folder in a bucket.
type Location struct {
	Endpoint string // https://HOST, or empty for the usual endpoints of Amazon S3
	Region   string // empty if the URL does not tell
	Bucket   string
	Prefix   string // without a slash at either end
	// VirtualHosted means that the bucket's name goes in front of the endpoint's host, and not into the path.
	VirtualHosted bool
	IsAmazon      bool
}

const forms = "write https://HOST/BUCKET, https://BUCKET.HOST or s3://BUCKET, each with an optional /FOLDER"

var errNoURL = hints.With(errors.New("this is not the URL of a bucket"), forms)

// Parse reads a URL. Its errors never quote a part that may be a password or a signature.
func Parse(value string) (Location, error) {
	if strings.Contains(value, "@") {
		return Location{}, hints.With(errors.New("the bucket's URL contains credentials"), "remove them, and enter the keys separately")
	}
	u, err := url.Parse(withScheme(strings.TrimSpace(value)))
	if err != nil || u.Hostname() == "" {
		return Location{}, errNoURL
	}
	l, err := locate(u)
	if err != nil {
		return Location{}, err
	}
	return l, l.check()
}

// withScheme rewrites the spellings that are no URLs.
func withScheme(value string) string {
	if strings.HasPrefix(value, "arn:") {
		if _, resource, isBucket := strings.Cut(value, ":s3:::"); isBucket {
			return "s3://" + strings.TrimSuffix(resource, "*")
		}
	}
	if !strings.HasPrefix(value, "s3://") {
		value = strings.TrimPrefix(value, "s3:") // restic's s3:HOST/BUCKET
	}
	host, _, _ := strings.Cut(value, "/")
	if !strings.Contains(value, "://") && strings.ContainsAny(host, ".:") {
		return "https://" + value
	}
	return value
}

func locate(u *url.URL) (Location, error) {
	path := strings.Trim(u.Path, "/")
	host := strings.TrimSuffix(strings.ToLower(u.Hostname()), ".")
	_, isVendorsHost := findVendor(host)
	switch {
	case u.Scheme == "http":
		return Location{}, hints.With(errors.New("the bucket's URL begins with http://, but the nodes require TLS"),
			"turn on TLS in the store, and write https://; its CA may be a private one")
	case u.Scheme == "https" && amazonConsole().MatchString(host):
		return fromConsole(path, u.Query())
	case u.RawQuery != "" || u.Fragment != "":
		return Location{}, hints.With(errors.New("the bucket's URL has a part after ? or #"), forms)
	case u.Scheme == "gs":
		return atHost("storage.googleapis.com", "", u.Host+"/"+path)
	case u.Scheme == "s3" && u.Port() == "" && !isVendorsHost:
		return Location{Bucket: u.Host, Prefix: path, IsAmazon: true}, nil
	case u.Scheme == "s3", u.Scheme == "https":
		return atHost(host, u.Port(), path)
	}
	return Location{}, errNoURL
}

// fromConsole reads the address of a bucket's page in the console of AWS.
func fromConsole(path string, query url.Values) (Location, error) {
	bucket, found := strings.CutPrefix(path, "s3/buckets/")
	if !found {
		return Location{}, errNoURL
	}
	return Location{Bucket: bucket, Region: query.Get("region"), Prefix: strings.Trim(query.Get("prefix"), "/"), IsAmazon: true}, nil
}

func atHost(host, port, path string) (Location, error) {
	if err := checkIsS3(host, port, path); err != nil {
		return Location{}, err
	}
	l, isKnown := findVendor(host)
	if !isKnown {
		l = Location{Endpoint: host}
		// With a path, a first label could as well belong to the store's own name.
		if bucket, domain, found := strings.Cut(host, ".s3."); found && path == "" {
			l = Location{Endpoint: "s3." + domain, Bucket: bucket}
		}
	}
	// The wildcard of a certificate does not match a name with dots.
	l.VirtualHosted = l.Bucket != "" && l.Endpoint != "" && !strings.Contains(l.Bucket, ".")
	l.Prefix = strings.Trim(path, "/")
	if l.Bucket == "" {
		l.Bucket, l.Prefix, _ = strings.Cut(l.Prefix, "/")
	}
	if l.Endpoint != "" {
		l.Endpoint = endpointAt(l.Endpoint, port)
	}
	return l, nil
}

func endpointAt(host, port string) string {
	return "https://" + strings.TrimSuffix(net.JoinHostPort(host, cmp.Or(port, "443")), ":443")
}

func (l Location) check() error {
	switch {
	case l.Bucket == "":
		return hints.With(errors.New("the URL names a server, but no bucket"), "add the bucket's name, as in https://HOST/BUCKET")
	case !cloud.IsBucketName(l.Bucket):
		return hints.With(fmt.Errorf("%q cannot be the name of a bucket", l.Bucket), "a name has 3 to 63 lower-case letters, digits, dots and dashes")
	case l.Prefix != "" && !names.IsPath(l.Prefix):
		return hints.With(fmt.Errorf("%q cannot be the folder in the bucket", l.Prefix), "use letters, digits, dots, dashes and underscores")
	}
	return nil
}
