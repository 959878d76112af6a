package rack

import (
	"context"
	"crypto/x509"
	"errors"
	"slices"

	"github.com/strongroom/strongroom/internal/clusterdir/inventory"
	"github.com/strongroom/strongroom/internal/platform/preflight"
)

// Candidate is a rack that may not be ready yet. The BMCs can be checked with nothing but its inventory.
type Candidate struct {
	*Rack
	ImageErr error // why the inventory could not be checked against its image
	NodesErr error // why the nodes cannot be asked
}

// checkInput is all that the checks of the BMCs know about the inventory, so that a replay needs no other file.
type checkInput struct {
	Interface   string           `json:"interface,omitempty"`
	Certificate []byte           `json:"certificate,omitempty"` // for Secure Boot
	Machines    []checkedMachine `json:"machines"`
}

type checkedMachine struct {
	Name           string         `json:"name"`
	Selected       bool           `json:"selected"`
	MAC            string         `json:"mac"`
	Serial         string         `json:"serial,omitempty"`
	InstallNetwork string         `json:"install_network,omitempty"`
	BMC            *inventory.BMC `json:"bmc,omitempty"`
	BootHistory    bootHistory    `json:"experience"`
}

// checker is one run of [Check].
type checker struct {
	recording   *preflight.Recording
	certificate *x509.Certificate

	// A replay has neither of these.
	site   Candidate
	assets *installAssets
}

// Check tries everything that can be tried without changing anything, for the named machines or for all. A replay does
// not call open.
func Check(ctx context.Context, rec *preflight.Recording, names []string, open func() (Candidate, error)) (*preflight.Report, error) {
	c := &checker{recording: rec}
	defer func() { c.assets.close() }()
	input, err := preflight.Observe(rec, "inventory", func() (_ checkInput, err error) {
		if c.site, err = open(); err != nil {
			return checkInput{}, err
		}
		return c.readInput(ctx, names)
	})
	if err != nil {
		return nil, err
	}
	c.certificate, _ = x509.ParseCertificate(input.Certificate) // An unsigned image has none.
	machines := input.selected()
	reports := make([]preflight.Report, len(machines))
	_ = each(machines, func(m *machine) error {
		r := &reports[slices.Index(machines, m)]
		r.Subject = "machine " + m.Name
		c.checkBMC(ctx, r, m, input.Machines[slices.Index(m.all, m)].BootHistory)
		c.locally(r, func(r *preflight.Report) { c.checkAddress(ctx, r, m.Name) })
		return nil
	})
	all := &preflight.Report{Subject: "this computer"}
	c.locally(all, func(r *preflight.Report) { c.checkComputer(r, machines) })
	for i := range reports {
		all.Append(&reports[i])
	}
	return all, nil
}

func (c *checker) readInput(ctx context.Context, names []string) (checkInput, error) {
	inv := c.site.Inventory
	input := checkInput{Interface: inv.BootServer.Interface}
	chosen, err := inv.Select(names...)
	if err != nil {
		return input, err
	}
	s, err := c.site.newState()
	if err != nil {
		return input, err
	}
	for _, m := range s.all {
		entry := checkedMachine{Name: m.Name, Selected: slices.Contains(chosen, m.Machine), MAC: m.MAC, Serial: m.Serial,
			InstallNetwork: m.InstallNetwork, BootHistory: m.readBootHistory()}
		if m.BMC != nil {
			entry.BMC = new(*m.BMC)
			entry.BMC.Password = ""
		}
		input.Machines = append(input.Machines, entry)
	}
	if c.site.ImageErr == nil {
		c.assets, c.site.ImageErr = c.site.openAssets(ctx, s.all...)
	}
	if c.assets != nil && c.assets.certificate != nil {
		input.Certificate = c.assets.certificate.Raw
	}
	return input, nil
}

// selected returns machines without records and nodes.
func (in checkInput) selected() (machines []*machine) {
	r := &Rack{Inventory: &inventory.Inventory{BootServer: inventory.BootServer{Interface: in.Interface}}}
	s := &observedState{}
	for _, entry := range in.Machines {
		m := &machine{observedState: s, rack: r, Machine: &inventory.Machine{Name: entry.Name, MAC: entry.MAC,
			Serial: entry.Serial, InstallNetwork: entry.InstallNetwork, BMC: entry.BMC}}
		s.all = append(s.all, m)
		if entry.Selected {
			machines = append(machines, m)
		}
	}
	return machines
}

// block returns a machine of the real inventory.
func (c *checker) block(name string) *inventory.Machine {
	named, _ := c.site.Inventory.Select(name) // The name comes from there.
	return named[0]
}

// locally runs the checks of a subject that need more than a BMC. A replay repeats their findings.
func (c *checker) locally(r *preflight.Report, check func(*preflight.Report)) {
	findings, err := preflight.Observe(c.recording, r.Subject, func() ([]preflight.Finding, error) {
		local := preflight.Report{Subject: r.Subject}
		check(&local)
		return local.Findings, nil
	})
	if err != nil {
		r.Unknown("replay", err, "save the answers again")
	}
	r.Findings = append(r.Findings, findings...)
}

func (c *checker) checkComputer(r *preflight.Report, machines []*machine) {
	if err := c.site.NodesErr; err != nil {
		r.Fail("context", err, "add a context (see imagebuild help rack-commands)")
	}
	if err := c.site.ImageErr; err != nil {
		r.Fail("image and node.hcl", err, bakeHint)
		r.Unknown("ports", errors.New("the image names the address"), "check again with an image")
		return
	}
	r.Pass("image and node.hcl", "the bundle is intact, trusts the seed key, and fits each node.hcl")
	s, err := c.site.serve(c.assets, machines) // It expects no machine, so it answers none.
	if err != nil {
		r.Fail("ports", err, "correct the block boot_server")
		return
	}
	s.close()
	r.Pass("ports", "all can be opened; the machines must reach %s, and they and the BMCs port %d", c.assets.url.Host,
		c.site.Inventory.BootServer.HTTPPort)
}

func (c *checker) checkAddress(ctx context.Context, r *preflight.Report, name string) {
	address := c.block(name).Address
	if c.site.NodesErr != nil || address == "" {
		r.Unknown("address", errors.New("it was not tried"), "check again with an image and a context")
		return
	}
	switch _, err := c.site.Ask(ctx, address); {
	case err == nil:
		r.Pass("address", "a node answers at %s", address)
	case ctx.Err() != nil:
		r.Unknown("address", err, "check again with a longer --timeout")
	case silent(err):
		r.Pass("address", "%s can be tried from here, and no node answers there yet", address)
	default:
		r.Fail("address", err, "correct the address, the context, the name server or this computer's network")
	}
}
