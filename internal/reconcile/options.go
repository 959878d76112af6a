package reconcile

import "github.com/strongroom/strongroom/internal/clusterdir"

// optionSet names options that ask for one action, and not for a state. A run uses each of them once.
type optionSet int

const (
	updateOption   optionSet = 1 << iota // --update
	machineOptions                       // --replace-machine and --restore
	keyOption                            // --replace-key
)

// removedFrom returns the options that are left.
func (used optionSet) removedFrom(o clusterdir.Options) clusterdir.Options {
	if used&updateOption != 0 {
		o.Update = false
	}
	if used&machineOptions != 0 {
		o.Replace = nil
		o.Restore = ""
	}
	if used&keyOption != 0 {
		o.ReplaceKey = ""
	}
	return o
}

// usedOptions returns those that are done with when the plan has been carried out.
func (p *planner) usedOptions() optionSet {
	switch {
	case p.mode == changing, p.mode == restoring, p.replaces():
		return updateOption | machineOptions | keyOption
	case p.mode == replacingKeys && p.isRequested:
		return keyOption
	}
	return 0
}

// use notes that options are used up. The work that follows gets a run without them.
func (u *up) use(options optionSet) {
	u.used |= options
	u.setOptions(u.used.removedFrom(u.Options))
}

func (u *up) setOptions(o clusterdir.Options) {
	u.Run = u.With(o)
	u.unsealer.run = u.Run
}
