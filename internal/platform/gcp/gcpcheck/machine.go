package gcpcheck

import (
	"cmp"
	"context"
	"fmt"
	"path"
	"regexp"
	"slices"
	"strings"

	"github.com/strongroom/strongroom/internal/platform/preflight/account"
)

// defaultZones is the number of zones that a regional group chooses by itself.
const defaultZones = 3

var (
	// onlyHyperdisk matches the machine series from the fourth generation on.
	onlyHyperdisk = regexp.MustCompile(`^[a-z][4-9]`)
	// imageName matches the ways to name an image. Its groups are the project and the image.
	imageName = regexp.MustCompile(`^(?:(?:(?:https://[\w./]+/)?projects/)?([\w.:-]+)/)??(?:global/images/)?((?:family/)?[a-z][a-z0-9-]*)$`)
)

type machineType struct {
	GuestCPUs    int
	Architecture string
}

// checkMachineType returns the zero value if the type could not be read.
func (c *checker) checkMachineType(ctx context.Context, regionZones []string) machineType {
	const check = "machine type"
	zones := c.Zones
	needed := len(zones)
	if needed == 0 {
		zones = regionZones
		needed = defaultZones
	}
	var machine machineType
	var offered []string
	for _, link := range zones {
		zone := path.Base(link)
		err := c.s.JSON(ctx, computeAPI+c.Project+"/zones/"+zone+"/machineTypes/"+c.MachineType, nil, &machine)
		if account.NotFound(err) {
			continue
		}
		if err != nil {
			c.s.ReadError(check, err, "compute.machineTypes.get")
			return machine
		}
		offered = append(offered, zone)
	}
	switch {
	case len(offered) < needed:
		c.s.Fail(check, fmt.Errorf("%s is offered in only %d of %d zones: %v", c.MachineType, len(offered), needed, offered),
			"change machine_type or zones")
	case strings.HasSuffix(c.MachineType, "-metal"): // the API does not state this
		c.s.Fail(check, fmt.Errorf("%s is no Shielded VM, and has no vTPM", c.MachineType), "change machine_type")
	case onlyHyperdisk.MatchString(c.MachineType) && strings.HasPrefix(c.DiskType, "pd-"):
		c.s.Fail(check, fmt.Errorf("%s cannot use %s", c.MachineType, c.DiskType), `set disk_type = "hyperdisk-balanced"`)
	default:
		c.s.Pass(check, "%s is offered in %s", c.MachineType, strings.Join(offered, ", "))
	}
	return machine
}

func (c *checker) imagePath() (project, name string) {
	match := imageName.FindStringSubmatch(c.Image)
	if match == nil {
		return c.Project, ""
	}
	return cmp.Or(match[1], c.Project), match[2]
}

func (c *checker) checkImage(ctx context.Context, machine machineType) {
	const check, remedy = "image", "set image to an image that Packer has published"
	project, name := c.imagePath()
	if name == "" {
		return
	}
	type feature struct{ Type string }
	var image struct {
		Status, Architecture string
		DiskSizeGB           int `json:",string"`
		GuestOSFeatures      []feature
	}
	err := c.s.JSON(ctx, computeAPI+project+"/global/images/"+name, nil, &image)
	if account.NotFound(err) && !strings.Contains(name, "/") { // Terraform then tries a family too
		err = c.s.JSON(ctx, computeAPI+project+"/global/images/family/"+name, nil, &image)
	}
	if !c.s.Lookup(check, err, "image", "compute.images.get") {
		return
	}
	has := func(name string) bool { return slices.Contains(image.GuestOSFeatures, feature{name}) }
	bothStated := machine.Architecture != "" && image.Architecture != ""
	switch {
	case image.Status != "READY":
		c.s.Fail(check, fmt.Errorf("%s has the status %q", name, image.Status), remedy)
	case !has("UEFI_COMPATIBLE") || !has("GVNIC"):
		c.s.Fail(check, fmt.Errorf("%s lacks the feature UEFI_COMPATIBLE or GVNIC", name), remedy)
	case bothStated && machine.Architecture != image.Architecture:
		c.s.Fail(check, fmt.Errorf("%s cannot run an image for %s", c.MachineType, image.Architecture), "change machine_type")
	case image.DiskSizeGB > c.BootGiB():
		c.s.Fail(check, fmt.Errorf("%s needs a disk of %d GiB", name, image.DiskSizeGB), "raise disk_size")
	default:
		c.s.Pass(check, "%s is ready, and boots with UEFI", name)
	}
}
