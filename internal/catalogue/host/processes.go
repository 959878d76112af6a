package host

// ProcessSummary is the part of a process that is read for all of them.
type ProcessSummary struct {
	PID          int      `json:"pid"`
	Parent       int      `json:"parent"` // 2 is kthreadd: the kernel itself started the program
	Name         string   `json:"name"`   // chosen by the process; unprintable characters are "?"
	UID          uint64   `json:"uid"`    // effective
	ControlGroup string   `json:"control_group"`
	Environment  []string `json:"environment,omitempty"` // names only, sorted
	// Secrets lists where something looks like a secret, without the secret: "argument 3: a Vault token",
	// "environment X: a Vault token".
	Secrets []string `json:"secrets,omitempty"`
	// InCommand describes a secret of the server anywhere in the command line, also behind sudo or in a shell's script.
	InCommand string `json:"in_command,omitempty"`
	// Unreadable is the error when something of this process could not be read.
	Unreadable string `json:"unreadable,omitempty"`
}

// Processes answers ErrNotRunning.
func (NotRunning) Processes() ([]ProcessSummary, error) { return nil, ErrNotRunning }
