package host

// FileCapability implements Host.
func (r *Recorder) FileCapability(path string) (string, error) {
	return recorded(r, "FileCapability", path, func() (string, error) { return r.host.FileCapability(path) })
}

// FileCapability implements Host.
func (r *Recording) FileCapability(path string) (string, error) {
	return replayed[string](r, "FileCapability", path)
}

// Metadata implements Host.
func (r *Recorder) Metadata(path string) (Metadata, error) {
	return recorded(r, "Metadata", path, func() (Metadata, error) { return r.host.Metadata(path) })
}

// Metadata implements Host.
func (r *Recording) Metadata(path string) (Metadata, error) {
	return replayed[Metadata](r, "Metadata", path)
}
