package gcp

import (
	"cmp"
	"strings"

	"golang.org/x/oauth2"

	"github.com/strongroom/strongroom/internal/cloud"
	"github.com/strongroom/strongroom/internal/cloud/objectstore"
)

func objectStore() *cloud.ObjectStore {
	return &cloud.ObjectStore{
		Block: cloud.Block{Label: "gcs", Check: checkBucket, Host: cloud.FixedHost("storage.googleapis.com"), Keys: []cloud.Key{
			{Name: "bucket", Required: true},
			{Name: "prefix"},
			{Name: "endpoint", Kind: cloud.EndpointKey},
		}},
		Place: func(o cloud.Options) []string { return []string{o["bucket"], o["prefix"]} },
		Open:  openBucket,
	}
}

func checkBucket(o cloud.Options) []cloud.Problem {
	var p cloud.Problems
	if b := o["bucket"]; b != "" && !cloud.IsBucketName(strings.ReplaceAll(b, "_", "-")) {
		p.Add("bucket", "use 3 to 63 lowercase letters, digits, dots, dashes and underscores", "invalid bucket name %q", b)
	}
	return p
}

// bucketRetries take up to 15 s together.
const bucketRetries = 4

func openBucket(instance cloud.Instance, c cloud.BucketConfig) (objectstore.Bucket, error) {
	identity, err := bucketIdentity(instance, c)
	if err != nil {
		return nil, err
	}
	o := c.Options
	return &Bucket{
		SinkName: c.Name,
		Client:   NewClient(instance.HTTP, identity, bucketRetries),
		Endpoint: strings.TrimSuffix(cmp.Or(o["endpoint"], "https://storage.googleapis.com"), "/"),
		Bucket:   o["bucket"],
		Prefix:   o["prefix"],
	}, nil
}

func bucketIdentity(instance cloud.Instance, c cloud.BucketConfig) (oauth2.TokenSource, error) {
	if c.Getenv == nil {
		return credentials(instance.Metadata), nil
	}
	const variable = "GOOGLE_OAUTH_ACCESS_TOKEN"
	token, err := c.UserCredential(variable, "export "+variable+"=$(gcloud auth print-access-token)")
	return oauth2.StaticTokenSource(&oauth2.Token{AccessToken: token}), err
}
