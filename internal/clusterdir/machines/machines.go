package machines

import (
	"bytes"
	"context"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/base/text"
	"github.com/strongroom/strongroom/internal/clusterdir"
	"github.com/strongroom/strongroom/internal/clusterdir/inventory"
	"github.com/strongroom/strongroom/internal/node"
	"github.com/strongroom/strongroom/internal/node/validate"
)

// adoptedMark is a comment in the inventory of an adopted cluster. A missing bootstrap block would not do, because the
// first machine of any cluster can be removed.
const adoptedMark = "# strongroom: adopted"

// Inventory implements [clusterdir.Provider].
type Inventory struct {
	// Written is the inventory as it is in the file. New machines are started from [Inventory.ForNewMachines].
	Written *inventory.Inventory
	Content []byte // of the file

	image   validate.Image
	joining *inventory.Inventory // without the bootstrap block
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
	s := &Inventory{Content: content, image: image}
	s.Written, err = s.Parse(path, content, nil)
	if err != nil {
		return nil, err
	}
	if err := s.check(dir); err != nil {
		return nil, err
	}
	s.joining, err = s.Parse(path, content, withoutBootstrap)
	return s, err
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

// CheckRun returns an error if a run names an unknown machine, or if the file is no longer the one that was opened, which
// the run would take for applied.
func (s *Inventory) CheckRun(r *clusterdir.Run) error {
	now, err := text.ReadFileUpTo(s.Written.Path, inventory.MaxSize)
	if err != nil {
		return err
	}
	if !bytes.Equal(now, s.Content) {
		return hints.With(fmt.Errorf("%s has changed since this command began", s.Written.Path), "run imagebuild up again to apply that change")
	}
	_, err = s.Written.Select(r.Options.Replace...)
	return err
}

// Parse reads and checks the content of an inventory. adjust may be nil.
func (s *Inventory) Parse(path string, content []byte, adjust func([]byte) []byte) (*inventory.Inventory, error) {
	inv, err := inventory.Parse(path, content)
	if err != nil {
		return nil, err
	}
	inv.Adjust = adjust
	_, err = inv.Check(s.image)
	return inv, err
}

// ForNewMachines returns the inventory from which this run starts machines. Once the cluster has existed, none of them can
// initialise another one.
func (s *Inventory) ForNewMachines(r *clusterdir.Run) (*inventory.Inventory, error) {
	record, err := r.Dir.Record()
	switch {
	case err != nil:
		return nil, err
	case r.Options.Restore != "":
		return s.Parse(s.Written.Path, s.Content, forRestore)
	case record.ClusterID != "":
		return s.joining, nil
	}
	return s.Written, nil
}

// Cluster implements [clusterdir.Provider].
func (s *Inventory) Cluster() clusterdir.Cluster {
	first := s.Written.Machines[0].Config
	return clusterdir.Cluster{
		Name:         first.ClusterName,
		Hostname:     first.IssuerNames[0],
		Size:         len(s.Written.Machines),
		AuthMount:    first.Auth.Mount,
		Seal:         s.seal(),
		NeedsHolders: first.Seal.Type == "shamir",
		Adopted:      bytes.Contains(s.Content, []byte(adoptedMark)),
	}
}

// Locate implements [clusterdir.Provider].
func (s *Inventory) Locate(context.Context, *clusterdir.Run) (clusterdir.Location, error) {
	location := clusterdir.Location{Names: map[string]string{}}
	for _, m := range s.Written.Machines {
		location.Nodes = append(location.Nodes, m.Address)
		location.Names[m.Address] = m.Name
	}
	return location, nil
}

// NodeConfig implements [clusterdir.Provider]. The first node keeps its bootstrap block until its file changes for another reason.
func (s *Inventory) NodeConfig(_ context.Context, r *clusterdir.Run, n clusterdir.Node) ([]byte, error) {
	i := s.indexOf(n)
	if i < 0 {
		return nil, nil
	}
	written := s.Written.Machines[i].NodeHCL
	if n.Answers() && n.Status.ConfigDigest == node.Digest(written) {
		return written, nil
	}
	inv, err := s.ForNewMachines(r)
	if err != nil {
		return nil, err
	}
	return inv.Machines[i].NodeHCL, nil
}

func (s *Inventory) indexOf(n clusterdir.Node) int {
	return slices.IndexFunc(s.Written.Machines, func(m inventory.Machine) bool { return m.Address == n.Host() })
}
