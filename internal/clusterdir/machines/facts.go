package machines

import (
	"fmt"
	"net"
	"slices"
	"strings"

	"github.com/strongroom/strongroom/internal/clusterdir"
	"github.com/strongroom/strongroom/internal/clusterdir/derived"
	"github.com/strongroom/strongroom/internal/clusterdir/inventory"
	"github.com/strongroom/strongroom/internal/node"
)

const agentPort = "9810"

// Facts implements [derived.Source].
func (s *Inventory) Facts() derived.Facts {
	f := s.statedFacts()
	if _, err := s.nextFounder(); err != nil {
		f.Differences = append(slices.Clip(f.Differences), derived.Difference{Err: err, Effect: derived.BlocksFirstStart})
	}
	return f
}

// readFacts returns those that depend only on the inventory.
func (s *Inventory) readFacts() derived.Facts {
	f := derived.Facts{Cluster: s.Cluster().Name, Hostname: s.Cluster().Hostname, Discovery: staticDiscovery}
	members := membersOf(s.Written, s.image.Parameters)
	for i, m := range s.Written.Machines {
		f.Targets = append(f.Targets, net.JoinHostPort(m.Address, agentPort))
		f.Discovery += staticTarget(m.Name, m.Address)
		names, _ := m.Config.FixedNames()
		for _, name := range names {
			f.NodeNames = append(f.NodeNames, derived.NodeName{Name: name, Entry: members[i].networkOf(name)})
		}
		root := parseDocument(s.Written.Stated(&m)).root
		f.Recipients = append(f.Recipients, s.statedRecipients(root.child("snapshot"), derived.Backups)...)
		f.Recipients = append(f.Recipients, s.statedRecipients(root.child("recovery"), derived.RecoveryKeys)...)
		egress := s.statedEgress(m, root)
		if !slices.ContainsFunc(f.Egress, func(other derived.StatedEgress) bool { return other.Place == egress.Place }) {
			f.Egress = append(f.Egress, egress)
		}
		if m.Config.Bootstrap != nil {
			f.FirstShares = append(f.FirstShares, s.statedShares(m, root.line("bootstrap")))
		}
		if statesMembers(root.child("join")) {
			f.Differences = append(f.Differences, s.compareJoin(m, root.line("join"), members)...)
		}
		f.Differences = append(f.Differences, s.compareNetwork(m)...)
	}
	f.Differences = append(f.Differences, s.compareHostnames()...)
	f.Differences = append(f.Differences, s.compareCredentials()...)
	f.Revoked = s.revokedByAll()
	f.SendsOwnCAs = s.sendsOwnCAs()
	return f
}

func (s *Inventory) revokedByAll() []string {
	common := slices.Clone(s.Written.Machines[0].Config.Operator.Revoked)
	for _, m := range s.Written.Machines {
		common = slices.DeleteFunc(common, func(serial string) bool { return !slices.Contains(m.Config.Operator.Revoked, serial) })
	}
	return common
}

const staticDiscovery = "static_configs:\n"

// staticTarget returns a machine's entry in [staticDiscovery].
func staticTarget(name, address string) string {
	return fmt.Sprintf("  - {targets: [%q], labels: {node: %q}}\n", net.JoinHostPort(address, agentPort), name)
}

func (s *Inventory) at(line int) derived.Place { return derived.Place{File: s.path, Line: line} }

func (s *Inventory) statedRecipients(block *section, of derived.Encrypted) []derived.StatedRecipients {
	if block == nil {
		return nil
	}
	return []derived.StatedRecipients{{Place: s.at(block.line("recipients")), Of: of, Keys: block.list("recipients"), GainsPresent: true, LosesRetired: true}}
}

func (s *Inventory) statedEgress(m inventory.Machine, root *section) derived.StatedEgress {
	firewall := root.child("firewall")
	switch {
	case firewall == nil:
		return derived.StatedEgress{Place: s.at(m.Line()), AbsentFrom: "a new firewall block in the node block of the machine"}
	case !firewall.has("egress"):
		return derived.StatedEgress{Place: s.at(root.line("firewall")), AbsentFrom: "the firewall block"}
	}
	entries, isPlain := firewall.literals("egress")
	return derived.StatedEgress{Place: s.at(firewall.line("egress")), Entries: entries, IsExpression: !isPlain}
}

func (s *Inventory) statedShares(m inventory.Machine, line int) derived.StatedShares {
	fix := "correct the bootstrap block, or delete it and keep the threshold in " + s.dir.Path(clusterdir.ThresholdFile)
	return derived.StatedShares{Place: s.at(line), FirstShares: firstSharesOf(m.Config.Bootstrap), Fix: fix}
}

// compareJoin compares a stated join block with the machines. It accepts one that may lead to all of them by other means.
func (s *Inventory) compareJoin(m inventory.Machine, line int, members []member) derived.Differences {
	const fix = "delete the join block, so that up derives it from the machine blocks, or list all machines in it"
	join := m.Config.Join
	var strangers, missing []string
	for _, leader := range join.Leaders {
		if !slices.ContainsFunc(members, func(other member) bool { return other.isAt(leader.Address) }) {
			strangers = append(strangers, node.Host(leader.Address))
		}
	}
	mayBeLoadBalancer := func(host string) bool { return checkAddress(host) != nil }
	if join.AutoJoin != "" || join.SRV != "" || slices.ContainsFunc(strangers, mayBeLoadBalancer) {
		return nil
	}
	for _, other := range members {
		isListed := slices.ContainsFunc(join.Leaders, func(l node.Leader) bool { return other.isAt(l.Address) })
		if !isListed && other.name != m.Name {
			missing = append(missing, other.name+" at "+other.host)
		}
	}
	effect := derived.NeedsEdit
	if couldNotJoin := len(missing) == len(members)-1; couldNotJoin {
		effect = derived.BlocksChanges
	}
	var all derived.Differences
	for _, machine := range missing {
		all = append(all, s.at(line).Differs(effect, fix, "the join block lacks %s", machine))
	}
	if len(strangers) > 0 && !isAdopted(s.Content) {
		all = append(all, s.at(line).Differs(derived.BlocksFirstStart, fix,
			"the join block names %s, where no machine would answer the bootstrap", strings.Join(strangers, ", ")))
	}
	return all
}

// compareNetwork finds a short machine block among long ones that each state a static address.
func (s *Inventory) compareNetwork(m inventory.Machine) derived.Differences {
	statesNetwork := func(other inventory.Machine) bool {
		return !other.Prefix.IsValid() && other.Config.Network != nil && len(other.Config.Network.Interfaces()) > 0
	}
	if !m.Prefix.IsValid() || m.Config.Network != nil || !slices.ContainsFunc(s.Written.Machines, statesNetwork) {
		return nil
	}
	return derived.Differences{s.at(m.Line()).Differs(derived.BlocksChanges,
		"add a network block to the shared node block: see imagebuild help inventory",
		"%s would use DHCP, while other machines have network blocks of their own", m.Name)}
}

// compareHostnames only warns once the cluster has started, because its nodes work all the same.
func (s *Inventory) compareHostnames() derived.Differences {
	const fix = "delete hostname, so that each node gets the name of its machine, or give each its own"
	var all derived.Differences
	for _, shared := range s.Written.SharedHostnames() {
		for _, effect := range []derived.Effect{derived.BlocksFirstStart, derived.NeedsEdit} {
			all = append(all, s.at(shared.Machine.Line()).Differs(effect, fix, "%s", shared.Problem()))
		}
	}
	return all
}
