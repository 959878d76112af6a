package machines

import (
	"cmp"
	"context"
	"fmt"
	"slices"

	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/clusterdir"
	"github.com/strongroom/strongroom/internal/clusterdir/derived"
	"github.com/strongroom/strongroom/internal/clusterdir/inventory"
	"github.com/strongroom/strongroom/internal/clusterdir/keys"
	"github.com/strongroom/strongroom/internal/node"
)

// ForNewMachines returns the inventory from which this run starts machines, with the keys as they are now. Once the cluster
// has existed, none of them can initialise another one.
func (s *Inventory) ForNewMachines(r *clusterdir.Run) (*inventory.Inventory, error) {
	v, err := s.variantFor(r)
	if err != nil {
		return nil, err
	}
	return s.render(v)
}

// ForComparison is [Inventory.ForNewMachines] without options, in the form of the applied settings.
func (s *Inventory) ForComparison() (*inventory.Inventory, error) {
	v, err := s.variantFor(&clusterdir.Run{Dir: s.dir})
	if err != nil {
		return nil, err
	}
	v.isCompared = true
	return s.render(v)
}

func (s *Inventory) variantFor(r *clusterdir.Run) (v variant, err error) {
	record, err := r.Dir.Record()
	if err != nil {
		return v, err
	}
	switch {
	case r.Options.Restore != "":
		v.purpose = toRestore
	case record.ClusterID != "":
		v.purpose = toJoin
	default:
		v.founder, _ = s.nextFounder() // Facts reports the error, which must not keep a cluster from being revived.
	}
	v.keys, err = keys.ForNodes(s.dir)
	return v, err
}

// NodeConfig implements [clusterdir.Provider]. The founder keeps its bootstrap block until its file changes for another reason.
func (s *Inventory) NodeConfig(_ context.Context, r *clusterdir.Run, n clusterdir.Node) ([]byte, error) {
	i := slices.IndexFunc(s.Written.Machines, func(m inventory.Machine) bool { return m.Address == n.InventoryAddress() })
	if i < 0 {
		return nil, nil
	}
	v, err := s.variantFor(r)
	if err != nil {
		return nil, err
	}
	staying, err := s.render(v)
	if err != nil {
		return nil, err
	}
	v.leaving = leavingMembers(staying, n)
	inv, err := s.render(v)
	if err != nil {
		return nil, err
	}
	wanted := inv.Machines[i].NodeHCL
	mayStillInitialise := v.purpose == toStart && !derived.IsInitialised(n)
	if !n.Answers() || runs(n, wanted) || mayStillInitialise {
		return wanted, nil
	}
	for _, f := range s.possibleFounders() {
		first, err := s.render(variant{keys: v.keys, founder: f})
		if err == nil && runs(n, first.Machines[i].NodeHCL) {
			return first.Machines[i].NodeHCL, nil
		}
	}
	return wanted, nil
}

func runs(n clusterdir.Node, nodeHCL []byte) bool {
	return n.Status.ConfigDigest == node.Digest(nodeHCL)
}

// possibleFounders includes the present holders, because the record may not have been committed. An error costs only a reload.
func (s *Inventory) possibleFounders() []founder {
	next, _ := s.nextFounder()
	if !s.derivesBootstrap() {
		return []founder{next}
	}
	recorded, _ := s.recordedFounder()
	return []founder{recorded, next}
}

// leavingMembers returns the hosts that a node must admit until they have been removed from the cluster.
func leavingMembers(staying *inventory.Inventory, n clusterdir.Node) []string {
	if !n.Answers() || n.Status.Members == nil {
		return nil
	}
	var hosts []string
	for _, listed := range n.Status.Members.List {
		admits := func(m inventory.Machine) bool { return !excludes(m.Config.Firewall.ClusterPeers, listed.Host) }
		if listed.NodeID != n.Status.NodeID && !slices.ContainsFunc(staying.Machines, admits) {
			hosts = append(hosts, listed.Host)
		}
	}
	return unique(hosts)
}

// render keeps its results, because a run asks for each node in each round.
func (s *Inventory) render(v variant) (*inventory.Inventory, error) {
	key := fmt.Sprintf("%#v %t", v, s.dir.IsCopy())
	if known, found := s.rendered.Load(key); found {
		return known.(*inventory.Inventory), nil
	}
	inv, err := s.parse(s.Content, v)
	if err != nil {
		return nil, err
	}
	s.rendered.Store(key, inv)
	return inv, nil
}

// Earlier reads and checks an earlier content of the inventory.
func (s *Inventory) Earlier(content []byte) (*inventory.Inventory, error) {
	settings, err := keys.ForNodes(s.dir)
	if err != nil {
		return nil, err
	}
	return s.parse(content, variant{keys: settings})
}

func (s *Inventory) parse(content []byte, v variant) (*inventory.Inventory, error) {
	inv, err := inventory.Parse(s.path, content)
	if err != nil {
		return nil, err
	}
	inv.Complete = derivation{v, membersOf(inv, s.image.Parameters), isAdopted(content), inv.AdmitOperators, s.credentialVersions(inv)}.complete
	inv.Adjust = adjustment(v.purpose, s.dir.IsCopy())
	if _, err := inv.Check(s.image); err != nil {
		return nil, cmp.Or(s.missingSource(inv, v), err)
	}
	return inv, nil
}

// missingSource explains a node.hcl that is incomplete because there is nothing to derive a setting from. It may return nil.
func (s *Inventory) missingSource(inv *inventory.Inventory, v variant) error {
	for _, m := range inv.Machines {
		root := parseDocument(inv.Stated(&m)).root
		lacksRecipient := func(block string) bool { return root.has(block) && len(root.child(block).list("recipients")) == 0 }
		switch {
		case root != nil && m.Address == "" && !root.has("api_addr"):
			return hints.With(fmt.Errorf("%s:%d: %s has no address", s.path, m.Line(), m.Name), `add a line such as address = "10.1.0.11/24"`)
		case lacksRecipient("snapshot") && v.keys.Backup.Present == "":
			return s.missingFile(clusterdir.BackupPublicKey)
		case lacksRecipient("recovery") && v.keys.Recovery.Present == "":
			return s.missingFile(clusterdir.RecoveryPublicKey)
		}
	}
	return nil
}

func (s *Inventory) missingFile(name string) error {
	return hints.With(fmt.Errorf("%s lists no recipients, and %s is missing", s.path, s.dir.Path(name)),
		"restore the list or the file from version control")
}
