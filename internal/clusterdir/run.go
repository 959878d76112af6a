package clusterdir

import (
	"context"
	"io"
	"strings"
	"sync"
	"time"

	"github.com/strongroom/strongroom/internal/agent/operator"
	"github.com/strongroom/strongroom/internal/base/alias"
	"github.com/strongroom/strongroom/internal/base/progress"
	"github.com/strongroom/strongroom/internal/operate/holder"
	"github.com/strongroom/strongroom/internal/operate/nodeclient"
	"github.com/strongroom/strongroom/internal/operate/vaultclient"
)

// Run is one person's use of a directory.
type Run struct {
	Dir      Directory
	Provider Provider
	Access   Access
	// Platforms open further copies of the directory.
	Platforms []Platform
	// AsStranger means that only what every clone has may count: no credentials of the environment, and no backups of this computer.
	AsStranger bool
	// Options never change. [Run.With] gives other ones to a part of the work.
	Options Options
	// Image is the image that the steps of a plan give to the nodes. It is set once the plan has been made, and again by a bake.
	Image Image
	// Attended means that a person follows the run, and can act while it waits.
	Attended bool
	// OwnFile returns the path of a file about this cluster that stays on this computer, outside the directory. It may be nil.
	OwnFile func(name string) (string, error)
	// Program is the path of imagebuild.
	Program string
	// Say shows a sentence, and makes it printable. Calls may overlap.
	Say func(string)
	// Names gets the names, addresses and ids of the nodes, for all that is shown. It may be nil.
	Names *alias.Table
	// Output gets what the commands print.
	Output io.Writer
	// Progress shows what a step waits for. It may be nil.
	Progress *progress.Display

	// StoreCAs are trusted for object stores, beside the CAs that the directory names. They are in PEM, and may be empty.
	StoreCAs []byte

	memory *memory
}

// memory is what a run has learnt. The runs that [Run.With] returns share it.
type memory struct {
	observations                     observations
	said, storeTimeouts, intactFiles sync.Map
}

// makingMemory lets callers write a run as a literal, and use it from several goroutines.
var makingMemory sync.Mutex

func (r *Run) shared() *memory {
	makingMemory.Lock()
	defer makingMemory.Unlock()
	if r.memory == nil {
		r.memory = &memory{}
	}
	return r.memory
}

// With returns the same run with other options.
func (r *Run) With(o Options) *Run {
	shared := r.shared()
	other := *r
	other.memory = shared
	other.Options = o
	return &other
}

// StoreTimeouts has the error of each object store that has not answered in time, by its name.
func (r *Run) StoreTimeouts() *sync.Map { return &r.shared().storeTimeouts }

// IntactFiles has the real path of each archive that a stranger's run has read completely.
func (r *Run) IntactFiles() *sync.Map { return &r.shared().intactFiles }

// Options are what the command line asks for beyond the directory.
type Options struct {
	Update  bool     // take the fixes of Debian and of the server
	Replace []string // the machines to erase and start afresh
	// ReplaceKey names keys that up does not replace by itself. Package keys has the values.
	ReplaceKey string
	// Restore is an archive or a directory of archives. While it is set, a platform starts only one machine, which has no
	// bootstrap block and admits this computer to its uninitialised server. Earlier machines may be gone for good.
	Restore string
	// AllowOutdated applies the directory although that undoes changes which this copy has not seen.
	AllowOutdated bool
	// NoBackup lets a change go on if the backup before it fails, and a first start if this computer cannot use the store.
	NoBackup bool
	// Destroy means that the command is destroy, and not up.
	Destroy bool
	// DeleteBackups lets destroy delete the backups and the seal's key too.
	DeleteBackups bool
	// Timeout limits each wait that sees no progress.
	Timeout time.Duration
}

// RisksBackup reports whether the admin goes on without a new backup, or has chosen the archive that counts.
func (o Options) RisksBackup() bool { return o.NoBackup || o.Restore != "" }

// SayOnce is Say for a sentence that several steps or polls may come upon.
func (r *Run) SayOnce(sentence string) {
	if _, repeated := r.shared().said.LoadOrStore(sentence, true); !repeated {
		r.Say(sentence)
	}
}

// IsAdmin reports whether the person of the run is an admin.
func (r *Run) IsAdmin() bool {
	_, role := r.Access.Person()
	return role == operator.Admin
}

// UpCommand returns a command line of up for a message. It repeats --restore, without which a restore does not go on.
func (r *Run) UpCommand(flags ...string) string {
	if r.Options.Restore != "" {
		flags = append(flags, "--restore", r.Options.Restore)
	}
	return r.Dir.Command("up", flags...)
}

// RepeatWith returns the command line of this run with one more flag.
func (r *Run) RepeatWith(flag string) string {
	var flags []string
	if r.Options.Update {
		flags = append(flags, "--update")
	}
	if len(r.Options.Replace) > 0 {
		flags = append(flags, "--replace-machine", strings.Join(r.Options.Replace, ","))
	}
	if r.Options.ReplaceKey != "" {
		flags = append(flags, "--replace-key", r.Options.ReplaceKey)
	}
	if r.Options.AllowOutdated {
		flags = append(flags, "--allow-outdated")
	}
	if r.Options.NoBackup {
		flags = append(flags, "--no-backup")
	}
	if r.Options.Destroy {
		return r.DestroyCommand(append(flags, flag)...)
	}
	return r.UpCommand(append(flags, flag)...)
}

// DestroyCommand returns a command line of destroy for a message. It repeats --delete-backups.
func (r *Run) DestroyCommand(flags ...string) string {
	if r.Options.DeleteBackups {
		return r.Dir.Command("destroy", append([]string{"--delete-backups"}, flags...)...)
	}
	return r.Dir.Command("destroy", flags...)
}

// ReplaceHint is the remedy for a machine that is beyond repair.
func (r *Run) ReplaceHint(name string) string {
	return "to give it up and create a new machine, run " + r.UpCommand("--replace-machine", name)
}

// Image describes the image of a directory.
type Image struct {
	Version string `json:"version,omitempty"`
	// RootHash is empty if the directory has changed since the last bake.
	RootHash string `json:"root_hash,omitempty"`
	// Inputs is the digest of what the image was baked from.
	Inputs string `json:"inputs,omitempty"`
}

// The roles with which people log in to the server.
const (
	AdminLogin      = "admins"
	BreakGlassLogin = "break-glass"
	RolloutLogin    = "rollout" // lasts for hours
)

// Provisioner is the role of a directory's user who logs in to the server with the provisioner's policy. To the operator's
// API, that user is a reader.
const Provisioner operator.Role = "provisioner"

// ProvisionerLogins begins the names of the roles with which the provisioners log in.
const ProvisionerLogins = "strongroom-provisioner-"

// ProvisionerLogin returns the role of one provisioner, as the server spells it.
func ProvisionerLogin(name string) string { return ProvisionerLogins + strings.ToLower(name) }

// Access is what one person may do with a directory and its cluster.
type Access interface {
	// Person returns the name and the role. Only an admin can use the private keys, and log in.
	Person() (name string, role operator.Role)
	Identity() *holder.Identity
	// Connect brings the person's context up to date, and opens it. It connects to nothing.
	Connect(Cluster, Location) (*nodeclient.Session, error)
	// Environment returns the variables with which a command uses that context, and the private keys if asked.
	Environment(withKeys bool) ([]string, error)
	// Login logs in at a node of the view that serves.
	Login(ctx context.Context, v View, role string) (*Login, error)
	// Server returns a connection without a token to the server of a node of the view.
	Server(View) (vaultclient.Connection, error)
	// ReadSecret and WriteSecret take the name of an encrypted file in [KeysDir], such as [BackupKey].
	ReadSecret(name string) ([]byte, error)
	WriteSecret(name string, content []byte) error
}

// Login is a token of the server.
type Login struct {
	// Client turns to the other members when its node fails.
	Client *vaultclient.Client
	// Environment contains VAULT_ADDR, VAULT_TOKEN and what else Vault's client needs, as NAME=VALUE.
	Environment []string
	// Close revokes the token.
	Close func()
}
