package rack

// The remedies in this file differ between the rack commands and imagebuild up, which sets [Rack.Dir].

// replaceCommand returns the command that erases a machine and installs it again.
func (r *Rack) replaceCommand(name string) string {
	if r.Dir != "" {
		return r.Dir.Command("up", "--replace-machine", name)
	}
	return "imagebuild rack replace " + name
}

// inUseHint is for a machine that is on, and whose node does not answer.
func (r *Rack) inUseHint() string {
	const hint = "check that this computer can reach that address; if the machine's console shows that it is not in use, " +
		"shut it down there"
	if r.Dir != "" {
		return hint
	}
	return hint + ", or cut its power with imagebuild rack up --restart"
}

// connectionHint is for a request to the cluster that has failed.
func (r *Rack) connectionHint() string {
	if r.Dir != "" {
		return "check the cluster with " + r.Dir.Command("status")
	}
	return "check VAULT_ADDR, VAULT_CACERT and VAULT_TOKEN"
}

// wrongClusterHint is for a server that belongs to another cluster than the machines.
func (r *Rack) wrongClusterHint() string {
	if r.Dir != "" {
		return "check the addresses and cluster_name in " + r.Inventory.Path
	}
	return "check that VAULT_ADDR names the machines' cluster"
}
