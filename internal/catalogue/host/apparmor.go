package host

// AppArmorProfile is one profile that the kernel has loaded.
type AppArmorProfile struct {
	Name string `json:"name"`
	Mode string `json:"mode"` // "enforce", "complain", "kill", "unconfined", "prompt"
	// Digest is the kernel's own over the compiled policy as it was loaded: "sha256:…", or "sha1:…" of
	// kernels before 6.8, in hex. Empty when the kernel keeps no such digest.
	Digest string `json:"digest,omitempty"`
}

// AppArmor answers ErrNotRunning.
func (NotRunning) AppArmor() ([]AppArmorProfile, error) { return nil, ErrNotRunning }
