package gcp

import (
	"context"
	"net/http"
	"strings"
	"time"

	"golang.org/x/oauth2/google"
	"google.golang.org/api/option"
	htransport "google.golang.org/api/transport/http"

	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/platform/gcp/gcpcheck"
	"github.com/strongroom/strongroom/internal/platform/gcp/gcppublish"
	"github.com/strongroom/strongroom/internal/platform/publish"
	"github.com/strongroom/strongroom/internal/platform/scalinggroup"
)

const (
	computeAPI = "https://compute.googleapis.com/compute/v1/projects/"
	scope      = "https://www.googleapis.com/auth/cloud-platform"
)

// client names its project in each request, so no login can lead it to another one.
type client struct {
	project, region, group, bucket string
	networkProject, subnetwork     string
	zones                          int

	credentials *google.Credentials
	transport   http.RoundTripper
}

func open(root *scalinggroup.Root) scalinggroup.Account {
	c := &client{
		project: root.Text("project"), region: root.Text("region"), group: root.Text("name"), bucket: root.Text(storeArgument),
		subnetwork: root.Text("subnetwork"), zones: 3,
	}
	c.networkProject = c.project
	if root.Has("network_project") {
		c.networkProject = root.Text("network_project")
	}
	if root.Has("zones") {
		c.zones = len(root.List("zones"))
	}
	return c
}

func (c *client) Zones() int { return c.zones }

func (c *client) Login(ctx context.Context) (err error) {
	lasting := context.WithoutCancel(ctx) // The library renews its tokens with it.
	c.credentials, err = google.FindDefaultCredentials(lasting, scope)
	if err == nil {
		_, err = c.Credentials(ctx)
	}
	if err != nil {
		return hints.With(err, `run "gcloud auth login --update-adc", or set GOOGLE_APPLICATION_CREDENTIALS`)
	}
	c.transport, err = htransport.NewTransport(lasting, publish.Retrying(time.Second), option.WithCredentials(c.credentials))
	return err
}

func (c *client) Credentials(ctx context.Context) ([]string, error) {
	token, err := gcpcheck.AccessToken(ctx, c.credentials)
	return []string{"GOOGLE_OAUTH_ACCESS_TOKEN=" + token}, err
}

var _ scalinggroup.ProgramLogin = (*client)(nil)

// ProgramCredentials logs gcloud in, which ignores Application Default Credentials. It gets a new token, because gcloud cannot
// renew one, and the client's own may be about to expire.
func (c *client) ProgramCredentials(ctx context.Context) ([]string, error) {
	credentials, err := google.FindDefaultCredentials(ctx, scope)
	if err != nil {
		return nil, err
	}
	token, err := gcpcheck.AccessToken(ctx, credentials)
	return []string{"CLOUDSDK_AUTH_ACCESS_TOKEN=" + token}, err
}

func (c *client) get(ctx context.Context, address string, output any) error {
	return scalinggroup.Call(ctx, c.transport, http.MethodGet, address, nil, output)
}

func (c *client) post(ctx context.Context, address string, input, output any) error {
	return scalinggroup.Call(ctx, c.transport, http.MethodPost, address, input, output)
}

func (c *client) Networks(ctx context.Context) ([]string, error) {
	var subnetwork struct{ IPCIDRRange string }
	err := c.get(ctx, computeAPI+c.networkProject+"/regions/"+c.region+"/subnetworks/"+c.subnetwork, &subnetwork)
	return []string{subnetwork.IPCIDRRange}, err
}

func (c *client) Publish(ctx context.Context, request publish.Request, keys scalinggroup.BootKeys) (string, error) {
	clients, err := gcppublish.Connect(ctx, option.WithCredentials(c.credentials))
	if err != nil {
		return "", err
	}
	settings := gcppublish.Config{Project: c.project, Bucket: c.bucket, StorageLocation: c.region, BootCertificate: keys.Certificate}
	result, err := gcppublish.Publish(ctx, clients, settings, request)
	return result.Image, err
}

func (c *client) ImageIsGone(ctx context.Context, id string) bool {
	return scalinggroup.HasStatus(c.get(ctx, computeAPI+strings.TrimPrefix(id, "projects/"), nil), http.StatusNotFound)
}
