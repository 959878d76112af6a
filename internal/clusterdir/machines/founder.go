package machines

import (
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"slices"
	"strings"

	"github.com/strongroom/strongroom/internal/base/agekey"
	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/base/stored"
	"github.com/strongroom/strongroom/internal/cluster/keyshares"
	"github.com/strongroom/strongroom/internal/clusterdir"
	"github.com/strongroom/strongroom/internal/clusterdir/derived"
	"github.com/strongroom/strongroom/internal/clusterdir/inventory"
	"github.com/strongroom/strongroom/internal/clusterdir/keys"
	"github.com/strongroom/strongroom/internal/node"
)

// FounderFile records the machine whose seed contains the bootstrap block. No edit of the inventory gives that block to a
// second machine, and no later change of the holders alters the founder's node.hcl.
const FounderFile = "bootstrap.state"

var founderFormat = stored.Format[founder]{Schema: "strongroom.bootstrap-state/v1"}

// founder is the machine that initialises the cluster.
type founder struct {
	Name        string           `json:"name"`
	Address     string           `json:"address"`
	MAC         string           `json:"mac"`
	FirstShares keys.FirstShares `json:"first_shares"`
}

// recordedFounder is zero if there is no record. It has the present name of its machine.
func (s *Inventory) recordedFounder() (founder, error) {
	path := s.dir.Path(FounderFile)
	f, err := founderFormat.ReadFile(path)
	if errors.Is(err, fs.ErrNotExist) {
		return founder{}, nil
	}
	if err != nil {
		return founder{}, stored.IfDamaged(err, "restore the file from version control")
	}
	for _, isFounder := range []func(inventory.Machine) bool{
		func(m inventory.Machine) bool { return m.MAC == f.MAC },
		func(m inventory.Machine) bool { return m.Address == f.Address },
		func(m inventory.Machine) bool { return m.Name == f.Name },
	} {
		if i := slices.IndexFunc(s.Written.Machines, isFounder); i >= 0 {
			f.Name = s.Written.Machines[i].Name
			return f, nil
		}
	}
	return founder{}, hints.With(fmt.Errorf("%s at %s may have initialised the cluster, and has no machine block", f.Name, f.Address),
		"if the cluster has served, switch its machines on; otherwise restore the block, or erase that machine and delete "+path)
}

// derivesBootstrap is false for an inventory that states the block, or that must have none.
func (s *Inventory) derivesBootstrap() bool {
	statesBlock := func(m inventory.Machine) bool { return m.Config.Bootstrap != nil }
	return !isAdopted(s.Content) && !slices.ContainsFunc(s.Written.Machines, statesBlock)
}

// nextFounder returns the founder of a cluster that starts now: the recorded machine, or else the first one by name. It is
// zero if no block is derived, and with an error.
func (s *Inventory) nextFounder() (founder, error) {
	if !s.derivesBootstrap() {
		return founder{}, nil
	}
	recorded, err := s.recordedFounder()
	if err != nil {
		return founder{}, err
	}
	shares, err := keys.FirstSharesOf(s.dir)
	if err != nil {
		return founder{}, err
	}
	first := slices.MinFunc(s.Written.Machines, func(a, b inventory.Machine) int { return strings.Compare(a.Name, b.Name) })
	return founder{Name: cmp.Or(recorded.Name, first.Name), FirstShares: shares}, nil
}

func firstSharesOf(b *node.Bootstrap) keys.FirstShares {
	first := keys.FirstShares{Roster: keyshares.Roster{Threshold: b.Threshold}, Provisioner: agekey.Bare(b.Provisioner.Age)}
	for _, share := range b.Shares {
		first.Roster.Holders = append(first.Roster.Holders, keyshares.Holder{Name: share.Name, Key: agekey.Bare(share.Age)})
	}
	return first
}

// RecordSeeds notes which of the named machines gets a seed with a bootstrap block, if any.
func (s *Inventory) RecordSeeds(from *inventory.Inventory, names ...string) error {
	for _, m := range from.Machines {
		if m.Config.Bootstrap != nil && slices.Contains(names, m.Name) {
			f := founder{m.Name, m.Address, m.MAC, firstSharesOf(m.Config.Bootstrap)}
			return founderFormat.WriteFile(s.dir.Path(FounderFile), f, 0o644)
		}
	}
	return nil
}

// ForgetCluster lets a directory whose machines are gone start an empty cluster. The keys and the image stay.
func ForgetCluster(dir clusterdir.Directory) error { return forget(dir, true) }

// AbandonCluster is [ForgetCluster] for a directory that has never had the machines, which may run elsewhere.
func AbandonCluster(dir clusterdir.Directory) error { return forget(dir, false) }

// forget keeps the revision, because the settings are still later than those in any backup that may be restored.
func forget(dir clusterdir.Directory, machinesAreGone bool) error {
	if err := os.RemoveAll(dir.Path(FounderFile)); err != nil {
		return err
	}
	return dir.UpdateRecord(func(r *clusterdir.Record) {
		removed := slices.DeleteFunc(r.Removed, func(id string) bool { return id == r.ClusterID })
		if machinesAreGone && r.ClusterID != "" {
			removed = append(removed, r.ClusterID)
		}
		*r = clusterdir.Record{Image: r.Image, Audit: r.Audit.AsFormer(), Revision: r.Revision, SharedFolder: r.SharedFolder, Removed: removed}
	})
}

// CheckSeed returns an error if a machine that has got its seed would make the first shares for earlier holders. m is from
// [Inventory.ForNewMachines].
func (s *Inventory) CheckSeed(r *clusterdir.Run, v clusterdir.View, m inventory.Machine) error {
	n := v.NodeAt(m.Address)
	canBeReloaded := n.Answers() && n.Status.ConfigDigest != ""
	if m.Config.Bootstrap == nil || canBeReloaded || slices.ContainsFunc(v.Nodes, derived.IsInitialised) {
		return nil
	}
	recorded, _ := s.recordedFounder() // Facts reports the error.
	if recorded.Name != m.Name || recorded.FirstShares.Equal(firstSharesOf(m.Config.Bootstrap)) {
		return nil
	}
	return hints.With(fmt.Errorf("the key holders, the threshold or the first admin have changed since the seed of %s was written", m.Name),
		"if the cluster has served, switch its machines on; otherwise write a new seed with "+r.UpCommand("--replace-machine", m.Name))
}
