package inventory

import "strings"

// SharedHostname is a machine whose node has the hostname of an earlier one.
type SharedHostname struct{ Machine, Earlier *Machine }

// Problem describes it.
func (s SharedHostname) Problem() string {
	return s.Machine.Name + " has the same hostname as " + s.Earlier.Name
}

// SharedHostnames must be called after [Inventory.Check]. They are no mistakes of the file, because such a cluster may
// run.
func (inv *Inventory) SharedHostnames() []SharedHostname {
	var all []SharedHostname
	hostnames := unique{}
	for i := range inv.Machines {
		m := &inv.Machines[i]
		if m.Config.Network == nil || m.Config.Network.Hostname == "" {
			continue
		}
		if other := hostnames.add(strings.ToLower(m.Config.Network.Hostname), m); other != nil {
			all = append(all, SharedHostname{m, other})
		}
	}
	return all
}
