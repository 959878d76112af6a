// Package machines writes and reads the inventory of the platforms whose machines have fixed addresses. It has the format
// of imagebuild rack.
package machines

import (
	"cmp"
	_ "embed"
	"errors"
	"fmt"
	"net/netip"
	"slices"
	"strings"

	"github.com/strongroom/strongroom/internal/base/agekey"
	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/clusterdir"
	"github.com/strongroom/strongroom/internal/node"
)

//go:embed inventory.hcl.tmpl
var templates string

// Placeholder stands in a new inventory for a value that a person must supply.
const Placeholder = "<fill in>"

// Layout is a platform's part of a new inventory.
type Layout struct {
	File   string
	Top    string // HCL for the top level, which must set disk
	Shared string // further HCL for all node.hcl files
	Server string // HCL for their server block
	// MachinePrefix begins the names of the machines. The default is the name of the cluster.
	MachinePrefix string
	// Hardware has one entry for each node.
	Hardware []Hardware
	Image    clusterdir.ImageDraft
	// HasDHCP means that the platform itself gives each machine its address.
	HasDHCP bool
	// HasInstaller means that each machine fetches its seed over the network.
	HasInstaller bool
}

// Hardware is a platform's part of a machine block.
type Hardware struct {
	MAC  string
	Keys string // further HCL
}

// draft is what the templates see.
type draft struct {
	clusterdir.Settings
	Layout                       Layout
	Machines                     []machineDraft
	Clients, Operators, Networks []string
	DNS, NTP                     []string
	// IsStatic means that the nodes use no DHCP. Gateway is empty unless all of them have the same one.
	IsStatic bool
	Gateway  string
	Store    *store
	// Merged replaces the usual shared part for an existing cluster.
	Merged string
}

type machineDraft struct {
	Hardware
	Name    string
	Address netip.Prefix
	Gateway string // empty: the shared one
}

// Draft returns an inventory whose machines are called CLUSTER-1, CLUSTER-2 and so on.
func Draft(s clusterdir.Settings, layout Layout) (clusterdir.Draft, error) {
	d, err := newDraft(s, layout)
	if err != nil {
		return clusterdir.Draft{}, err
	}
	if err := d.check(); err != nil {
		return clusterdir.Draft{}, err
	}
	discovery := staticDiscovery
	for _, m := range d.Machines {
		discovery += staticTarget(m.Name, m.Address.Addr().String())
	}
	file, err := render("file", d)
	if err != nil {
		return clusterdir.Draft{}, err
	}
	result := clusterdir.Draft{
		Files:     map[string][]byte{layout.File: file},
		Secrets:   map[string][]byte{},
		NodeNames: append([]string{s.Hostname}, d.Networks...),
		Discovery: discovery,
		Image:     layout.Image,
	}
	if d.Store != nil {
		d.Store.addTo(&result, s)
	}
	if !d.IsStatic && !layout.HasDHCP {
		result.Advice = append(result.Advice, "Have your DHCP server give each machine the address of its block in "+layout.File+".")
	}
	return result, nil
}

func newDraft(s clusterdir.Settings, layout Layout) (*draft, error) {
	all, err := addresses(s)
	if err != nil {
		return nil, clusterdir.AnswerError{Flag: AddressFlag, Err: err}
	}
	via, err := gateways(all, s.Answers[GatewayFlag])
	if err != nil {
		return nil, err
	}
	d := &draft{
		Settings:  s,
		Layout:    layout,
		Clients:   unique(s.Answers[ClientsFlag]),
		Operators: unique(s.Answers[OperatorsFlag]),
		Networks:  nodeNetworks(s),
		DNS:       s.Answers[DNSFlag],
		NTP:       s.Answers[NTPFlag],
		IsStatic:  via[0] != "",
	}
	if len(unique(via)) == 1 {
		d.Gateway = via[0]
		clear(via)
	}
	isAddress := func(host string) bool { return checkAddress(host) == nil }
	if d.IsStatic && len(d.DNS) == 0 && !slices.ContainsFunc(d.NTP, isAddress) {
		return nil, clusterdir.AnswerError{Flag: DNSFlag,
			Err: hints.With(errors.New("with static addresses and no DNS server, the nodes would find no time server"),
				"name a DNS server, or add --"+NTPFlag+" with an IP address")}
	}
	d.Store, err = storeOf(s)
	if err != nil {
		return nil, err
	}
	for i, address := range all {
		d.Machines = append(d.Machines, machineDraft{Hardware: layout.Hardware[i], Address: address, Gateway: via[i],
			Name: fmt.Sprintf("%s-%d", cmp.Or(layout.MachinePrefix, s.Cluster), i+1)})
	}
	if s.Adopted != nil {
		d.Merged, err = d.adoptedShared()
	}
	return d, err
}

// check finds the mistakes that no single answer shows.
func (d *draft) check() error {
	shared, err := render("shared", d)
	if err != nil {
		return err
	}
	key, err := agekey.Generate()
	if err != nil {
		return err
	}
	sample := derivation{adopted: d.Adopted != nil, admitsOperators: true}
	sample.keys.Backup.Present = key.Recipient().String()
	sample.keys.Recovery = sample.keys.Backup
	for _, machine := range d.Machines {
		mac := strings.Replace(machine.MAC, Placeholder, "02:00:00:00:00:01", 1)
		m := newMember(machine.Name, mac, machine.Address.Addr().String(), d.Parameters)
		m.prefix = machine.Address
		m.gateway = machine.Gateway
		sample.members = append(sample.members, m)
	}
	image := node.ImageOf(d.Server, d.Parameters)
	image.Bounds = nil // The defaults of the parameters are not known here.
	for i, m := range d.Machines {
		content, _ := sample.complete(i, shared)
		config, err := node.Parse("node.hcl", content, image)
		if mistakes, ok := errors.AsType[node.ConfigErrors](err); ok {
			return fmt.Errorf("the settings do not fit together for %s: %s", m.Name, mistakes[0].Problem)
		}
		if err != nil {
			return err
		}
		if err := config.CheckAdminsLogIn(int(APIPort(d.Parameters))); err != nil { // Only an adopted file has such settings.
			return clusterdir.AnswerError{Flag: "from", Err: fmt.Errorf("node.hcl: %w", err)}
		}
	}
	return nil
}

func render(name string, data any) ([]byte, error) {
	content, err := clusterdir.RenderHCL(templates+`{{template "`+name+`" .}}`, data)
	return []byte(strings.TrimSpace(string(content)) + "\n"), err
}
