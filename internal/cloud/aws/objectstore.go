package aws

import (
	"context"
	"fmt"
	"time"

	sdk "github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/s3"
	"github.com/aws/aws-sdk-go-v2/service/s3/types"

	"github.com/strongroom/strongroom/internal/base/names"
	"github.com/strongroom/strongroom/internal/cloud"
	"github.com/strongroom/strongroom/internal/cloud/objectstore"
)

func objectStore() *cloud.ObjectStore {
	return &cloud.ObjectStore{
		Block: cloud.Block{Label: "s3", Check: checkBucket, Host: bucketHost, Keys: []cloud.Key{
			{Name: "bucket", Required: true},
			{Name: "region", Default: "us-east-1"},
			{Name: "prefix"},
			{Name: "endpoint", Kind: cloud.EndpointKey},
			{Name: "path_style", Kind: cloud.BoolKey},
			{Name: "storage_class"},
			{Name: "access_key", Kind: cloud.SecretKey},
			{Name: "secret_key", Kind: cloud.SecretKey},
			{Name: "session_token", Kind: cloud.SecretKey},
		}},
		Place: func(o cloud.Options) []string { return []string{o["bucket"], o["prefix"]} },
		Open:  openBucket,
	}
}

func checkBucket(o cloud.Options) []cloud.Problem {
	var p cloud.Problems
	if b := o["bucket"]; b != "" && !cloud.IsBucketName(b) {
		p.Add("bucket", "use 3 to 63 lowercase letters, digits, dots and dashes", "invalid bucket name %q", b)
	}
	if r := o["region"]; !names.IsName(r) {
		p.Add("region", `for example "eu-central-1"`, "invalid region %q", r)
	}
	_, access := o["access_key"]
	_, secret := o["secret_key"]
	_, session := o["session_token"]
	if access != secret || session && !access {
		p.Add("", "set both, or neither to use the role of the instance",
			"sink s3: access_key and secret_key must be set together")
	}
	return p
}

// openBucket addresses the buckets of a custom endpoint by path, since few have a certificate for bucket names.
func openBucket(instance cloud.Instance, c cloud.BucketConfig) (objectstore.Bucket, error) {
	o := c.Options
	client := s3.Options{Region: o["region"], HTTPClient: sdkClient{instance.HTTP}, UsePathStyle: o["path_style"] == "true"}
	if endpoint := o["endpoint"]; endpoint != "" {
		client.BaseEndpoint, client.UsePathStyle = &endpoint, o["path_style"] != "false"
	}
	switch {
	case c.Getenv != nil:
		keys, err := userKeys(c)
		if err != nil {
			return nil, err
		}
		client.Credentials = sdk.CredentialsProviderFunc(func(context.Context) (sdk.Credentials, error) { return keys, nil })
	case o["access_key"] == "":
		client.Credentials = credentials(instance.Metadata)
	default:
		client.Credentials = sdk.NewCredentialsCache(referencedKeys(c))
	}
	return &Bucket{
		SinkName: c.Name, Client: NewS3Client(client), Bucket: o["bucket"], Prefix: o["prefix"],
		StorageClass: types.StorageClass(o["storage_class"]),
	}, nil
}

func userKeys(c cloud.BucketConfig) (sdk.Credentials, error) {
	const remedy = `eval "$(aws configure export-credentials --format env)"`
	id, err := c.UserCredential("AWS_ACCESS_KEY_ID", remedy)
	if err != nil {
		return sdk.Credentials{}, err
	}
	secret, err := c.UserCredential("AWS_SECRET_ACCESS_KEY", remedy)
	return sdk.Credentials{AccessKeyID: id, SecretAccessKey: secret, SessionToken: c.Getenv("AWS_SESSION_TOKEN")}, err
}

// keysTTL is how long the keys of a block are used before they are read again.
const keysTTL = time.Minute

// referencedKeys are the keys that a block refers to.
type referencedKeys cloud.BucketConfig

func (c referencedKeys) Retrieve(ctx context.Context) (_ sdk.Credentials, err error) {
	keys := sdk.Credentials{CanExpire: true, Expires: time.Now().Add(keysTTL)}
	for name, to := range map[string]*string{
		"access_key": &keys.AccessKeyID, "secret_key": &keys.SecretAccessKey, "session_token": &keys.SessionToken,
	} {
		if c.Options[name] == "" {
			continue
		}
		if *to, err = c.Secret(ctx, name); err != nil {
			return sdk.Credentials{}, fmt.Errorf("%s: %w", name, err)
		}
	}
	return keys, nil
}
