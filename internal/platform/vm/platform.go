package vm

import (
	"context"
	"crypto/rand"
	"fmt"
	"os"
	"slices"
	"strings"

	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/clusterdir"
	"github.com/strongroom/strongroom/internal/clusterdir/machines"
	"github.com/strongroom/strongroom/internal/platform"
)

const (
	hypervisorFlag = "hypervisor"
	recordsFile    = "machines.state"
)

// products is the list of hypervisors.
var products = []product{proxmox, vsphere, libvirt, openstack}

// product describes a hypervisor whose commands a person runs.
type product struct {
	name   string
	format string // of the disk
	// macPrefix is the first half of the MAC addresses. vSphere requires that the next byte is at most 3f.
	macPrefix string
	// assignsMAC means that the hypervisor chooses the MAC address unless the node needs ours, and that it has a DHCP server.
	assignsMAC bool
	enrolment  enrolment
	// seedAsText means that the seed is passed as user data, and not as a CD.
	seedAsText bool
	// limits are comments for the inventory.
	limits string
	// where says where the scripts run, and console where the serial port of the machine %s is.
	where, console string
	// create and destroy are scripts. They run beside their files, with the variables name, mac and address.
	create, destroy string
	// reseed is the script that replaces a machine's seed. It is empty if the hypervisor cannot do that.
	reseed string
}

// enrolment is the name of the file with which a machine gets our key for Secure Boot.
type enrolment string

const (
	noEnrolment   enrolment = ""
	byVariables   enrolment = "firmware.raw"
	byCertificate enrolment = "db.cer"
)

func (p product) inventoryFile() string { return p.name + ".hcl" }

func productNames() string {
	var names []string
	for _, p := range products {
		names = append(names, p.name)
	}
	return strings.Join(names, ", ")
}

func findProduct(name string) (product, error) {
	for _, p := range products {
		if p.name == name {
			return p, nil
		}
	}
	return product{}, hints.With(fmt.Errorf("unknown hypervisor %q", name), "choose one of "+productNames())
}

func productsIn(dir clusterdir.Directory) []product {
	return slices.DeleteFunc(slices.Clone(products), func(p product) bool {
		_, err := os.Stat(dir.Path(p.inventoryFile()))
		return err != nil
	})
}

// Platform is the platform "vm".
type Platform struct{}

// Name implements [clusterdir.Platform].
func (Platform) Name() string { return "vm" }

// Recognizes implements [clusterdir.Platform].
func (Platform) Recognizes(dir clusterdir.Directory) bool { return len(productsIn(dir)) > 0 }

// Questions implements [clusterdir.Platform].
func (Platform) Questions() []clusterdir.Question {
	which := clusterdir.Question{Flag: hypervisorFlag, Clean: strings.ToLower,
		Usage:  "`NAME` of the hypervisor: " + productNames(),
		Prompt: "Hypervisor (" + productNames() + ")",
		Check: func(name string) error {
			_, err := findProduct(name)
			return err
		}}
	return append([]clusterdir.Question{which}, machines.Questions()...)
}

// DiskSetting is the line that the format of an inventory requires.
const DiskSetting = `# Only the installer of a physical machine uses this setting.
disk = "size:1GiB-64TiB"`

// Draft implements [clusterdir.Platform].
func (Platform) Draft(s clusterdir.Settings) (clusterdir.Draft, error) {
	p, err := findProduct(s.Answer(hypervisorFlag))
	if err != nil {
		return clusterdir.Draft{}, err
	}
	enrols := p.enrolment != noEnrolment
	layout := machines.Layout{File: p.inventoryFile(), Top: p.limits + "\n\n" + DiskSetting, Image: clusterdir.ImageDraft{
		Platform: "vm", Formats: []string{"raw", p.format}, SecureBoot: enrols, EncryptedData: enrols, TwoSlots: true, SignedSeeds: true,
		Parameters: map[string]string{"seed_wait": "20"}, // A CD appears later than a disk.
	}}
	layout.HasDHCP = p.assignsMAC
	var random [2]byte
	rand.Read(random[:])
	for i := range s.Nodes {
		mac := fmt.Sprintf("%s:%02x:%02x:%02x", p.macPrefix, random[0]&0x3f, random[1], i+1)
		layout.Hardware = append(layout.Hardware, machines.Hardware{MAC: mac})
	}
	draft, err := machines.Draft(s, layout)
	if p.assignsMAC && s.Answer(machines.GatewayFlag) != "" {
		draft.Advice = append(draft.Advice, "With a gateway, each node needs the mac of its block in "+p.inventoryFile()+
			", which only the network's owner may choose. Otherwise, make the ports first, and write their MAC addresses there.")
	}
	return draft, err
}

// Open implements [clusterdir.Platform].
func (Platform) Open(dir clusterdir.Directory) (clusterdir.Provider, error) {
	found := productsIn(dir)
	if len(found) != 1 {
		return nil, hints.With(fmt.Errorf("%s contains the inventories of %d hypervisors", dir, len(found)), "keep exactly one")
	}
	s, err := NewProvider(dir, found[0].inventoryFile(), recordsFile, scripts{found[0], dir})
	return routedProvider{s}, err
}

// routedProvider is a site that this computer reaches without a proxy.
type routedProvider struct{ *Provider }

func (s routedProvider) List(ctx context.Context, r *clusterdir.Run, v clusterdir.View, image clusterdir.Image) (platform.Listing, error) {
	listing, err := s.Provider.List(ctx, r, v, image)
	listing.Warnings = s.Warnings(v)
	return listing, err
}
