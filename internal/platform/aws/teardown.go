package aws

import (
	"context"
	"fmt"

	sdk "github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/ec2"
	"github.com/aws/aws-sdk-go-v2/service/secretsmanager"

	"github.com/strongroom/strongroom/internal/clusterdir"
)

func (c *client) DeleteImage(ctx context.Context, id string) error {
	images, err := c.findImage(ctx, id)
	if err != nil || len(images) == 0 {
		return err
	}
	ctx = context.WithoutCancel(ctx) // Nothing names the snapshots once the image is gone.
	if _, err := ec2.NewFromConfig(c.config).DeregisterImage(ctx, &ec2.DeregisterImageInput{ImageId: &id}); err != nil {
		return err
	}
	for _, disk := range images[0].BlockDeviceMappings {
		if disk.Ebs == nil || disk.Ebs.SnapshotId == nil {
			continue
		}
		_, err := ec2.NewFromConfig(c.config).DeleteSnapshot(ctx, &ec2.DeleteSnapshotInput{SnapshotId: disk.Ebs.SnapshotId})
		if err != nil && !hasCode(err, "InvalidSnapshot.NotFound") {
			return fmt.Errorf("delete its snapshot %s: %w", *disk.Ebs.SnapshotId, err)
		}
	}
	return nil
}

// Secrets includes the shares, whose secrets the nodes create themselves.
func (c *client) Secrets(holders []string) []string {
	names := []string{c.tlsSecret()}
	for _, holder := range holders {
		names = append(names, c.group+"/"+holder)
	}
	return names
}

// DeleteSecret leaves no time for recovery, during which the name would stay blocked.
func (c *client) DeleteSecret(ctx context.Context, name string) error {
	input := &secretsmanager.DeleteSecretInput{SecretId: &name, ForceDeleteWithoutRecovery: sdk.Bool(true)}
	_, err := secretsmanager.NewFromConfig(c.config).DeleteSecret(ctx, input)
	if hasCode(err, "ResourceNotFoundException") {
		return nil
	}
	return err
}

// Store has no command, because none deletes a bucket with its versions.
func (c *client) Store() clusterdir.Task {
	return clusterdir.Task{Text: "The bucket of Terraform's state, which S3's console can empty and delete when all else is gone: " + c.bucket}
}
