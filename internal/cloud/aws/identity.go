package aws

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"io"
	"time"

	sdk "github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/credentials/ec2rolecreds"
	"github.com/aws/aws-sdk-go-v2/feature/ec2/imds"

	"github.com/strongroom/strongroom/internal/cloud"
)

// credentials returns the credentials of the instance's IAM role. They are cached until shortly before they expire.
func credentials(metadata cloud.Metadata) sdk.CredentialsProvider {
	role := ec2rolecreds.New(func(o *ec2rolecreds.Options) { o.Client = roleMetadata{metadata} })
	return sdk.NewCredentialsCache(role, func(o *sdk.CredentialsCacheOptions) { o.ExpiryWindow = 5 * time.Minute })
}

// roleMetadata is the metadata client of the SDK's credential provider.
type roleMetadata struct{ metadata cloud.Metadata }

func (m roleMetadata) GetMetadata(ctx context.Context, in *imds.GetMetadataInput, _ ...func(*imds.Options)) (*imds.GetMetadataOutput, error) {
	content, err := entry(
		"/latest/meta-data"+in.Path, "the credentials of the instance's IAM role", "attach an instance profile with a role to the instance",
	).Read(ctx, m.metadata)
	if err != nil {
		return nil, err
	}
	return &imds.GetMetadataOutput{Content: io.NopCloser(bytes.NewReader(content))}, nil
}

// thisInstance returns the instance id, the region and more about this instance.
func thisInstance(ctx context.Context, metadata cloud.Metadata) (imds.InstanceIdentityDocument, error) {
	var own imds.InstanceIdentityDocument
	content, err := entry("/latest/dynamic/instance-identity/document", "the instance identity document", "").Read(ctx, metadata)
	if err != nil {
		return own, err
	}
	if json.Unmarshal(content, &own) != nil || own.InstanceID == "" || own.Region == "" {
		return own, errors.New("cannot get the instance identity document: metadata service: the response has no instance id or no region")
	}
	return own, nil
}

// entry is a document of the metadata service that an instance needs.
func entry(path, what, hint string) cloud.Entry {
	return cloud.Entry{Service: metadataService, Path: path, What: what, Hint: hint}
}
