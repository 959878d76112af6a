package rehearse

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"os"
	"path/filepath"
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
	Config     string             // HCL added to the server's configuration: the seal block of the cluster
	UnsealKeys []reference.Secret // of the cluster, up to its threshold; only with seal shamir
	Canary     string             // path of a secret to read from the restored server; empty: none
	Token      reference.Secret   // token of the cluster that may read the canary
	Directory  string             // for the server's storage, which needs up to four times the size of the archive; empty: os.TempDir
	Node       Node               // whose limits apply
	Timeout    time.Duration      // timeout of the whole test
	Print      func(string)
	Now        func() time.Time
	// Passive keeps the restored server from becoming active, so that it revokes no lease and reads no canary. If the keys
	// or the seal at hand cannot unseal it, the result says so, and is no failure.
	Passive bool
	// Shares returns the shares at hand that belong to the restored data. It requires Passive, and may be nil.
	Shares      func(cluster string, data raftdata.Keys) ([]messages.Share, error)
	Environment []string // from which the server gets what its seal needs; nil: that of this process
}

// Run restores the archive. If the result has a time, it belongs beside the archive, also with an error: then the archive could not be restored. A result
// without a time means that the test itself failed, which says nothing about the archive.
func Run(ctx context.Context, o Options) (snapshot.Rehearsal, error) {
	ctx, cancel := context.WithTimeout(ctx, o.Timeout)
	defer cancel()
	r := &run{Options: o}
	if err := r.prepare(ctx); err != nil {
		return r.result(ctx, err)
	}
	defer r.server.stop()
	began := o.Now()
	var err error
	if o.Passive {
		err = r.restorePassively(ctx)
	} else {
		r.hasKeys = true
		err = ofArchive(r.restore(ctx))
	}
	r.out.Seconds = o.Now().Sub(began).Seconds()
	if errors.Is(ctx.Err(), context.Canceled) { // An interruption says nothing about the archive.
		return snapshot.Rehearsal{}, context.Cause(ctx)
	}
	return r.result(ctx, err)
}

type run struct {
	Options
	known  snapshot.Checked
	server *server
	limits limits
	token  reference.Secret // of the temporary cluster
	out    snapshot.Rehearsal
	// hasKeys means that the server was given all that it needs to decrypt the data.
	hasKeys bool
}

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
		return snapshot.Rehearsal{}, hints.With(fmt.Errorf("the rehearsal has failed on this computer (%s), which says nothing about the backup: %w", cause, err),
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
		r.out.Error = err.Error()
	}
	if err != nil && !r.hasKeys {
		r.out.Sealed = "the rehearsal has failed before the unsealing"
	}
	return r.out, err
}

// prepare verifies the archive, and starts an empty server with the seal that the archive needs.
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
	if content.Seal == "shamir" && len(r.UnsealKeys) == 0 && !r.Passive {
		return hints.With(errors.New("the snapshot needs the cluster's unseal keys (seal shamir)"),
			"give imagebuild snapshot rehearse as many as the threshold with --unseal-keys FILE or your own with --share")
	}
	id, err := product(ctx, r.Program)
	if err != nil {
		return err
	}
	if m := r.known.Manifest; m != nil && m.Server != id {
		return hints.With(fmt.Errorf("the snapshot is from %s, but %s is %s", m.Server, r.Program, id),
			"name a binary of the same server with imagebuild snapshot rehearse --server FILE")
	}
	r.server = &server{product: id, program: r.Program, limits: r.limits.listener, more: r.Config, environment: r.Environment}
	if r.Passive { // With the archive's seal, the server would become active as soon as it had the data.
		r.server.more = ""
		content = &snapshot.Content{Seal: "shamir"}
	}
	if err := r.server.start(ctx, r.Directory); err != nil {
		return err
	}
	if err := r.initialize(ctx, *content); err != nil {
		r.server.stop()
		return err
	}
	return nil
}

func sealOf(c snapshot.Content) string {
	if c.KeyID == "" {
		return c.Seal
	}
	return c.Seal + ", key " + c.KeyID
}

// initialize initialises the temporary cluster, which the restore overwrites. Nobody needs its keys.
func (r *run) initialize(ctx context.Context, content snapshot.Content) error {
	sys := r.server.client.Sys()
	status, err := sys.SealStatusWithContext(ctx)
	if err != nil {
		return err
	}
	if status.Type != content.Seal {
		return hints.With(fmt.Errorf("the snapshot needs the seal %s, but the temporary server has %s", content.Seal, status.Type),
			"pass the seal block of the cluster with imagebuild snapshot rehearse --config FILE")
	}
	request := &api.InitRequest{RecoveryShares: 1, RecoveryThreshold: 1}
	if content.Seal == "shamir" {
		request = &api.InitRequest{SecretShares: 1, SecretThreshold: 1}
	}
	made, err := sys.InitWithContext(ctx, request)
	if err != nil {
		return hints.With(fmt.Errorf("cannot initialise the temporary server: %w", err), r.server.log.last())
	}
	if content.Seal == "shamir" {
		if _, err := sys.UnsealWithContext(ctx, made.KeysB64[0]); err != nil {
			return fmt.Errorf("cannot unseal the temporary server: %w", err)
		}
	}
	r.server.client.SetToken(made.RootToken)
	r.token = reference.NewSecret([]byte(made.RootToken))
	if err := r.server.until(ctx, "does not become active", func() error {
		health, err := r.serving(ctx)
		if err == nil {
			r.out.Version = health.Version
		}
		return err
	}); err != nil {
		return err
	}
	return r.sameKey(ctx, content)
}

// serving returns an error unless the server is unsealed and active.
func (r *run) serving(ctx context.Context) (*api.HealthResponse, error) {
	health, err := r.server.client.Sys().HealthWithContext(ctx)
	if err == nil && (health.Sealed || health.Standby || !health.Initialized) {
		err = errors.New("it is sealed or not active")
	}
	return health, err
}

// sameKey compares the key of the temporary server's seal with the one that the archive needs. It only prints a difference, since another version of the
// same key may work too.
func (r *run) sameKey(ctx context.Context, content snapshot.Content) error {
	if content.KeyID == "" {
		return nil
	}
	pipe, into := io.Pipe()
	go func() { into.CloseWithError(r.server.client.Sys().RaftSnapshotWithContext(ctx, into)) }()
	own, err := snapshot.Verify(pipe)
	pipe.CloseWithError(err)
	if err != nil {
		return fmt.Errorf("cannot determine the key of the temporary server's seal: %w", err)
	}
	if r.out.KeyID = own.KeyID; own.KeyID != content.KeyID {
		r.Print(fmt.Sprintf("the temporary server's seal uses the key %s, the snapshot needs %s", own.KeyID, content.KeyID))
	}
	return nil
}

// upload restores the archive as imagebuild snapshot restore does on a node. Without unseal, the server stays sealed.
func (r *run) upload(ctx context.Context, unseal func(context.Context) error) error {
	ctx, cancel := r.server.alive(ctx)
	defer cancel()
	restored, err := restore.Run(ctx, restore.Options{Archive: r.Archive, Identities: r.Identities, Address: r.server.client.Address(), Token: r.token,
		Transport: &http.Transport{DialContext: r.server.dial}, Unseal: unseal, AnySeal: r.Passive, Patience: r.Timeout, Print: r.Print})
	if err != nil {
		message, _ := hints.Split(err.Error()) // its hints are about a node
		return hints.With(errors.New(message), r.server.log.last())
	}
	if !restored.Sealed {
		r.out.Version = restored.Version
		r.out.ClusterID = restored.ClusterID
		r.Print(fmt.Sprintf("restored: version %s, cluster %s", r.out.Version, r.out.ClusterID))
	}
	r.Print(fmt.Sprintf("a node needs up to %s free on its data partition to restore this archive", restore.Size(restored.Room)))
	if err := r.limits.allow(restored); err != nil {
		return err
	}
	// The temporary server declares no devices, because they would write to the real receivers.
	return restore.CheckAudit(r.Node.Audit, r.known.Manifest, r.Print)
}

// restore lets the restored server become active, and reads the canary.
func (r *run) restore(ctx context.Context) error {
	if err := r.upload(ctx, r.unseal); err != nil {
		return err
	}
	if r.Canary == "" {
		return nil
	}
	r.server.client.SetToken(string(r.Token.Reveal()))
	secret, err := r.server.client.Logical().ReadWithContext(ctx, r.Canary)
	if err != nil {
		return fmt.Errorf("cannot read the canary %s: %w", r.Canary, err)
	}
	if secret == nil || len(secret.Data) == 0 {
		return fmt.Errorf("the canary %s does not exist", r.Canary)
	}
	r.out.Canary = r.Canary
	r.Print("the canary " + r.Canary + " exists")
	return nil
}

// unseal enters the cluster's unseal keys. The server has sealed itself, but keeps the key threshold of the temporary cluster until it restarts.
func (r *run) unseal(ctx context.Context) error {
	r.server.client.ClearToken() // the token belonged to the overwritten cluster
	if err := r.server.restart(ctx); err != nil {
		return err
	}
	needed := 0
	for _, key := range r.UnsealKeys {
		status, err := r.server.client.Sys().UnsealWithContext(ctx, string(key.Reveal()))
		if err != nil {
			return fmt.Errorf("wrong unseal keys for this snapshot: %w", err)
		}
		if !status.Sealed {
			return nil
		}
		needed = status.T
	}
	return fmt.Errorf("not enough unseal keys: %d required, got %d", needed, len(r.UnsealKeys))
}
