package aws

import (
	"bytes"
	"context"
	"errors"

	sdk "github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/s3"
	"github.com/aws/aws-sdk-go-v2/service/s3/types"
	"github.com/aws/aws-sdk-go-v2/service/secretsmanager"
	"github.com/aws/smithy-go"

	"github.com/strongroom/strongroom/internal/base/text"
	"github.com/strongroom/strongroom/internal/platform/scalinggroup"
)

func hasCode(err error, code string) bool {
	refusal, ok := errors.AsType[smithy.APIError](err)
	return ok && refusal.ErrorCode() == code
}

func (c *client) s3() *s3.Client {
	return s3.NewFromConfig(c.config, func(o *s3.Options) { o.DisableLogOutputChecksumValidationSkipped = true })
}

// CreateStore relies on S3 to encrypt a new bucket, and to block public access.
func (c *client) CreateStore(ctx context.Context) error {
	bucket := &s3.CreateBucketInput{Bucket: &c.bucket}
	if c.region != "us-east-1" { // S3 refuses the name of its first region.
		bucket.CreateBucketConfiguration = &types.CreateBucketConfiguration{LocationConstraint: types.BucketLocationConstraint(c.region)}
	}
	if _, err := c.s3().CreateBucket(ctx, bucket); err != nil && !hasCode(err, "BucketAlreadyOwnedByYou") {
		return err
	}
	_, err := c.s3().PutBucketVersioning(ctx, &s3.PutBucketVersioningInput{
		Bucket: &c.bucket, VersioningConfiguration: &types.VersioningConfiguration{Status: types.BucketVersioningStatusEnabled},
	})
	return err
}

func (c *client) ReadNotes(ctx context.Context) ([]byte, error) {
	object, err := c.s3().GetObject(ctx, &s3.GetObjectInput{Bucket: &c.bucket, Key: sdk.String(scalinggroup.RecordObject), ExpectedBucketOwner: c.owner})
	if hasCode(err, "NoSuchBucket") || hasCode(err, "NoSuchKey") {
		return nil, nil
	}
	if err != nil {
		return nil, err
	}
	defer object.Body.Close()
	return text.ReadAll(object.Body, scalinggroup.MaxAnswer)
}

func (c *client) WriteNotes(ctx context.Context, content []byte) error {
	_, err := c.s3().PutObject(ctx, &s3.PutObjectInput{Bucket: &c.bucket, Key: sdk.String(scalinggroup.RecordObject), Body: bytes.NewReader(content)})
	return err
}

func (c *client) tlsSecret() string { return c.bucket + "-tls" }

func (c *client) WriteSecret(ctx context.Context, content []byte) (string, error) {
	secrets := secretsmanager.NewFromConfig(c.config)
	name := c.tlsSecret()
	value := string(content)
	created, err := secrets.CreateSecret(ctx, &secretsmanager.CreateSecretInput{Name: &name, SecretString: &value})
	if err == nil {
		return sdk.ToString(created.ARN), nil
	}
	if !hasCode(err, "ResourceExistsException") {
		return "", err
	}
	changed, err := secrets.PutSecretValue(ctx, &secretsmanager.PutSecretValueInput{SecretId: &name, SecretString: &value})
	if err != nil {
		return "", err
	}
	return sdk.ToString(changed.ARN), nil
}
