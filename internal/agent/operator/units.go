package operator

// The units that a diagnosis treats differently from the others.
const (
	BootstrapUnit = "hostcheck-bootstrap.service"
	ConfigureUnit = "hostcheck-configure.service"
	GateUnit      = "hostcheck-gate.service"
)

// UnitStatus is the state of a systemd unit.
type UnitStatus struct {
	Name  string `json:"name"`
	State string `json:"state"`
	// Restarting means that systemd keeps starting the unit after failures, so that its state never becomes "failed".
	Restarting bool `json:"restarting,omitempty"`
	// Stalled means that the bootstrap has run for minutes without a failure.
	Stalled bool `json:"stalled,omitempty"`
	// Error is why the unit fails or waits. The client reads it from the journal, which the worker of the status may not.
	Error string `json:"error,omitempty"`
}

// ReportsItself reports whether the unit's failure has its own field in the status.
func (u UnitStatus) ReportsItself() bool { return u.Name == ConfigureUnit || u.Name == GateUnit }

// Finding says what is wrong with the unit, or returns "".
func (u UnitStatus) Finding() string {
	var finding string
	switch {
	case u.State == "failed":
		finding = u.Name + " has failed"
	case u.Restarting:
		finding = u.Name + " keeps failing"
	case u.Stalled:
		finding = u.Name + " has not finished"
	default:
		return ""
	}
	if u.Error == "" {
		return finding
	}
	return finding + ": " + u.Error
}
