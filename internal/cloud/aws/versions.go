package aws

import (
	"context"

	sdk "github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/s3"
	"github.com/aws/aws-sdk-go-v2/service/s3/types"
)

// KeepsVersions implements [objectstore.Versioned]. Object Lock requires versioning, so it needs no question of its own.
func (s *Bucket) KeepsVersions(ctx context.Context, name string) (bool, error) {
	setting, err := s.Client.GetBucketVersioning(ctx, &s3.GetBucketVersioningInput{Bucket: &s.Bucket})
	if err == nil {
		return setting.Status == types.BucketVersioningStatusEnabled, nil
	}
	// The nodes' key need not have that permission. An object that was written without versioning has the version "null", or none.
	object, err := s.Client.HeadObject(ctx, &s3.HeadObjectInput{Bucket: &s.Bucket, Key: sdk.String(s.Prefix + name)})
	if err != nil {
		return false, storeError(err)
	}
	version := sdk.ToString(object.VersionId)
	return version != "" && version != "null", nil
}
