package machines

import (
	"bytes"
	"context"
	"fmt"
	"net/netip"
	"slices"
	"strconv"
	"strings"
	"sync"

	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/base/text"
	"github.com/strongroom/strongroom/internal/catalogue/netconf"
	"github.com/strongroom/strongroom/internal/clusterdir"
	"github.com/strongroom/strongroom/internal/clusterdir/derived"
	"github.com/strongroom/strongroom/internal/clusterdir/inventory"
	"github.com/strongroom/strongroom/internal/clusterdir/keys"
	"github.com/strongroom/strongroom/internal/node"
	"github.com/strongroom/strongroom/internal/node/validate"
)

// adoptedMark is a comment in the inventory of an adopted cluster. A missing bootstrap block would not do, because the
// first machine of any cluster can be removed.
const adoptedMark = "# strongroom: adopted"

func isAdopted(content []byte) bool { return bytes.Contains(content, []byte(adoptedMark)) }

// Inventory implements [clusterdir.Provider].
type Inventory struct {
	// Written is the inventory as it was opened, without a derived bootstrap block.
	// New machines are started from [Inventory.ForNewMachines].
	Written *inventory.Inventory
	Content []byte // of the file

	dir         clusterdir.Directory
	path        string
	image       validate.Image
	rendered    sync.Map // of *inventory.Inventory, by variant
	statedFacts func() derived.Facts
}

// Open reads an inventory, and checks it against the image that the directory describes.
func Open(dir clusterdir.Directory, file string, image validate.Image) (*Inventory, error) {
	path := dir.Path(file)
	content, err := text.ReadFileUpTo(path, inventory.MaxSize)
	if err != nil {
		return nil, err
	}
	if err := checkFilledIn(path, content); err != nil {
		return nil, err
	}
	settings, err := keys.ForNodes(dir)
	if err != nil {
		return nil, err
	}
	s := &Inventory{Content: content, dir: dir, path: path, image: image}
	s.statedFacts = sync.OnceValue(s.readFacts)
	s.Written, err = s.render(variant{keys: settings})
	if err != nil {
		return nil, err
	}
	if err := s.check(dir); err != nil {
		return nil, err
	}
	return s, nil
}

func checkFilledIn(path string, content []byte) error {
	var lines []string
	for i, line := range bytes.Split(content, []byte("\n")) {
		setting, _, _ := bytes.Cut(line, []byte("#"))
		if bytes.Contains(setting, []byte(Placeholder)) {
			lines = append(lines, strconv.Itoa(i+1))
		}
	}
	if lines == nil {
		return nil
	}
	return hints.With(fmt.Errorf("%s is not complete yet", path),
		fmt.Sprintf("replace %s in these lines: %s", Placeholder, strings.Join(lines, ", ")))
}

// CheckRun returns an error if a run names an unknown machine, if a copy for tests could reach the original, or if the file is
// no longer the one that was opened, which the run would take for applied.
func (s *Inventory) CheckRun(r *clusterdir.Run) error {
	now, err := text.ReadFileUpTo(s.Written.Path, inventory.MaxSize)
	if err != nil {
		return err
	}
	if !bytes.Equal(now, s.Content) {
		return hints.With(fmt.Errorf("%s has changed since this command began", s.Written.Path), "run imagebuild up again to apply that change")
	}
	if err := s.checkIsolated(r); err != nil {
		return err
	}
	if r.Options.Restore != "" { // It also names the lost machines that the file no longer describes.
		return nil
	}
	_, err = s.Written.Select(r.Options.Replace...)
	return err
}

// Cluster implements [clusterdir.Provider].
func (s *Inventory) Cluster() clusterdir.Cluster {
	first := s.Written.Machines[0].Config
	return clusterdir.Cluster{
		Name:         first.ClusterName,
		Hostname:     first.IssuerNames[0],
		ClientURL:    first.ClientListener.URL(),
		Size:         len(s.Written.Machines),
		AuthMount:    first.Auth.Mount,
		Seal:         s.seal(),
		NeedsHolders: first.Seal.Type == "shamir",
		Adopted:      isAdopted(s.Content),
	}
}

// Locate implements [clusterdir.Provider].
func (s *Inventory) Locate(context.Context, *clusterdir.Run) (clusterdir.Location, error) {
	location := clusterdir.Location{Names: map[string]string{}}
	for _, m := range s.Written.Machines {
		location.Nodes = append(location.Nodes, m.Address)
		location.Names[m.Address] = m.Name
		location.Machines = append(location.Machines, placementOf(m))
	}
	return location, nil
}

func placementOf(m inventory.Machine) clusterdir.Placement {
	p := clusterdir.Placement{Name: m.Name, MAC: m.MAC, Address: m.Address, RaftHost: node.Host(fixedURL(m.Config.ClusterAddr))}
	p.CertifiedNames, _ = m.Config.FixedNames()
	if m.Config.Network == nil {
		return p
	}
	isOwn := func(prefix netip.Prefix) bool { return prefix.Addr().String() == m.Address }
	p.IsStatic = slices.ContainsFunc(m.Config.Network.Interfaces(), func(link netconf.Interface) bool {
		return slices.ContainsFunc(link.Prefixes(), isOwn)
	})
	return p
}

// Addresses returns those of the machines in an earlier content of the inventory, by their MAC addresses. It checks little,
// so that it is fast, and returns none for an invalid content.
func (s *Inventory) Addresses(content []byte) map[string]string {
	inv, err := inventory.Parse(s.path, content)
	if err != nil {
		return nil
	}
	addresses := map[string]string{}
	for _, m := range membersOf(inv, s.image.Parameters) {
		addresses[m.mac] = m.host
	}
	return addresses
}
