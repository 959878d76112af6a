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
