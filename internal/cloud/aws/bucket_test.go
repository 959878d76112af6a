package aws

import (
	"net/http"
	"strings"
	"testing"
	"time"

	sdk "github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/aws/retry"
	static "github.com/aws/aws-sdk-go-v2/credentials"
	"github.com/aws/aws-sdk-go-v2/service/s3"
	smithyhttp "github.com/aws/smithy-go/transport/http"

	"github.com/strongroom/strongroom/internal/cloud/objectstore"
)

// The store fails every first attempt, because a retry is signed anew.
func TestRequestsSurviveAFrontEndThatChangesAcceptEncoding(t *testing.T) {
	var requests []*http.Request
	store := smithyhttp.ClientDoFunc(func(r *http.Request) (*http.Response, error) {
		requests = append(requests, r)
		status := http.StatusOK
		if len(requests)%2 == 1 {
			status = http.StatusServiceUnavailable
		}
		return &http.Response{StatusCode: status, Body: http.NoBody, Header: http.Header{}}, nil
	})
	bucket := &Bucket{Bucket: "backup", Client: NewS3Client(s3.Options{
		HTTPClient: store, BaseEndpoint: sdk.String("https://store.example.net"), UsePathStyle: true, Region: "auto",
		Credentials: static.NewStaticCredentialsProvider("AKID", "secret", ""),
		Retryer:     retry.NewStandard(func(o *retry.StandardOptions) { o.MaxBackoff = time.Millisecond }),
	})}
	if err := objectstore.Put(t.Context(), bucket, "x", []byte("content")); err != nil {
		t.Fatal(err)
	}
	if _, err := bucket.List(t.Context()); err != nil {
		t.Fatal(err)
	}
	if err := bucket.Remove(t.Context(), "x"); err != nil {
		t.Fatal(err)
	}
	if len(requests) != 6 {
		t.Fatalf("%d requests, want two attempts of three", len(requests))
	}
	for _, r := range requests {
		if signature := r.Header.Get("Authorization"); !strings.Contains(signature, "host;") || strings.Contains(signature, "accept-encoding") {
			t.Errorf("%s %s has the signature %s", r.Method, r.URL, signature)
		}
		// Without the header, Go asks for gzip, and unpacks an object that was stored with that encoding.
		if got := r.Header.Get("Accept-Encoding"); got != "identity" {
			t.Errorf("%s %s has Accept-Encoding %q", r.Method, r.URL, got)
		}
	}
}
