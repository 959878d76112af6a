package rehearse

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"filippo.io/age"
	"github.com/hashicorp/vault/api"

	"github.com/strongroom/strongroom/internal/agent/operator/messages"
	"github.com/strongroom/strongroom/internal/base/digest"
	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/cluster/raftdata"
	"github.com/strongroom/strongroom/internal/cluster/snapshot"
	"github.com/strongroom/strongroom/internal/node/reference"
	"github.com/strongroom/strongroom/internal/operate/restore"
)

// Options of a restore test.
type Options struct {
	Archive    string             // path of the archive, encrypted or not
	Identities []age.Identity     // to decrypt the archive
	Program    string             // path of the Vault or OpenBao binary
	Config     string             // HCL with the seal block of the cluster
	UnsealKeys []reference.Secret // of the cluster, up to its threshold; with auto-unseal, only a Command needs them
	Canary     string             // path of a secret to read from the restored server, in isolation; empty: none
	Token      reference.Secret   // token of the cluster that may read the canary
	Directory  string             // for the server's storage, which needs up to four times the size of the archive; empty: os.TempDir
	Node       Node               // whose limits apply
	Timeout    time.Duration      // timeout of the whole test
	Print      func(string)
	Now        func() time.Time
	// MayStaySealed makes it no failure if there are too few shares for the seal shamir, and no secret is read. The result says so.
	MayStaySealed bool
	// Shares returns the shares at hand that belong to the restored data. It may be nil.
	Shares      func(cluster string, data raftdata.Keys) ([]messages.Share, error)
	Environment []string // from which the server gets what its seal needs; nil: that of this process
	// SealPlugins may be nil.
	SealPlugins SealPlugins
	// Command is run while the backup is open, without the timeout. That is no test, so it has no result. It may be nil.
	Command *Command
}

// ErrNoSeal means that the archive has an auto-unseal, and that [Options.Config] does not describe it.
var ErrNoSeal = errors.New("the test was not given that seal")

const sharesHint = "give it as many as the threshold, with imagebuild snapshot rehearse --share-dir DIR --share-identity FILE, or " +
	"imagebuild snapshot rehearse --unseal-keys FILE"

// Run restores the archive, and changes nothing outside its temporary server. That is a standby, or else isolated.
//
// If the result has a time, it belongs beside the archive, also with an error: then the archive could not be restored. A result
// without a time means that the test itself failed, which says nothing about the archive.
func Run(ctx context.Context, o Options) (snapshot.Rehearsal, error) {
	r := &run{Options: o}
	if o.Command != nil {
		return snapshot.Rehearsal{}, r.runCommand(ctx)
	}
	ctx, cancel := context.WithTimeout(ctx, o.Timeout)
	defer cancel()
	if err := r.prepare(ctx); err != nil {
		return r.result(ctx, err)
	}
	defer r.server.stop()
	began := o.Now()
	err := r.restoreAsStandby(ctx)
	if err == nil && o.Canary != "" {
		err = r.readCanary(ctx)
	}
	r.out.Seconds = o.Now().Sub(began).Seconds()
	if errors.Is(ctx.Err(), context.Canceled) { // An interruption says nothing about the archive.
		return snapshot.Rehearsal{}, context.Cause(ctx)
	}
	return r.result(ctx, err)
}

type run struct {
	Options
	known         snapshot.Checked
	settings      settings
	server        *server
	limits        limits
	token         reference.Secret // of the temporary cluster
	temporaryKeys raftdata.Keys
	out           snapshot.Rehearsal
	// hasKeys means that the server was given all that it needs to decrypt the data.
	hasKeys bool
	// missingPlugin is why the server has got no plugin for a seal.
	missingPlugin error
}

func (r *run) hasAutoSeal() bool   { return r.known.Content.Seal != "shamir" }
func (r *run) readsSecrets() bool  { return r.Canary != "" || r.Command != nil }
func (r *run) acceptsSealed() bool { return r.MayStaySealed && !r.readsSecrets() }

// archiveError is an error caused by the archive, rather than by the test.
type archiveError struct{ error }

func (b *archiveError) Unwrap() error { return b.error }

func ofArchive(err error) error {
	if err == nil {
		return nil
	}
	return &archiveError{err}
}

// result completes the result. It is empty if the error was not caused by the archive.
func (r *run) result(ctx context.Context, err error) (snapshot.Rehearsal, error) {
	var about *archiveError
	if err != nil && !errors.As(err, &about) {
		return snapshot.Rehearsal{}, err
	}
	if cause := r.localCause(ctx, err); cause != "" {
		return snapshot.Rehearsal{}, hints.With(fmt.Errorf("the restore test has failed on this computer (%s), which says nothing about the backup: %w", cause, err),
			"make room, allow more time, or rehearse on another computer")
	}
	r.out.Schema, r.out.Archive, r.out.At = snapshot.RehearsalSchema, filepath.Base(r.Archive), r.Now().UTC().Truncate(time.Second)
	if r.known.Manifest != nil {
		r.out.SHA256 = r.known.Manifest.Encrypted.SHA256
	} else if f, failed := os.Open(r.Archive); failed == nil {
		// Without the timeout of ctx, which may be why the test has failed.
		r.out.SHA256, _, _ = digest.Of(context.WithoutCancel(ctx), f)
		f.Close()
	}
	if err != nil {
		r.out.Error = hints.Render(err)
	}
	if err != nil && !r.hasKeys {
		r.out.Sealed = "the restore test has failed before the unsealing"
	}
	return r.out, err
}

// prepare verifies the archive, and starts an empty server.
func (r *run) prepare(ctx context.Context) (err error) {
	if r.limits, err = r.Node.limits(); err != nil {
		return err
	}
	var strange *age.NoIdentityMatchError
	if r.known, err = snapshot.CheckFile(r.Archive, r.Identities); err != nil {
		if errors.Is(err, os.ErrNotExist) || errors.Is(err, os.ErrPermission) || errors.As(err, &strange) || len(r.Identities) == 0 {
			return err
		}
		return &archiveError{err}
	}
	content := r.known.Content
	if content == nil {
		return hints.With(fmt.Errorf("%s is encrypted", r.Archive), "decrypt it with --identity FILE, the private key of a recipient")
	}
	r.Print(fmt.Sprintf("%s: valid snapshot, seal %s", r.Archive, sealOf(*content)))
	if err := r.checkUnsealing(); err != nil {
		return err
	}
	id, err := product(ctx, r.Program)
	if err != nil {
		return err
	}
	if m := r.known.Manifest; m != nil && m.Server != id {
		return hints.With(fmt.Errorf("the snapshot is from %s, but %s is %s", m.Server, r.Program, id),
			"name a binary of the same server with imagebuild snapshot rehearse --server FILE")
	}
	r.Program, err = absoluteProgram(r.Program)
	if err != nil {
		return err
	}
	if r.readsSecrets() {
		if err := r.checkIsolation(ctx); err != nil {
			return err
		}
	}
	if r.Environment == nil {
		r.Environment = os.Environ()
	}
	// With the archive's seal, the server would become active as soon as it had the data.
	r.server = &server{product: id, program: r.Program, limits: r.limits.listener, more: r.settings.support, environment: r.Environment}
	if err := r.server.start(ctx, r.Directory); err != nil {
		return err
	}
	if err := r.initialize(ctx); err != nil {
		r.server.stop()
		return err
	}
	if id == "openbao" {
		r.missingPlugin = r.addSealPlugins(ctx)
	}
	return nil
}

// checkUnsealing refuses a test that lacks the means to unseal the data.
func (r *run) checkUnsealing() (err error) {
	r.settings, err = parseSettings(r.Config)
	if err != nil {
		return err
	}
	if len(r.settings.ignored) > 0 {
		r.Print("the temporary server gets only the seal, and not " + strings.Join(r.settings.ignored, ", "))
	}
	seal := r.known.Content.Seal
	hasNoShares := len(r.UnsealKeys) == 0 && r.Shares == nil
	switch {
	case r.hasAutoSeal() && !slices.Contains(r.settings.types, seal):
		return hints.With(fmt.Errorf("the snapshot needs the seal %s, but %w", seal, ErrNoSeal),
			"pass the seal block of the cluster with imagebuild snapshot rehearse --config FILE")
	case !r.hasAutoSeal() && hasNoShares && !r.acceptsSealed():
		return hints.With(errors.New("the snapshot needs the cluster's unseal keys (seal shamir)"), sharesHint)
	}
	return nil
}

func absoluteProgram(name string) (string, error) {
	path, err := exec.LookPath(name)
	if err != nil {
		return "", err
	}
	return filepath.Abs(path)
}

func sealOf(c snapshot.Content) string {
	if c.KeyID == "" {
		return c.Seal
	}
	return c.Seal + ", key " + c.KeyID
}

// initialize initialises the temporary cluster, which the restore overwrites. Nobody needs its keys.
func (r *run) initialize(ctx context.Context) error {
	sys := r.server.client.Sys()
	made, err := sys.InitWithContext(ctx, &api.InitRequest{SecretShares: 1, SecretThreshold: 1})
	if err != nil {
		return hints.With(fmt.Errorf("cannot initialise the temporary server: %w", err), r.server.log.last())
	}
	if err := r.noteTemporaryKeys(ctx); err != nil {
		return err
	}
	if _, err := sys.UnsealWithContext(ctx, made.KeysB64[0]); err != nil {
		return fmt.Errorf("cannot unseal the temporary server: %w", err)
	}
	r.server.client.SetToken(made.RootToken)
	r.token = reference.NewSecret([]byte(made.RootToken))
	health, err := r.server.awaitActive(ctx)
	if err != nil {
		return err
	}
	r.out.Version = health.Version
	return nil
}

// noteTemporaryKeys restarts the server, which locks its database.
func (r *run) noteTemporaryKeys(ctx context.Context) (err error) {
	if err := r.server.halt(); err != nil {
		return err
	}
	r.temporaryKeys, err = r.server.requiredKeys()
	if err != nil {
		return err
	}
	return r.server.launch(ctx)
}

// upload restores the archive as imagebuild snapshot restore does on a node. The server seals itself, because it has other keys.
func (r *run) upload(ctx context.Context) error {
	ctx, cancel := r.server.alive(ctx)
	defer cancel()
	r.Print("restoring it in a temporary server on this computer, which changes no cluster")
	ofServer := func(line string) { r.Print("temporary server: " + line) }
	restored, err := restore.Run(ctx, restore.Options{Archive: r.Archive, Identities: r.Identities, Address: r.server.client.Address(), Token: r.token,
		Transport: &http.Transport{DialContext: r.server.dial}, AnySeal: true, Patience: r.Timeout, Print: ofServer})
	if err != nil {
		message := hints.Line(err) // its hints are about a node
		return hints.With(errors.New(message), r.server.log.last())
	}
	r.Print(fmt.Sprintf("a node needs up to %s free on its data partition to restore this backup", restore.Size(restored.Room)))
	if err := r.limits.allow(restored); err != nil {
		return err
	}
	// The temporary server declares no devices, because they would write to the real receivers.
	return restore.CheckAudit(r.Node.Audit, r.known.Manifest, r.Print)
}
