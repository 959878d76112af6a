package gcppublish

import (
	"context"
	"crypto/sha256"
	"encoding/base64"
	"encoding/binary"
	"encoding/hex"
	"encoding/json"
	"errors"
	"fmt"
	"hash/crc32"
	"io"
	"log/slog"
	"maps"
	"net/http"
	"os"
	"slices"
	"strings"

	"github.com/google/uuid"
	"google.golang.org/api/compute/v1"
	"google.golang.org/api/googleapi"
	"google.golang.org/api/storage/v1"

	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/base/wait"
	"github.com/strongroom/strongroom/internal/platform/publish"
)

const (
	ready = "READY" // of an image
	done  = "DONE"  // of an operation

	metadataKey = "strongroom-node-hcl" // read by the nodes: docs/reference/node-config.md
)

// publication is one call of Publish.
type publication struct {
	config  Config
	request publish.Request
	image   publish.Image
	clients Clients
	log     *slog.Logger
	undo    publish.Undo
	changed bool
}

// Publish creates the image and the instance template unless they exist. After an error, it removes the resources that it has created, or lists them in the error.
func Publish(ctx context.Context, clients Clients, config Config, request publish.Request) (publish.Result, error) {
	p := &publication{config: config, request: request, image: request.Image, clients: clients, log: request.Log}
	if len(request.NodeConfig) > maxMetadata {
		return publish.Result{}, fmt.Errorf("node_config: too large: %d bytes, but metadata values are limited to %d", len(request.NodeConfig), maxMetadata)
	}
	if err := p.image.CheckDiskSize("gcp.disk_size", config.DiskSize); err != nil {
		return publish.Result{}, err
	}
	if config.imageOnly() && len(request.NodeConfig) > 0 {
		return publish.Result{}, errors.New("node_config: without gcp.network or gcp.subnetwork there is no instance template that has it")
	}
	if !config.imageOnly() {
		if err := p.image.CheckMachine("gcp.machine_type", config.MachineType, architecture(config.MachineType)); err != nil {
			return publish.Result{}, err
		}
	}
	result, err := p.run(ctx)
	if err != nil {
		return publish.Result{}, p.undo.Back(ctx, err)
	}
	return result, nil
}

func (p *publication) run(ctx context.Context) (publish.Result, error) {
	image, err := p.findOrMakeImage(ctx)
	if err != nil {
		return publish.Result{}, err
	}
	p.undo.Keep() // the image is complete, and of use without a template
	if p.config.imageOnly() {
		return publish.Result{ID: image, Image: image, Region: "global", Changed: p.changed, Terraform: p.terraform(nil)}, nil
	}
	template, err := p.template()
	if err != nil {
		return publish.Result{}, err
	}
	if err := p.findOrMakeTemplate(ctx, template); err != nil {
		return publish.Result{}, err
	}
	return publish.Result{
		ID: "projects/" + p.config.Project + "/global/instanceTemplates/" + template.Name, Image: image, Region: "global", Changed: p.changed,
		Terraform: p.terraform(template),
	}, nil
}

// isStatus reports whether an error is a response with an HTTP status.
func isStatus(err error, status int) bool {
	var api *googleapi.Error
	return errors.As(err, &api) && api.Code == status
}

// shortDigest is the length of digests in names.
const shortDigest = 12

func digestOf(parts ...string) string {
	sum := sha256.Sum256([]byte(strings.Join(parts, "\n")))
	return hex.EncodeToString(sum[:])
}

// plain converts an image name to a valid name for Compute Engine.
func plain(name string) string {
	name = strings.Trim(strings.NewReplacer(".", "-", "_", "-", "/", "-").Replace(name), "-")
	if name == "" || name[0] < 'a' {
		name = "i-" + name
	}
	return strings.TrimRight(name[:min(len(name), 49)], "-")
}

// imageName returns a name with a digest of the disk and its settings, which is unique to the image.
func (p *publication) imageName() string {
	parts := []string{"1", p.image.Digest, p.config.KMSKey, p.config.StorageLocation}
	if p.config.BootCertificate != nil {
		parts = append(parts, string(p.config.BootCertificate))
	}
	return plain(p.image.Name) + "-" + digestOf(parts...)[:shortDigest]
}

func (p *publication) imagePath() string {
	return "projects/" + p.config.Project + "/global/images/" + p.imageName()
}

// labels returns the labels of image, disk and nodes.
func (p *publication) labels() map[string]string {
	labels := map[string]string{
		"strongroom-image-digest":  plainLabel(p.image.Digest),
		"strongroom-image-version": plainLabel(p.image.Version),
		"strongroom-profile":       plainLabel(p.image.Profile),
	}
	maps.Copy(labels, p.request.Tags)
	return labels
}

// maxLabel is Google Cloud's limit for a value.
const maxLabel = 63

func plainLabel(text string) string {
	return strings.NewReplacer(".", "-", "/", "-").Replace(text[:min(len(text), maxLabel)])
}

// findOrMakeImage returns the path of the image, and creates it if necessary.
func (p *publication) findOrMakeImage(ctx context.Context) (string, error) {
	name := p.imageName()
	switch there, err := p.clients.Compute.Images.Get(p.config.Project, name).Context(ctx).Do(); {
	case err == nil:
		return p.imagePath(), p.sameImage(there)
	case !isStatus(err, http.StatusNotFound):
		return "", fmt.Errorf("cannot search for the image: %w", err)
	}
	object, err := p.upload(ctx, name+".tar.gz")
	if err != nil {
		return "", err
	}
	p.log.Info("Creating the image " + name + "...")
	image := &compute.Image{
		Name: name, Description: describe("image", p.image.Digest), Family: plain(p.image.Name), Architecture: "X86_64", Labels: p.labels(),
		RawDisk:         &compute.ImageRawDisk{ContainerType: "TAR", Source: "https://storage.googleapis.com/" + p.config.Bucket + "/" + object},
		GuestOsFeatures: []*compute.GuestOsFeature{{Type: "UEFI_COMPATIBLE"}, {Type: "GVNIC"}},
	}
	if p.image.Architecture == publish.ARM64 {
		image.Architecture = "ARM64"
	}
	if p.config.KMSKey != "" {
		image.ImageEncryptionKey = &compute.CustomerEncryptionKey{KmsKeyName: p.config.KMSKey}
	}
	if p.config.BootCertificate != nil {
		trusted := []*compute.FileContentBuffer{{FileType: "X509", Content: publish.Base64(p.config.BootCertificate)}}
		image.ShieldedInstanceInitialState = &compute.InitialStateConfig{Pk: trusted[0], Keks: trusted, Dbs: trusted}
	}
	if p.config.StorageLocation != "" {
		image.StorageLocations = []string{p.config.StorageLocation}
	}
	operation, err := p.clients.Compute.Images.Insert(p.config.Project, image).RequestId(uuid.NewString()).Context(ctx).Do()
	if err != nil {
		return "", fmt.Errorf("cannot create the image: %w", err)
	}
	p.changed = true
	p.undo.Made("image "+name, "gcloud compute images delete "+name+" --project "+p.config.Project, func(ctx context.Context) error {
		operation, err := p.clients.Compute.Images.Delete(p.config.Project, name).Context(ctx).Do()
		if isStatus(err, http.StatusNotFound) { // a failed image may not exist
			return nil
		}
		return p.wait(ctx, operation, err)
	})
	if err := p.wait(ctx, operation, nil); err != nil {
		return "", fmt.Errorf("cannot create the image: %w", err)
	}
	there, err := p.clients.Compute.Images.Get(p.config.Project, name).Context(ctx).Do()
	if err != nil {
		return "", fmt.Errorf("cannot read the image: %w", err)
	}
	if there.Status != ready {
		return "", fmt.Errorf("unexpected status of image %s: %s, want %s", name, there.Status, ready)
	}
	if err := p.clients.Storage.Objects.Delete(p.config.Bucket, object).Context(ctx).Do(); err != nil && !isStatus(err, http.StatusNotFound) {
		return "", fmt.Errorf("cannot remove the uploaded disk: %w", err)
	}
	p.undo.Removed("object gs://" + p.config.Bucket + "/" + object)
	return p.imagePath(), nil
}

// sameImage checks that an existing image has the same disk and is ready.
func (p *publication) sameImage(there *compute.Image) error {
	if there.Description != describe("image", p.image.Digest) {
		return hints.With(fmt.Errorf("the image %s already exists with another disk", there.Name), "remove it, or set another image_name")
	}
	if there.Status != ready {
		return hints.With(fmt.Errorf("the image %s already exists with status %s", there.Name, there.Status), "wait if another build is creating it, or remove it")
	}
	p.log.Info("Using the existing image " + there.Name)
	return nil
}

// describe returns the description of a resource, with the full digest.
func describe(what, digest string) string { return "strongroom " + what + " " + digest }

// upload uploads the disk to the bucket and returns the name of the object, which is only used to create the image.
func (p *publication) upload(ctx context.Context, name string) (string, error) {
	object := "strongroom/" + name
	disk, err := os.Open(p.image.File)
	if err != nil {
		return "", err
	}
	defer disk.Close()
	sum := crc32.New(crc32.MakeTable(crc32.Castagnoli))
	if _, err := io.Copy(sum, disk); err != nil {
		return "", fmt.Errorf("cannot read %s: %w", p.image.File, err)
	}
	if _, err := disk.Seek(0, io.SeekStart); err != nil {
		return "", err
	}
	p.log.Info("Uploading " + p.image.File + " to gs://" + p.config.Bucket + "/" + object + "...")
	p.undo.Made("object gs://"+p.config.Bucket+"/"+object, "gcloud storage rm gs://"+p.config.Bucket+"/"+object, func(ctx context.Context) error {
		err := p.clients.Storage.Objects.Delete(p.config.Bucket, object).Context(ctx).Do()
		if isStatus(err, http.StatusNotFound) {
			return nil
		}
		return err
	})
	_, err = p.clients.Storage.Objects.Insert(p.config.Bucket, &storage.Object{
		Name: object, ContentType: "application/gzip", Crc32c: base64.StdEncoding.EncodeToString(binary.BigEndian.AppendUint32(nil, sum.Sum32())),
	}).Media(disk, googleapi.ContentType("application/gzip")).Context(ctx).Do()
	if err != nil {
		return "", fmt.Errorf("cannot upload the disk: %w", err)
	}
	return object, nil
}

// wait waits for an operation; err is the error of the request that started it.
func (p *publication) wait(ctx context.Context, operation *compute.Operation, err error) error {
	if err == nil && operation.Status != done {
		operation, err = p.finished(ctx, operation.Name)
	}
	if err != nil {
		return err
	}
	if operation.Error != nil && len(operation.Error.Errors) > 0 {
		e := operation.Error.Errors[0]
		return fmt.Errorf("%s: %s", e.Code, e.Message)
	}
	return nil
}

// finished returns an operation once it is done.
func (p *publication) finished(ctx context.Context, name string) (*compute.Operation, error) {
	for range wait.Every(p.clients.Poll).Attempts(ctx) {
		// Wait returns after two minutes at the latest, even if the operation is not done, and at once if the server is overloaded.
		operation, err := p.clients.Compute.GlobalOperations.Wait(p.config.Project, name).Context(ctx).Do()
		if err != nil || operation.Status == done {
			return operation, err
		}
	}
	return nil, ctx.Err()
}

// template returns the instance template, with a digest of its content in the name.
func (p *publication) template() (*compute.InstanceTemplate, error) {
	disk := &compute.AttachedDisk{
		Boot: true, AutoDelete: true, Type: "PERSISTENT", Mode: "READ_WRITE",
		// A single disk: systemd-repart creates the partitions for data, audit logs and /var on it.
		InitializeParams: &compute.AttachedDiskInitializeParams{SourceImage: p.imagePath(), DiskType: p.config.diskType(), DiskSizeGb: p.diskSize(), Labels: p.labels()},
	}
	if p.config.KMSKey != "" {
		disk.DiskEncryptionKey = &compute.CustomerEncryptionKey{KmsKeyName: p.config.KMSKey}
	}
	yes := func(text string) *string { return &text }
	metadata := []*compute.MetadataItems{{Key: "block-project-ssh-keys", Value: yes("TRUE")}, {Key: "serial-port-enable", Value: yes("FALSE")}}
	if len(p.request.NodeConfig) > 0 {
		metadata = append(metadata, &compute.MetadataItems{Key: metadataKey, Value: yes(string(p.request.NodeConfig))})
	}
	properties := &compute.InstanceProperties{
		MachineType: p.config.MachineType, Disks: []*compute.AttachedDisk{disk}, Labels: p.labels(), Metadata: &compute.Metadata{Items: metadata},
		// No accessConfigs, so no public address.
		NetworkInterfaces: []*compute.NetworkInterface{{Network: p.config.Network, Subnetwork: p.config.Subnetwork, NicType: "GVNIC"}},
		ShieldedInstanceConfig: &compute.ShieldedInstanceConfig{
			EnableSecureBoot: p.config.SecureBoot, EnableVtpm: true, EnableIntegrityMonitoring: true, ForceSendFields: []string{"EnableSecureBoot"},
		},
		Scheduling: &compute.Scheduling{AutomaticRestart: new(true), OnHostMaintenance: "MIGRATE"},
	}
	if p.config.ServiceAccount != "" {
		properties.ServiceAccounts = []*compute.ServiceAccount{{Email: p.config.ServiceAccount, Scopes: []string{compute.CloudPlatformScope}}}
	}
	if len(p.config.NetworkTags) > 0 {
		properties.Tags = &compute.Tags{Items: slices.Sorted(slices.Values(p.config.NetworkTags))}
	}
	text, err := json.Marshal(properties)
	if err != nil {
		return nil, err
	}
	digest := digestOf("1", string(text))
	return &compute.InstanceTemplate{Name: p.request.Name + "-" + digest[:shortDigest], Description: describe("template", digest), Properties: properties}, nil
}

func (p *publication) findOrMakeTemplate(ctx context.Context, template *compute.InstanceTemplate) error {
	switch there, err := p.clients.Compute.InstanceTemplates.Get(p.config.Project, template.Name).Context(ctx).Do(); {
	case err == nil && there.Description == template.Description:
		return nil
	case err == nil:
		return hints.With(fmt.Errorf("the instance template %s already exists with another content", template.Name), "remove it, or set another name")
	case !isStatus(err, http.StatusNotFound):
		return fmt.Errorf("cannot search for the instance template: %w", err)
	}
	p.log.Info("Creating the instance template " + template.Name + "...")
	operation, err := p.clients.Compute.InstanceTemplates.Insert(p.config.Project, template).RequestId(uuid.NewString()).Context(ctx).Do()
	if err != nil {
		return fmt.Errorf("cannot create the instance template: %w", err)
	}
	p.changed = true
	p.undo.Made("instance template "+template.Name, "gcloud compute instance-templates delete "+template.Name+" --project "+p.config.Project, func(ctx context.Context) error {
		operation, err := p.clients.Compute.InstanceTemplates.Delete(p.config.Project, template.Name).Context(ctx).Do()
		if isStatus(err, http.StatusNotFound) {
			return nil
		}
		return p.wait(ctx, operation, err)
	})
	if err := p.wait(ctx, operation, nil); err != nil {
		return fmt.Errorf("cannot create the instance template: %w", err)
	}
	return nil
}
