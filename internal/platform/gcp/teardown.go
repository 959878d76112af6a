package gcp

import (
	"context"
	"net/http"
	"strings"

	"github.com/strongroom/strongroom/internal/clusterdir"
	"github.com/strongroom/strongroom/internal/platform/scalinggroup"
)

func (c *client) delete(ctx context.Context, address string) error {
	return scalinggroup.Unless(http.StatusNotFound, scalinggroup.Call(ctx, c.transport, http.MethodDelete, address, nil, nil))
}

func (c *client) DeleteImage(ctx context.Context, id string) error {
	return c.delete(ctx, computeAPI+strings.TrimPrefix(id, "projects/"))
}

// Secrets leaves the shares to Terraform, which has created their secrets.
func (c *client) Secrets([]string) []string { return []string{c.tlsSecret()} }

func (c *client) DeleteSecret(ctx context.Context, name string) error {
	return c.delete(ctx, secretsAPI+"projects/"+c.project+"/secrets/"+name)
}

func (c *client) Store() clusterdir.Task {
	return clusterdir.Task{Text: "The bucket of Terraform's state: " + c.bucket, Commands: []string{"gcloud storage rm --recursive gs://" + c.bucket}}
}
