package gcp

import (
	"context"
	"encoding/json"
	"net/http"

	"github.com/strongroom/strongroom/internal/platform/scalinggroup"
)

const (
	bucketsAPI = "https://storage.googleapis.com/storage/v1/b"
	uploadsAPI = "https://storage.googleapis.com/upload/storage/v1/b"
	secretsAPI = "https://secretmanager.googleapis.com/v1/"
)

type object = map[string]any

// CreateStore lets old versions expire, because the disks of the images pass through the bucket too.
func (c *client) CreateStore(ctx context.Context) error {
	expiry := object{"action": object{"type": "Delete"}, "condition": object{"daysSinceNoncurrentTime": 90}}
	bucket := object{
		"name": c.bucket, "location": c.region, "versioning": object{"enabled": true}, "lifecycle": object{"rule": []object{expiry}},
		"iamConfiguration": object{"publicAccessPrevention": "enforced", "uniformBucketLevelAccess": object{"enabled": true}},
	}
	return scalinggroup.Unless(http.StatusConflict, c.post(ctx, bucketsAPI+"?project="+c.project, bucket, nil))
}

func (c *client) ReadNotes(ctx context.Context) ([]byte, error) {
	var content json.RawMessage
	err := c.get(ctx, bucketsAPI+"/"+c.bucket+"/o/"+scalinggroup.RecordObject+"?alt=media", &content)
	return content, scalinggroup.Unless(http.StatusNotFound, err)
}

func (c *client) WriteNotes(ctx context.Context, content []byte) error {
	return c.post(ctx, uploadsAPI+"/"+c.bucket+"/o?uploadType=media&name="+scalinggroup.RecordObject, json.RawMessage(content), nil)
}

func (c *client) tlsSecret() string { return c.bucket + "-tls" }

func (c *client) WriteSecret(ctx context.Context, content []byte) (string, error) {
	secrets := "projects/" + c.project + "/secrets"
	name := c.tlsSecret()
	err := c.post(ctx, secretsAPI+secrets+"?secretId="+name, object{"replication": object{"automatic": object{}}}, nil)
	if err := scalinggroup.Unless(http.StatusConflict, err); err != nil {
		return "", err
	}
	reference := secrets + "/" + name
	return reference, c.post(ctx, secretsAPI+reference+":addVersion", object{"payload": object{"data": content}}, nil)
}
