package harden

import (
	"log/slog"

	"github.com/strongroom/strongroom/internal/catalogue/distribution"
	"github.com/strongroom/strongroom/internal/catalogue/overlay"
	"github.com/strongroom/strongroom/internal/image"
)

// Spec has the settings of the hardening.
type Spec struct {
	// Overlay renders the overlay for the detected distribution.
	Overlay func(distribution.Distribution) (*overlay.Tree, error)
	// Programs are installed with mode 0711, owned by root.
	Programs []image.Binary
	// Accounts are the system accounts in the overlay's sysusers.d.
	Accounts []string
	// Name and Version are IMAGE_ID and IMAGE_VERSION in os-release.
	Name, Version string

	// Execute returns the command line that runs a script as root; asRoot is set if the login user is root.
	Execute func(script string, asRoot bool) (string, error)
	// Folder is the directory for uploads; "" for the first writable one of /var/tmp, /tmp and the home directory.
	Folder string
	// Log receives steps at level Info and the machine's output at level Debug.
	Log *slog.Logger
}

// Result describes a hardened machine.
type Result struct {
	Distribution distribution.Distribution
	Report       []byte   // report of hostcheck after the rehearsal, JSON
	Changed      []string // changes on the machine, in order
	Digest       string   // SHA-256 over type, mode, owner and content of all managed files
}

// Failure is an error with the resulting state of the machine.
type Failure struct {
	Err   error
	State string // a sentence
}

func (f *Failure) Error() string { return f.Err.Error() }
func (f *Failure) Unwrap() error { return f.Err }

// States of the machine after a failure.
const (
	stateUntouched = "nothing was changed on the machine"
	statePackages  = "packages may have been installed; users can still log in, also after a reboot"
	stateFiles     = "the machine is partly or completely hardened, but the activation is not armed: users can still log in, also after a reboot, and the gate keeps Vault down (control ssh-absent)"
	stateArmed     = "the activation may be armed: after a shutdown or reboot, login is no longer possible"
)
