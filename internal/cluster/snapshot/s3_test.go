package snapshot

import (
	"bytes"
	"crypto/md5"
	"encoding/base64"
	"io"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"time"

	"github.com/aws/aws-sdk-go-v2/aws/retry"
	"github.com/aws/aws-sdk-go-v2/credentials"
	"github.com/aws/aws-sdk-go-v2/service/s3"
	"github.com/johannesboyne/gofakes3"
	"github.com/johannesboyne/gofakes3/backend/s3mem"

	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/cloud/aws"
	"github.com/strongroom/strongroom/internal/cloud/objectstore"
)

const testPart = 64 << 10

// bucket is a server with the rules of Object Lock, and without the checksums that S3 knows since 2022.
type bucket struct {
	*httptest.Server
	before func(http.ResponseWriter, *http.Request) bool // false: it has responded
}

func newBucket(t testing.TB) *bucket {
	t.Helper()
	backend := s3mem.New()
	if err := backend.CreateBucket("backup"); err != nil {
		t.Fatal(err)
	}
	b := &bucket{}
	inner := gofakes3.New(backend).Server()
	b.Server = httptest.NewTLSServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		body, err := io.ReadAll(r.Body)
		if err != nil {
			return
		}
		if b.before != nil && !b.before(w, r) {
			return
		}
		// https://docs.aws.amazon.com/AmazonS3/latest/API/API_PutObject.html: required for Object Lock.
		sum := md5.Sum(body)
		if r.Method == http.MethodPut && r.Header.Get("Content-Md5") != base64.StdEncoding.EncodeToString(sum[:]) {
			s3Response(w, http.StatusBadRequest, "InvalidRequest", "Content-MD5 is required")
			return
		}
		for name := range r.Header {
			// https://www.backblaze.com/docs/cloud-storage-s3-compatible-api
			if strings.Contains(strings.ToLower(name), "checksum") || name == "X-Amz-Trailer" {
				s3Response(w, http.StatusBadRequest, "InvalidArgument", "Unsupported header "+name)
				return
			}
		}
		r.Body = io.NopCloser(bytes.NewReader(body))
		inner.ServeHTTP(w, r)
	}))
	t.Cleanup(b.Close)
	return b
}

func s3Response(w http.ResponseWriter, status int, code, message string) {
	w.WriteHeader(status)
	_, _ = io.WriteString(w, `<?xml version="1.0"?><Error><Code>`+code+`</Code><Message>`+message+`</Message></Error>`)
}

func (b *bucket) sink() *aws.Bucket {
	return &aws.Bucket{SinkName: "s3:backup/vault/prod/", Bucket: "backup", Prefix: "vault/prod/", PartSize: testPart, Client: aws.NewS3Client(s3.Options{
		HTTPClient: b.Client(), BaseEndpoint: &b.URL, UsePathStyle: true, Region: "eu-central-1",
		Credentials: credentials.NewStaticCredentialsProvider("AKID", "secret", ""),
		Retryer:     retry.NewStandard(func(o *retry.StandardOptions) { o.MaxBackoff = time.Millisecond }),
	})}
}

// unfinishedUploads returns the number of multipart uploads that were neither completed nor aborted.
func unfinishedUploads(t testing.TB, s *aws.Bucket) int {
	t.Helper()
	uploads, err := s.Client.ListMultipartUploads(t.Context(), &s3.ListMultipartUploadsInput{Bucket: &s.Bucket})
	if err != nil {
		t.Fatal(err)
	}
	return len(uploads.Uploads)
}

func TestS3(t *testing.T) {
	s := newBucket(t).sink()
	testStore(t, s, testPart)
	if n := unfinishedUploads(t, s); n != 0 {
		t.Errorf("%d uploads are unfinished", n)
	}
}

// A failed upload is invisible, and leaves no parts that cost money.
func TestS3Fails(t *testing.T) {
	secondPart := func(r *http.Request) bool { return r.URL.Query().Get("partNumber") == "2" }
	for want, fail := range map[string]func(http.ResponseWriter, *http.Request) bool{
		"HTTP status 500": func(w http.ResponseWriter, r *http.Request) bool {
			if secondPart(r) {
				w.WriteHeader(http.StatusInternalServerError)
			}
			return !secondPart(r)
		},
		"EOF": func(_ http.ResponseWriter, r *http.Request) bool {
			if secondPart(r) {
				panic(http.ErrAbortHandler)
			}
			return true
		},
		// S3 sends status 200 before it has assembled the parts.
		"InternalError": func(w http.ResponseWriter, r *http.Request) bool {
			completes := r.Method == http.MethodPost && r.URL.Query().Has("uploadId")
			if completes {
				s3Response(w, http.StatusOK, "InternalError", "We encountered an internal error.")
			}
			return !completes
		},
	} {
		b := newBucket(t)
		b.before = fail
		if err := objectstore.Put(t.Context(), b.sink(), "large", random(3*testPart)); err == nil || !strings.Contains(hints.Render(err), want) {
			t.Errorf("%s: got %v", want, err)
		}
		b.before = nil
		if names, n := list(t, b.sink()), unfinishedUploads(t, b.sink()); len(names) > 0 || n != 0 {
			t.Errorf("%s: objects %v, %d unfinished uploads", want, names, n)
		}
	}
}

// An error names the setting or the permission that is missing.
func TestS3Errors(t *testing.T) {
	for code, c := range map[string]struct {
		status int
		want   string
	}{
		"AccessDenied":       {http.StatusForbidden, "hint: grant the role or the access key the permissions that imagebuild help backup-permissions lists"},
		"NoSuchBucket":       {http.StatusNotFound, "hint: create the bucket"},
		"XAdminUserNotFound": {http.StatusNotFound, "does not know the access key"},
		"PermanentRedirect":  {http.StatusMovedPermanently, "hint: the bucket is in another region"},
		"InvalidObjectState": {http.StatusForbidden, "hint: set a storage_class"},
	} {
		b := newBucket(t)
		b.before = func(w http.ResponseWriter, _ *http.Request) bool {
			s3Response(w, c.status, code, "no")
			return false
		}
		if err := b.sink().PutNew(t.Context(), "x", nil); err == nil || !strings.Contains(hints.Render(err), code) || !strings.Contains(hints.Render(err), c.want) {
			t.Errorf("%s: got %v", code, err)
		}
	}
}

// The endpoint is that of the region's partition, or the one in node.hcl. The bucket is in the host name if a certificate can have it.
func TestS3Endpoint(t *testing.T) {
	for _, c := range []struct{ region, endpoint, bucket, want string }{
		{"eu-central-1", "", "backup", "https://backup.s3.eu-central-1.amazonaws.com/x"},
		{"cn-north-1", "", "backup", "https://backup.s3.cn-north-1.amazonaws.com.cn/x"},
		{"us-iso-east-1", "", "backup", "https://backup.s3.us-iso-east-1.c2s.ic.gov/x"},
		{"eusc-de-east-1", "", "backup", "https://backup.s3.eusc-de-east-1.amazonaws.eu/x"},
		{"eu-central-1", "", "back.up", "https://s3.eu-central-1.amazonaws.com/back.up/x"},
		{"us-gov-west-1", "https://s3-fips.us-gov-west-1.amazonaws.com", "backup", "https://s3-fips.us-gov-west-1.amazonaws.com/backup/x"},
		{"us-east-1", "https://10.0.0.1:9000/", "backup", "https://10.0.0.1:9000/backup/x"},
	} {
		var got string
		options := s3.Options{Region: c.region, Credentials: credentials.NewStaticCredentialsProvider("AKID", "secret", ""), HTTPClient: doer(func(r *http.Request) (*http.Response, error) {
			got = r.URL.Scheme + "://" + r.URL.Host + r.URL.Path
			return &http.Response{StatusCode: http.StatusOK, Body: http.NoBody, Header: http.Header{}}, nil
		})}
		if c.endpoint != "" {
			options.BaseEndpoint, options.UsePathStyle = &c.endpoint, true
		}
		if err := objectstore.Put(t.Context(), &aws.Bucket{Bucket: c.bucket, Client: aws.NewS3Client(options)}, "x", nil); err != nil || got != c.want {
			t.Errorf("%s, %s: %s, %v, want %s", c.region, c.bucket, got, err, c.want)
		}
	}
}

type doer func(*http.Request) (*http.Response, error)

func (d doer) Do(r *http.Request) (*http.Response, error) { return d(r) }

// S3 refuses a signature whose time is more than 15 minutes off. The client corrects it by the store's Date header.
func TestS3AcceptsANodeWithAWrongClock(t *testing.T) {
	for _, skew := range []time.Duration{-48 * time.Hour, 48 * time.Hour} {
		b := newBucket(t)
		b.before = func(w http.ResponseWriter, r *http.Request) bool {
			now := time.Now().Add(skew).UTC()
			w.Header().Set("Date", now.Format(http.TimeFormat))
			signed, err := time.Parse(stampForm, r.Header.Get("X-Amz-Date"))
			if err != nil || now.Sub(signed).Abs() > 15*time.Minute {
				s3Response(w, http.StatusForbidden, "RequestTimeTooSkewed", "The time of the request is wrong.")
				return false
			}
			r.Header.Del("X-Amz-Date") // the emulator would compare it with the true time
			return true
		}
		testBackup(t, b.sink(), testPart)
	}
}
