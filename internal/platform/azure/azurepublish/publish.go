package azurepublish

import (
	"context"
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"errors"
	"fmt"
	"log/slog"
	"maps"
	"net/http"
	"strings"
	"time"

	"github.com/Azure/azure-sdk-for-go/sdk/azcore"
	"github.com/Azure/azure-sdk-for-go/sdk/azcore/runtime"
	"github.com/Azure/azure-sdk-for-go/sdk/resourcemanager/compute/armcompute/v9"
	"github.com/Azure/azure-sdk-for-go/sdk/storage/azblob/pageblob"

	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/platform/publish"
)

// tagModel is a tag of the scale set with a digest of its machine profile.
const tagModel = "strongroom:model"

// publication is one call of Publish.
type publication struct {
	config  Config
	request publish.Request
	image   publish.Image
	clients Clients
	log     *slog.Logger
	nvme    bool // the image definition declares NVMe
	undo    publish.Undo
	changed bool
}

// Publish creates the image version and creates or updates the scale set. After an error, it removes the resources that it has created, or lists them in the error.
func Publish(ctx context.Context, clients Clients, config Config, request publish.Request) (publish.Result, error) {
	p := &publication{config: config, request: request, image: request.Image, clients: clients, log: request.Log}
	if p.config.Version == "" {
		p.config.Version = p.image.Version
	}
	if !version.MatchString(p.config.Version) {
		return publish.Result{}, fmt.Errorf("azure.gallery_version: required, because the version of the image, %q, is not MAJOR.MINOR.PATCH as a gallery requires", p.config.Version)
	}
	if len(publish.Base64(request.NodeConfig)) > maxUserData {
		return publish.Result{}, fmt.Errorf("node_config: too large for user data: %d bytes", len(request.NodeConfig))
	}
	if err := p.image.CheckDiskSize("azure.disk_size", int64(config.DiskSize)); err != nil {
		return publish.Result{}, err
	}
	if config.imageOnly() && len(request.NodeConfig) > 0 {
		return publish.Result{}, errors.New("node_config: without azure.subnet_id there is no scale set that has it")
	}
	if !config.imageOnly() {
		if err := p.image.CheckMachine("azure.vm_size", config.Size, architecture(config.Size)); err != nil {
			return publish.Result{}, err
		}
	}
	p.checkConsole()
	result, err := p.run(ctx)
	if err != nil {
		return publish.Result{}, p.undo.Back(ctx, err)
	}
	return result, nil
}

func (p *publication) run(ctx context.Context) (publish.Result, error) {
	if err := p.definition(ctx); err != nil {
		return publish.Result{}, err
	}
	if err := p.version(ctx); err != nil {
		return publish.Result{}, err
	}
	p.undo.Keep() // the image is complete, and of use without a template
	if p.config.imageOnly() {
		return p.result(p.versionID()), nil
	}
	model, err := p.model()
	if err != nil {
		return publish.Result{}, err
	}
	if err := p.scaleSet(ctx, model); err != nil {
		return publish.Result{}, explainScaleSet(err)
	}
	return p.result(p.id("virtualMachineScaleSets/" + p.request.Name)), nil
}

func (p *publication) result(id string) publish.Result {
	return publish.Result{ID: id, Image: p.versionID(), Region: p.config.Location, Changed: p.changed, Terraform: p.terraform()}
}

// explainScaleSet adds the remedy for a subscription that lacks encryption at host, as every new one does.
func explainScaleSet(err error) error {
	if !strings.Contains(strings.ToLower(err.Error()), "encryptionathost") {
		return err
	}
	return hints.With(err, "run az feature register --namespace Microsoft.Compute --name EncryptionAtHost, "+
		"set azure.encryption_at_host = false, or leave azure.subnet_id out to publish only the image")
}

func (p *publication) id(of string) string {
	return "/subscriptions/" + p.config.Subscription + "/resourceGroups/" + p.config.ResourceGroup + "/providers/Microsoft.Compute/" + of
}

func (p *publication) definitionID() string {
	return p.id("galleries/" + p.config.Gallery + "/images/" + p.config.Definition)
}

func (p *publication) versionID() string { return p.definitionID() + "/versions/" + p.config.Version }

// remove returns the Azure CLI command to remove a resource.
func (p *publication) remove(id string) string { return "az resource delete --ids " + id }

func isStatus(err error, status int) bool {
	var api *azcore.ResponseError
	return errors.As(err, &api) && api.StatusCode == status
}

func (p *publication) tags() map[string]*string {
	tags := map[string]*string{}
	for key, value := range p.request.AllTags() {
		tags[key] = &value
	}
	return tags
}

// finish waits for a long-running operation; err is the error of the request that started it.
func finish[T any](ctx context.Context, poll time.Duration, poller *runtime.Poller[T], err error) (T, error) {
	if err != nil {
		var none T
		return none, err
	}
	return poller.PollUntilDone(ctx, &runtime.PollUntilDoneOptions{Frequency: poll})
}

// gone ignores "not found" when removing a resource.
func gone(err error) error {
	if isStatus(err, http.StatusNotFound) {
		return nil
	}
	return err
}

// Features of an image definition: https://learn.microsoft.com/azure/virtual-machines/shared-image-galleries
const (
	featureSecurity = "SecurityType"
	trustedLaunch   = "TrustedLaunch" // the only type for a version from a managed disk: https://learn.microsoft.com/azure/virtual-machines/trusted-launch-portal

	featureControllers = "DiskControllerTypes"
	bothControllers    = "SCSI, NVMe" // sizes from v6 on have only NVMe
)

// wantedDefinition returns the image definition. It is specialized, because Azure must not create a user or add an SSH key.
func (p *publication) wantedDefinition() armcompute.GalleryImage {
	return armcompute.GalleryImage{
		Location: &p.config.Location, Tags: pointers(p.request.Tags),
		Properties: &armcompute.GalleryImageProperties{
			OSType: new(armcompute.OperatingSystemTypesLinux), OSState: new(armcompute.OperatingSystemStateTypesSpecialized),
			HyperVGeneration: new(armcompute.HyperVGenerationV2), Architecture: new(p.architecture()),
			Identifier: &armcompute.GalleryImageIdentifier{Publisher: new("strongroom"), Offer: &p.config.Definition, SKU: new("node")},
			Features: []*armcompute.GalleryImageFeature{
				{Name: new(featureSecurity), Value: new(trustedLaunch)}, {Name: new(featureControllers), Value: new(bothControllers)},
			},
		},
	}
}

func pointers(m map[string]string) map[string]*string {
	out := map[string]*string{}
	for key, value := range m {
		out[key] = &value
	}
	return out
}

// definition checks the image definition, and creates it if necessary.
func (p *publication) definition(ctx context.Context) error {
	c := p.config
	there, err := p.clients.Definitions.Get(ctx, c.ResourceGroup, c.Gallery, c.Definition, nil)
	if err == nil {
		p.nvme = strings.Contains(strings.ToUpper(feature(there.Properties, featureControllers)), "NVME")
		return p.checkDefinition(there.Properties)
	}
	if !isStatus(err, http.StatusNotFound) {
		return fmt.Errorf("cannot search for the image definition: %w", err)
	}
	p.nvme = true
	p.log.Info("Creating the image definition " + c.Definition + "...")
	poller, err := p.clients.Definitions.BeginCreateOrUpdate(ctx, c.ResourceGroup, c.Gallery, c.Definition, p.wantedDefinition(), nil)
	if err == nil {
		p.changed = true
		p.undo.Made("image definition "+c.Definition, p.remove(p.definitionID()), func(ctx context.Context) error {
			poller, err := p.clients.Definitions.BeginDelete(ctx, c.ResourceGroup, c.Gallery, c.Definition, nil)
			_, err = finish(ctx, p.clients.Poll, poller, err)
			return gone(err)
		})
	}
	if _, err := finish(ctx, p.clients.Poll, poller, err); err != nil {
		return fmt.Errorf("cannot create the image definition: %w", err)
	}
	return nil
}

// feature returns the value of a feature, empty if the image definition does not declare it.
func feature(d *armcompute.GalleryImageProperties, name string) string {
	if d != nil {
		for _, f := range d.Features {
			if f.Name != nil && f.Value != nil && strings.EqualFold(*f.Name, name) {
				return *f.Value
			}
		}
	}
	return ""
}

// checkDefinition checks an existing image definition, whose features cannot be changed.
func (p *publication) checkDefinition(d *armcompute.GalleryImageProperties) error {
	name := p.config.Definition
	if !strings.EqualFold(feature(d, featureSecurity), trustedLaunch) || d.OSState == nil || *d.OSState != armcompute.OperatingSystemStateTypesSpecialized ||
		d.HyperVGeneration == nil || *d.HyperVGeneration != armcompute.HyperVGenerationV2 {
		return fmt.Errorf("azure.image_definition: %s already exists, but is not specialized, generation 2 and of the security type %s: set another name", name, trustedLaunch)
	}
	there := armcompute.ArchitectureX64 // the default
	if d.Architecture != nil {
		there = *d.Architecture
	}
	if there != p.architecture() {
		return fmt.Errorf("azure.image_definition: %s already exists, but is for %s and not for %s: set another name", name, there, p.architecture())
	}
	return nil
}

// version checks the image version, and creates it if necessary.
func (p *publication) version(ctx context.Context) error {
	c := p.config
	there, err := p.clients.Versions.Get(ctx, c.ResourceGroup, c.Gallery, c.Definition, c.Version, nil)
	if err == nil {
		if digest := there.Tags[publish.TagDigest]; digest == nil || *digest != p.image.Digest {
			return hints.With(fmt.Errorf("version %s of %s already exists with another disk", c.Version, c.Definition), "set a new image_version for the image")
		}
		if there.Properties == nil || there.Properties.ProvisioningState == nil || *there.Properties.ProvisioningState != armcompute.GalleryProvisioningStateSucceeded {
			return hints.With(fmt.Errorf("version %s of %s already exists, but is not ready", c.Version, c.Definition), "wait if another build is creating it, or remove it: "+p.remove(p.versionID()))
		}
		p.log.Info("Using the existing version " + c.Version + " of " + c.Definition)
		return nil
	}
	if !isStatus(err, http.StatusNotFound) {
		return fmt.Errorf("cannot search for the image version: %w", err)
	}
	disk, err := p.disk(ctx)
	if err != nil {
		return err
	}
	p.log.Info("Creating the version " + c.Version + " of " + c.Definition + "...")
	poller, err := p.clients.Versions.BeginCreateOrUpdate(ctx, c.ResourceGroup, c.Gallery, c.Definition, c.Version, armcompute.GalleryImageVersion{
		Location: &c.Location, Tags: p.tags(),
		Properties: &armcompute.GalleryImageVersionProperties{
			StorageProfile: &armcompute.GalleryImageVersionStorageProfile{
				OSDiskImage: &armcompute.GalleryOSDiskImage{Source: &armcompute.GalleryDiskImageSource{ID: new(p.id("disks/" + disk))}},
			},
			PublishingProfile: &armcompute.GalleryImageVersionPublishingProfile{TargetRegions: []*armcompute.TargetRegion{{Name: &c.Location}}},
		},
	}, nil)
	if err == nil {
		p.changed = true
		p.undo.Made("image version "+c.Version, p.remove(p.versionID()), func(ctx context.Context) error {
			poller, err := p.clients.Versions.BeginDelete(ctx, c.ResourceGroup, c.Gallery, c.Definition, c.Version, nil)
			_, err = finish(ctx, p.clients.Poll, poller, err)
			return gone(err)
		})
	}
	if _, err := finish(ctx, p.clients.Poll, poller, err); err != nil {
		return fmt.Errorf("cannot create the image version: %w", err)
	}
	if err := p.removeDisk(ctx, disk); err != nil {
		return fmt.Errorf("cannot remove the uploaded disk: %w", err)
	}
	p.undo.Removed("disk " + disk)
	return nil
}

func (p *publication) removeDisk(ctx context.Context, name string) error {
	poller, err := p.clients.Disks.BeginDelete(ctx, p.config.ResourceGroup, name, nil)
	_, err = finish(ctx, p.clients.Poll, poller, err)
	return gone(err)
}

// discardDisk removes a disk that may still be writable.
func (p *publication) discardDisk(ctx context.Context, name string) error {
	if err := p.revoke(ctx, name); err != nil && !isStatus(err, http.StatusNotFound) && !isStatus(err, http.StatusConflict) {
		return err
	}
	return p.removeDisk(ctx, name)
}

// disk uploads the VHD to a managed disk and returns its name.
func (p *publication) disk(ctx context.Context) (string, error) {
	c := p.config
	file, size, err := openVHD(p.image.File)
	if err != nil {
		return "", err
	}
	defer file.Close()
	name := "strongroom-" + p.image.Digest[:min(len(p.image.Digest), 16)]
	// A disk accepts only one upload, so that of an interrupted run is of no use.
	if _, err := p.clients.Disks.Get(ctx, c.ResourceGroup, name, nil); err == nil {
		err = p.discardDisk(ctx, name)
		if err != nil {
			return "", fmt.Errorf("cannot remove the disk %s of an earlier run: %w", name, err)
		}
	} else if !isStatus(err, http.StatusNotFound) {
		return "", fmt.Errorf("cannot search for the disk: %w", err)
	}
	p.log.Info("Uploading " + p.image.File + " to the disk " + name + "...")
	properties := &armcompute.DiskProperties{
		OSType: new(armcompute.OperatingSystemTypesLinux), HyperVGeneration: new(armcompute.HyperVGenerationV2),
		CreationData: &armcompute.CreationData{CreateOption: new(armcompute.DiskCreateOptionUpload), UploadSizeBytes: &size},
	}
	// The disk must declare what the image definition does.
	if p.nvme {
		properties.SupportedCapabilities = &armcompute.SupportedCapabilities{DiskControllerTypes: new(bothControllers)}
	}
	if p.image.Architecture == publish.ARM64 {
		if properties.SupportedCapabilities == nil {
			properties.SupportedCapabilities = &armcompute.SupportedCapabilities{}
		}
		properties.SupportedCapabilities.Architecture = new(armcompute.ArchitectureArm64)
	}
	poller, err := p.clients.Disks.BeginCreateOrUpdate(ctx, c.ResourceGroup, name, armcompute.Disk{
		Location: &c.Location, Tags: p.tags(), SKU: &armcompute.DiskSKU{Name: new(armcompute.DiskStorageAccountTypesStandardLRS)}, Properties: properties,
	}, nil)
	if err == nil {
		p.undo.Made("disk "+name, p.remove(p.id("disks/"+name)), func(ctx context.Context) error { return p.discardDisk(ctx, name) })
	}
	if _, err := finish(ctx, p.clients.Poll, poller, err); err != nil {
		return "", fmt.Errorf("cannot create the disk: %w", err)
	}
	access, err := p.clients.Disks.BeginGrantAccess(ctx, c.ResourceGroup, name, armcompute.GrantAccessData{Access: new(armcompute.AccessLevelWrite), DurationInSeconds: new(int32(4 * 3600))}, nil)
	granted, err := finish(ctx, p.clients.Poll, access, err)
	if err != nil {
		return "", fmt.Errorf("cannot get access to the disk: %w", err)
	}
	if granted.AccessSAS == nil {
		return "", errors.New("cannot get access to the disk: no URL in the response")
	}
	if err := upload(ctx, file, size, *granted.AccessSAS, &pageblob.ClientOptions{ClientOptions: p.clients.Pages}); err != nil {
		return "", fmt.Errorf("cannot upload to the disk: %w", err)
	}
	if err := p.revoke(ctx, name); err != nil {
		return "", fmt.Errorf("cannot revoke access to the disk: %w", err)
	}
	return name, nil
}

// revoke revokes the upload URL. Azure does not create an image from a disk that is still writable.
func (p *publication) revoke(ctx context.Context, name string) error {
	poller, err := p.clients.Disks.BeginRevokeAccess(ctx, p.config.ResourceGroup, name, nil)
	_, err = finish(ctx, p.clients.Poll, poller, err)
	return err
}

// model returns the scale set, without machines.
func (p *publication) model() (armcompute.VirtualMachineScaleSet, error) {
	c := p.config
	managed := &armcompute.VirtualMachineScaleSetManagedDiskParameters{StorageAccountType: new(armcompute.StorageAccountTypesPremiumLRS)}
	if c.DiskEncryptionSet != "" {
		managed.DiskEncryptionSet = &armcompute.DiskEncryptionSetParameters{ID: &c.DiskEncryptionSet}
	}
	// A single disk: systemd-repart creates the partitions for data, audit logs and /var on it.
	disk := &armcompute.VirtualMachineScaleSetOSDisk{
		CreateOption: new(armcompute.DiskCreateOptionTypesFromImage), Caching: new(armcompute.CachingTypesReadOnly), OSType: new(armcompute.OperatingSystemTypesLinux), ManagedDisk: managed,
	}
	if c.DiskSize > 0 {
		disk.DiskSizeGB = &c.DiskSize
	}
	// No PublicIPAddressConfiguration, so no public address.
	network := &armcompute.VirtualMachineScaleSetNetworkConfigurationProperties{
		Primary: new(true), EnableAcceleratedNetworking: new(true),
		IPConfigurations: []*armcompute.VirtualMachineScaleSetIPConfiguration{{
			Name: new("node"), Properties: &armcompute.VirtualMachineScaleSetIPConfigurationProperties{Primary: new(true), Subnet: &armcompute.APIEntityReference{ID: &c.Subnet}},
		}},
	}
	if c.SecurityGroup != "" {
		network.NetworkSecurityGroup = &armcompute.SubResource{ID: &c.SecurityGroup}
	}
	machine := &armcompute.VirtualMachineScaleSetVMProfile{
		// No OSProfile, because a specialized image has no administrator account.
		SecurityProfile: &armcompute.SecurityProfile{
			SecurityType: new(armcompute.SecurityTypesTrustedLaunch),
			UefiSettings: &armcompute.UefiSettings{SecureBootEnabled: &c.SecureBoot, VTpmEnabled: new(true)},
		},
		StorageProfile: &armcompute.VirtualMachineScaleSetStorageProfile{ImageReference: &armcompute.ImageReference{ID: new(p.versionID())}, OSDisk: disk},
		NetworkProfile: &armcompute.VirtualMachineScaleSetNetworkProfile{
			NetworkInterfaceConfigurations: []*armcompute.VirtualMachineScaleSetNetworkConfiguration{{Name: new("node"), Properties: network}},
		},
		DiagnosticsProfile: &armcompute.DiagnosticsProfile{BootDiagnostics: &armcompute.BootDiagnostics{Enabled: new(true)}},
		// Without this, a node with a retire block never learns that its machine is being deleted.
		ScheduledEventsProfile: &armcompute.ScheduledEventsProfile{
			TerminateNotificationProfile: &armcompute.TerminateNotificationProfile{Enable: new(true), NotBeforeTimeout: new("PT15M")},
		},
	}
	if !c.NoEncryptionAtHost { // a subscription without the feature may refuse even the value false
		machine.SecurityProfile.EncryptionAtHost = new(true)
	}
	if len(p.request.NodeConfig) > 0 {
		machine.UserData = new(publish.Base64(p.request.NodeConfig))
	}
	model := armcompute.VirtualMachineScaleSet{
		Location: &c.Location, Tags: p.tags(), SKU: &armcompute.SKU{Name: &c.Size, Capacity: new(int64(0))},
		Properties: &armcompute.VirtualMachineScaleSetProperties{
			OrchestrationMode: new(armcompute.OrchestrationModeUniform), Overprovision: new(false),
			UpgradePolicy: &armcompute.UpgradePolicy{Mode: new(armcompute.UpgradeModeManual)}, VirtualMachineProfile: machine,
		},
	}
	if c.Identity != "" {
		model.Identity = &armcompute.VirtualMachineScaleSetIdentity{
			Type: new(armcompute.ResourceIdentityTypeUserAssigned), UserAssignedIdentities: map[string]*armcompute.UserAssignedIdentitiesValue{c.Identity: {}},
		}
	}
	text, err := json.Marshal(machine)
	if err != nil {
		return model, err
	}
	sum := sha256.Sum256(text)
	model.Tags[tagModel] = new(hex.EncodeToString(sum[:]))
	return model, nil
}

// scaleSet creates the scale set, or updates its model for new machines. Running machines are not changed: a rollout replaces the members of a cluster one by one.
func (p *publication) scaleSet(ctx context.Context, model armcompute.VirtualMachineScaleSet) error {
	c, name := p.config, p.request.Name
	there, err := p.clients.ScaleSets.Get(ctx, c.ResourceGroup, name, nil)
	if isStatus(err, http.StatusNotFound) {
		return p.createScaleSet(ctx, model)
	}
	if err != nil {
		return fmt.Errorf("cannot search for the scale set: %w", err)
	}
	if same(there.VirtualMachineScaleSet, model) {
		return nil
	}
	if err := p.checkManualUpgrades(there.VirtualMachineScaleSet); err != nil {
		return err
	}
	p.log.Info("Updating the scale set " + name + "...")
	tags := there.Tags
	if tags == nil {
		tags = map[string]*string{}
	}
	maps.Copy(tags, model.Tags)
	machine := model.Properties.VirtualMachineProfile
	poller, err := p.clients.ScaleSets.BeginUpdate(ctx, c.ResourceGroup, name, armcompute.VirtualMachineScaleSetUpdate{
		Tags: tags,
		Properties: &armcompute.VirtualMachineScaleSetUpdateProperties{VirtualMachineProfile: &armcompute.VirtualMachineScaleSetUpdateVMProfile{
			SecurityProfile: machine.SecurityProfile, UserData: machine.UserData,
			StorageProfile: &armcompute.VirtualMachineScaleSetUpdateStorageProfile{ImageReference: machine.StorageProfile.ImageReference},
		}},
	}, nil)
	if err == nil {
		p.changed = true
		p.undo.Keep() // new machines may already use it
	}
	if _, err := finish(ctx, p.clients.Poll, poller, err); err != nil {
		return fmt.Errorf("cannot update the scale set: %w", err)
	}
	return nil
}

// checkManualUpgrades refuses a scale set that would apply a new image to its running machines, which erases their disks.
func (p *publication) checkManualUpgrades(set armcompute.VirtualMachineScaleSet) error {
	if set.Properties == nil || set.Properties.UpgradePolicy == nil {
		return nil
	}
	mode := set.Properties.UpgradePolicy.Mode
	if mode == nil || *mode == armcompute.UpgradeModeManual {
		return nil
	}
	name := p.request.Name
	return hints.With(fmt.Errorf("the scale set %s has the upgrade policy %s, so a new image would erase the disks of its running nodes", name, *mode),
		"run az vmss update --resource-group "+p.config.ResourceGroup+" --name "+name+" --set upgradePolicy.mode=Manual, and build again")
}

// same reports whether a scale set already has this model and image.
func same(there, model armcompute.VirtualMachineScaleSet) bool {
	if tag := there.Tags[tagModel]; tag == nil || *tag != *model.Tags[tagModel] || there.Properties == nil || there.Properties.VirtualMachineProfile == nil {
		return false
	}
	storage := there.Properties.VirtualMachineProfile.StorageProfile
	return storage != nil && storage.ImageReference != nil && storage.ImageReference.ID != nil &&
		strings.EqualFold(*storage.ImageReference.ID, *model.Properties.VirtualMachineProfile.StorageProfile.ImageReference.ID)
}

func (p *publication) createScaleSet(ctx context.Context, model armcompute.VirtualMachineScaleSet) error {
	c, name := p.config, p.request.Name
	p.log.Info("Creating the scale set " + name + " without machines...")
	poller, err := p.clients.ScaleSets.BeginCreateOrUpdate(ctx, c.ResourceGroup, name, model, nil)
	if err == nil {
		p.changed = true
		p.undo.Made("scale set "+name, p.remove(p.id("virtualMachineScaleSets/"+name)), func(ctx context.Context) error {
			poller, err := p.clients.ScaleSets.BeginDelete(ctx, c.ResourceGroup, name, nil)
			_, err = finish(ctx, p.clients.Poll, poller, err)
			return gone(err)
		})
	}
	if _, err := finish(ctx, p.clients.Poll, poller, err); err != nil {
		return fmt.Errorf("cannot create the scale set: %w", err)
	}
	return nil
}
