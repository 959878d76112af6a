package rollout

// Replacement says how a rollout gets new machines.
type Replacement struct {
	// Add is a shell command that starts one machine. If it is set, each new node joins before an old one is removed.
	Add string
	// Destroy is a program and its arguments. Without Add, it also starts the successor of the machine that it destroys.
	Destroy []string
	// NodeConfig is the path of the new machines' node.hcl, which no member may have yet. It may be empty.
	NodeConfig string
}
