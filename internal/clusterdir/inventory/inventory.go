// Package inventory reads the file that describes the machines of "imagebuild rack". The file contains no secrets, only
// references to them.
package inventory

import (
	"cmp"
	"fmt"
	"net/netip"
	"reflect"
	"slices"
	"strings"

	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/base/text"
	"github.com/strongroom/strongroom/internal/node"
	"github.com/strongroom/strongroom/internal/node/hclfile"
)

// MaxSize limits the file. A machine takes about 500 bytes.
const MaxSize = 1 << 20

// Inventory is a valid file. Relative paths in it have been joined with the file's directory.
type Inventory struct {
	Image          string     `hcl:"image" format:"path"` // the output directory of a bake
	SeedKey        string     `hcl:"seed_key" format:"key"`
	ClusterCA      string     `hcl:"cluster_ca,optional" format:"path"` // the directory of the root CA
	Disk           string     `hcl:"disk,optional" format:"disk"`
	Credentials    []string   `hcl:"credentials,optional" format:"credential"`
	InstallNetwork string     `hcl:"install_network,optional" oneof:"dhcp node"`
	AdmitOperators bool       `hcl:"admit_operators,optional"`
	BootServer     BootServer `hcl:"boot_server,block" absent:"empty"`
	BMC            Settings   `hcl:"bmc,block" absent:"empty"`
	Node           *Part      `hcl:"node,block" syntax:"foreign"`
	Machines       []Machine  `hcl:"machine,block" min:"1"`

	// Complete adds the derived settings to the node.hcl of the machine with an index. It also returns for each line its
	// number in the stated text. It is nil outside the directory of a cluster.
	Complete func(index int, stated []byte) (nodeHCL []byte, origins []int)
	// Adjust then changes each node.hcl before [Inventory.Check] checks it. It may be nil.
	Adjust func(nodeHCL []byte) []byte

	Path    string // of the file
	file    *hclfile.Block
	outside []string
}

// BootServer has the settings of the servers that "imagebuild rack" runs.
type BootServer struct {
	Listen    string `hcl:"listen,optional" format:"host"` // empty: the host of the image's install_url
	HTTPPort  int    `hcl:"http_port,optional" min:"1" max:"65535" default:"8080"`
	MediaHost string `hcl:"media_host,optional" format:"host"` // at which BMCs reach the server, if it is another one
	Interface string `hcl:"interface,optional"`                // for proxy DHCP; empty: none
	IPXE      string `hcl:"ipxe,optional" format:"path"`       // empty: PXE clients load the installer by TFTP
	// MediaCertificate is a file with the certificate and the key for media by HTTPS. The default is self-signed.
	MediaCertificate string `hcl:"media_certificate,optional" format:"path"`
}

// Part is a node block, whose content is a part of node.hcl.
type Part struct{}

// Machine is a machine block. The defaults of the file have been applied to it.
type Machine struct {
	Name           string   `hcl:"name,label"`
	MAC            string   `hcl:"mac" format:"mac"`
	Disk           string   `hcl:"disk,optional" format:"disk"`
	Address        string   `hcl:"address,optional" format:"address"` // of the running node; [Inventory.Check] sets its default
	Gateway        string   `hcl:"gateway,optional" format:"gateway"`
	Serial         string   `hcl:"serial,optional"`
	InstallNetwork string   `hcl:"install_network,optional" oneof:"dhcp node"`
	InstallFrom    []string `hcl:"install_from,optional" format:"network"`
	Credentials    []string `hcl:"credentials,optional" format:"credential"`
	BMC            *BMC     `hcl:"bmc,block"` // nil: somebody switches the machine on by hand
	Node           *Part    `hcl:"node,block" syntax:"foreign"`

	// Prefix is the address with the length of its network. It is invalid if the block gives no length.
	Prefix netip.Prefix

	// [Inventory.Check] sets these.
	NodeHCL    []byte
	Config     *node.Config
	references []node.Reference

	at *hclfile.Block
}

// Load reads an inventory. Mistakes in its content are [hclfile.Errors].
func Load(path string) (*Inventory, error) {
	content, err := text.ReadFileUpTo(path, MaxSize)
	if err != nil {
		return nil, hints.With(fmt.Errorf("cannot read the inventory: %w", err),
			"name it with --inventory; imagebuild help rack-commands has an example")
	}
	return Parse(path, content)
}

// Parse is [Load] for the content of the file at path. It reads no other file.
func Parse(path string, content []byte) (*Inventory, error) {
	inv := &Inventory{Path: path}
	schema := hclfile.SchemaOf(reflect.TypeFor[Inventory](), hclfile.Vocabulary{Formats: inv.formats()})
	file := hclfile.Decode(path, content, schema, inv)
	inv.file = file
	if !file.Valid() {
		return nil, file.Err()
	}
	names, macs, bmcs := unique{}, unique{}, unique{}
	for i, at := range file.Blocks("machine") {
		m := &inv.Machines[i]
		m.at = at
		if prefix, err := netip.ParsePrefix(m.Address); err == nil {
			m.Prefix = prefix
			m.Address = prefix.Addr().String()
		}
		if !isMachineName(m.Name) {
			at.Fail(at.Start(), "use up to 63 lower-case letters, digits, dots and dashes", "invalid machine name %q", m.Name)
		}
		if other := names.add(m.Name, m); other != nil {
			at.Fail(at.Start(), "rename one of them", "line %d has a machine %q already", other.Line(), m.Name)
		}
		if other := macs.add(m.MAC, m); other != nil {
			at.Fail(at.Key("mac"), "each machine needs the address of its own port", "%s has the same mac", other.Name)
		}
		if m.Disk = cmp.Or(m.Disk, inv.Disk); m.Disk == "" {
			at.Fail(at.Start(), `add disk = "id:NAME" to the block, or to the top of the file`, "%s has no disk", m.Name)
		}
		m.InstallNetwork = cmp.Or(m.InstallNetwork, inv.InstallNetwork)
		if m.BMC == nil {
			continue
		}
		m.BMC.complete(inv.BMC, at.Block("bmc"), inv.BootServer)
		if other := bmcs.add(CanonicalBMC(m.BMC.Address)+" "+m.BMC.System, m); other != nil {
			at.Fail(at.Block("bmc").Key("address"), "if this BMC manages several systems, set system in both blocks",
				"%s has the same BMC", other.Name)
		}
	}
	if err := file.Err(); err != nil {
		return nil, err
	}
	return inv, nil
}

// NeedsDirectory reports whether the file relies on settings that are derived only in the directory of a cluster.
func (inv *Inventory) NeedsDirectory() bool {
	derivesNetwork := func(m Machine) bool { return m.Prefix.IsValid() || m.Gateway != "" }
	return inv.AdmitOperators || slices.ContainsFunc(inv.Machines, derivesNetwork)
}

// Line returns the line at which the machine's block begins.
func (m *Machine) Line() int { return m.at.Start().Start.Line }

// unique finds values that two machines have.
type unique map[string]*Machine

// add returns the first machine with the value, unless that is m.
func (u unique) add(value string, m *Machine) *Machine {
	other := u[value]
	u[value] = cmp.Or(other, m)
	return other
}

// Select returns the named machines in the order of the file, or all of them if there are no names.
func (inv *Inventory) Select(names ...string) (selected []*Machine, err error) {
	var all []string
	for i, m := range inv.Machines {
		if all = append(all, m.Name); len(names) == 0 || slices.Contains(names, m.Name) {
			selected = append(selected, &inv.Machines[i])
		}
	}
	for _, name := range names {
		if !slices.Contains(all, name) {
			return nil, hints.With(fmt.Errorf("%s has no machine %q", inv.Path, name), "it has "+strings.Join(all, ", "))
		}
	}
	return selected, nil
}
