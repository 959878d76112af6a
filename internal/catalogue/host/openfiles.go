package host

// OpenFile is a file that a process holds open.
type OpenFile struct {
	PID          int    `json:"pid"`
	Name         string `json:"name"` // of the process
	ControlGroup string `json:"control_group"`
	Path         string `json:"path,omitempty"`       // in the process's mount namespace
	Unreadable   string `json:"unreadable,omitempty"` // why the process's files could not be listed
}

// OpenFiles answers ErrNotRunning.
func (NotRunning) OpenFiles(string) ([]OpenFile, error) { return nil, ErrNotRunning }
