package azurecheck

import (
	"cmp"
	"context"
	"fmt"
	"net/url"
	"path"
	"slices"
	"strings"

	"github.com/strongroom/strongroom/internal/platform/preflight/account"
)

type properties []struct{ Name, Value string }

func (p properties) get(name string) string {
	for _, property := range p {
		if property.Name == name {
			return property.Value
		}
	}
	return ""
}

type size struct {
	Name, Family, ResourceType string
	Capabilities               properties
	LocationInfo               []struct{ Zones []string }
	Restrictions               []struct {
		Type            string
		RestrictionInfo struct{ Zones []string }
	}
}

// availability returns whether the subscription may use the size in the location, and in which zones.
func (s size) availability() (zones []string, available bool) {
	for _, info := range s.LocationInfo {
		zones = append(zones, info.Zones...)
	}
	for _, restriction := range s.Restrictions {
		if restriction.Type == "Location" {
			return nil, false
		}
		zones = account.Missing(zones, restriction.RestrictionInfo.Zones)
	}
	slices.Sort(zones)
	return zones, s.Name != ""
}

func (c *checker) findSize(ctx context.Context) (size, error) {
	filter := "&$filter=" + url.PathEscape("location eq '"+c.location+"'")
	sizes, err := list[size](ctx, c, c.address(c.subscription()+"/providers/Microsoft.Compute/skus", sizesVersion)+filter)
	for _, s := range sizes {
		if s.ResourceType == "virtualMachines" && strings.EqualFold(s.Name, c.VMSize) {
			return s, nil
		}
	}
	return size{}, err
}

// checkSize returns the zero value if the size could not be read.
func (c *checker) checkSize(ctx context.Context) size {
	const check = "machine type"
	remedy := fmt.Sprintf(`change vm_size; "az vm list-skus --location %s" lists the sizes`, c.location)
	s, err := account.Summary(c.s, "size", func() (size, error) { return c.findSize(ctx) })
	zones, available := s.availability()
	has := func(capability string) bool { return strings.EqualFold(s.Capabilities.get(capability), "True") }
	switch {
	case err != nil:
		c.s.ReadError(check, err, "Microsoft.Compute/skus/read")
	case !available:
		c.s.Fail(check, fmt.Errorf("%s is not offered to this subscription in %s", c.VMSize, c.location), remedy)
	case len(account.Missing(c.Zones, zones)) > 0:
		c.s.Fail(check, fmt.Errorf("%s is offered in the zones %v, but the module uses %v", c.VMSize, zones, c.Zones), "set zones, or "+remedy)
	case !strings.Contains(s.Capabilities.get("HyperVGenerations"), "V2") || has("TrustedLaunchDisabled"):
		c.s.Fail(check, fmt.Errorf("%s lacks Trusted Launch, which provides UEFI and the TPM", c.VMSize), remedy)
	case !has("PremiumIO"):
		c.s.Fail(check, fmt.Errorf("%s cannot use premium disks", c.VMSize), remedy)
	case c.EncryptionAtHost && !has("EncryptionAtHostSupported"):
		c.s.Fail(check, fmt.Errorf("%s lacks encryption at host", c.VMSize), remedy)
	default:
		c.s.Pass(check, "%s has UEFI and a TPM, and is offered in the zones %v", c.VMSize, zones)
	}
	return s
}

func (c *checker) checkImage(ctx context.Context, s size) {
	const check = "image"
	if c.ImageID == "" {
		return
	}
	id, _, hasVersion := strings.Cut(c.ImageID, "/versions/")
	var definition struct {
		Properties struct {
			Architecture, OSState string
			Features              properties
		}
	}
	err := c.get(ctx, id, galleryVersion, &definition)
	if !c.s.Lookup(check, err, "image_id", "Microsoft.Compute/galleries/images/read") {
		return
	}
	image := definition.Properties
	architecture := cmp.Or(image.Architecture, "x64")
	processor := s.Capabilities.get("CpuArchitectureType")
	switch {
	case image.OSState != "Specialized" || !strings.HasPrefix(image.Features.get("SecurityType"), "TrustedLaunch"):
		c.s.Fail(check, fmt.Errorf("%s is not a specialized image for Trusted Launch", path.Base(id)),
			"set image_id to an image that Packer has published")
	case processor != "" && !strings.EqualFold(processor, architecture):
		c.s.Fail(check, fmt.Errorf("%s cannot run an image for %s", c.VMSize, architecture), "change vm_size")
	default:
		c.s.Pass(check, "%s is for Trusted Launch on %s", path.Base(id), architecture)
	}
	if hasVersion && path.Base(c.ImageID) != "latest" {
		c.checkImageVersion(ctx)
	}
}

func (c *checker) checkImageVersion(ctx context.Context) {
	const check = "image version"
	var version struct {
		Properties struct {
			ProvisioningState string
			PublishingProfile struct{ TargetRegions []struct{ Name string } }
		}
	}
	err := c.get(ctx, c.ImageID, galleryVersion, &version)
	if !c.s.Lookup(check, err, "image_id", "Microsoft.Compute/galleries/images/versions/read") {
		return
	}
	for _, region := range version.Properties.PublishingProfile.TargetRegions {
		if c.sameLocation(region.Name) && version.Properties.ProvisioningState == "Succeeded" {
			c.s.Pass(check, "%s is available in %s", path.Base(c.ImageID), c.location)
			return
		}
	}
	c.s.Fail(check, fmt.Errorf("%s is not available in %s", path.Base(c.ImageID), c.location), "publish or replicate it there")
}
