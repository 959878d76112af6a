package gcppublish

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"regexp"
	"strings"
	"time"

	"google.golang.org/api/compute/v1"
	"google.golang.org/api/option"
	"google.golang.org/api/storage/v1"
	htransport "google.golang.org/api/transport/http"

	"github.com/strongroom/strongroom/internal/platform/publish"
)

// Config has the Google Cloud settings of a template.
type Config struct {
	Project         string
	Bucket          string
	MachineType     string
	Network         string // or subnetwork; without both there is no instance template
	Subnetwork      string
	NetworkTags     []string
	ServiceAccount  string // e-mail; empty: none
	KMSKey          string // projects/…/cryptoKeys/…; empty: Google's own
	StorageLocation string // empty: Google chooses
	DiskType        string // empty: by the machine type
	DiskSize        int64  // GiB; 0: the image's
	SecureBoot      bool
	// BootCertificate, in DER, replaces the keys that the firmware trusts. It may be nil.
	BootCertificate []byte
}

func (c Config) imageOnly() bool { return c.Network == "" && c.Subnetwork == "" }

var (
	projectID    = regexp.MustCompile(`^([a-z0-9.-]+:)?[a-z][a-z0-9-]{4,28}[a-z0-9]$`)
	bucketName   = regexp.MustCompile(`^[a-z0-9][a-z0-9._-]{1,220}[a-z0-9]$`)
	resourceName = regexp.MustCompile(`^[a-z]([a-z0-9-]{0,48}[a-z0-9])?$`) // at most 63 characters with the digest appended
	diskTypeName = regexp.MustCompile(`^(pd|hyperdisk)-[a-z-]+$`)
	machineType  = regexp.MustCompile(`^[a-z0-9-]+$`)
	networkPath  = regexp.MustCompile(`^[a-zA-Z0-9._:/-]+$`)
	networkTag   = regexp.MustCompile(`^[a-z]([a-z0-9-]{0,61}[a-z0-9])?$`)
	keyPath      = regexp.MustCompile(`^projects/[^/]+/locations/[^/]+/keyRings/[^/]+/cryptoKeys/[^/]+$`)
	labelKey     = regexp.MustCompile(`^[a-z][a-z0-9_-]{0,62}$`)
	labelValue   = regexp.MustCompile(`^[a-z0-9_-]{0,63}$`)
)

// maxMetadata is Google Cloud's limit for a metadata value.
const maxMetadata = 256 << 10

// Check reports everything that is wrong, each with the attribute that it is about. It looks at nothing outside. The name is empty
// while it is not known.
func (c Config) Check(name string, labels map[string]string) error {
	var errs []error
	wrong := func(format string, args ...any) { errs = append(errs, fmt.Errorf(format, args...)) }
	if name != "" && !resourceName.MatchString(name) {
		wrong("template_name: invalid instance template name %q, want 1 to 50 lower-case letters, digits and dashes, beginning with a letter", name)
	}
	if !projectID.MatchString(c.Project) {
		wrong("gcp.project: invalid project id %q", c.Project)
	}
	if !bucketName.MatchString(c.Bucket) {
		wrong("gcp.bucket: invalid Cloud Storage bucket name %q", c.Bucket)
	}
	if (c.MachineType != "" || !c.imageOnly()) && !machineType.MatchString(c.MachineType) {
		wrong("gcp.machine_type: invalid machine type %q, want one like \"n2-standard-2\"", c.MachineType)
	}
	if c.Network != "" && c.Subnetwork != "" {
		wrong("gcp.network, gcp.subnetwork: an instance template takes exactly one of them")
	}
	if !c.imageOnly() && !networkPath.MatchString(c.Network+c.Subnetwork) {
		wrong("gcp.network, gcp.subnetwork: invalid name %q, want one like \"projects/p/regions/europe-west3/subnetworks/s\"", c.Network+c.Subnetwork)
	}
	for _, tag := range c.NetworkTags {
		if !networkTag.MatchString(tag) {
			wrong("gcp.network_tags: invalid network tag %q", tag)
		}
	}
	if c.ServiceAccount != "" && !strings.Contains(c.ServiceAccount, "@") {
		wrong("gcp.service_account: %q is not the e-mail address of a service account", c.ServiceAccount)
	}
	if c.KMSKey != "" && !keyPath.MatchString(c.KMSKey) {
		wrong("gcp.kms_key: invalid key %q, want projects/…/locations/…/keyRings/…/cryptoKeys/…", c.KMSKey)
	}
	if c.DiskType != "" && !diskTypeName.MatchString(c.DiskType) {
		wrong("gcp.disk_type: invalid disk type %q, want one like \"hyperdisk-balanced\"", c.DiskType)
	}
	if c.DiskSize < 0 {
		wrong("gcp.disk_size: invalid size of %d GiB", c.DiskSize)
	}
	for key, value := range labels {
		if !labelKey.MatchString(key) || !labelValue.MatchString(value) {
			wrong("tags: invalid label %q = %q, want at most 63 lower-case letters, digits, _ and - for each", key, value)
		}
	}
	return errors.Join(errs...)
}

// Clients are the SDK clients.
type Clients struct {
	Compute *compute.Service
	Storage *storage.Service
	// Poll is the pause between two requests for the state of an operation.
	Poll time.Duration
}

// Connect uses Application Default Credentials.
func Connect(ctx context.Context, options ...option.ClientOption) (Clients, error) {
	options = append([]option.ClientOption{option.WithScopes(compute.CloudPlatformScope)}, options...)
	transport, err := htransport.NewTransport(ctx, publish.Retrying(time.Second), options...)
	if err != nil {
		return Clients{}, fmt.Errorf("cannot find credentials of Google Cloud: %w", err)
	}
	c, err := NewClients(ctx, &http.Client{Transport: transport}, "")
	c.Poll = time.Second
	return c, err
}

// NewClients returns SDK clients that use an HTTP client. base is the URL of the APIs, empty for Google's.
func NewClients(ctx context.Context, client *http.Client, base string) (Clients, error) {
	at := func(path string) []option.ClientOption {
		options := []option.ClientOption{option.WithHTTPClient(client)}
		if base != "" {
			options = append(options, option.WithEndpoint(base+path))
		}
		return options
	}
	var c Clients
	var err error
	if c.Compute, err = compute.NewService(ctx, at("/compute/v1/")...); err != nil {
		return c, err
	}
	c.Storage, err = storage.NewService(ctx, at("/storage/v1/")...)
	return c, err
}
