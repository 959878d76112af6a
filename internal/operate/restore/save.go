package restore

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"time"

	"filippo.io/age"

	"github.com/strongroom/strongroom/internal/base/agekey"
	"github.com/strongroom/strongroom/internal/base/atomicfile"
	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/cluster/snapshot"
	"github.com/strongroom/strongroom/internal/vault"
	"github.com/strongroom/strongroom/internal/vault/release"
)

// Saved is the state that a restore has overwritten.
type Saved struct {
	Archive string `json:"archive"`
	// KeyFile decrypts it. Empty: the identities of the restore do.
	KeyFile string `json:"key_file,omitempty"`
}

// savesIn returns the folder for the target's present state, or "" if that is not saved. A target that the operator has
// not named has nothing to lose.
func (r *run) savesIn() string {
	if r.Overwrite == "" || r.NoBackup {
		return ""
	}
	beside := cmp.Or(r.Backups, filepath.Dir(r.Archive))
	if filepath.Base(beside) == snapshot.ReplacedFolder {
		return beside
	}
	return filepath.Join(beside, snapshot.ReplacedFolder)
}

// save stores the state that the restore is about to overwrite.
func (r *run) save(ctx context.Context) error {
	folder := r.savesIn()
	if folder == "" {
		return nil
	}
	r.Print("saving the present state of the cluster")
	saved, err := r.saveIn(ctx, folder)
	if err != nil {
		return hints.With(fmt.Errorf("cannot save the present state in %s: %w", folder, err),
			"that needs a writable folder with room, a token that may read "+checkedPath+", and a seal that works; "+
				"to give the present state up, run imagebuild snapshot restore --no-backup")
	}
	r.out.Saved = &saved
	r.printf("the present state is saved in %s; what is written from now on is lost", saved.Archive)
	return nil
}

func (r *run) saveIn(ctx context.Context, folder string) (Saved, error) {
	recipient, keyFile, err := r.recipient()
	if err != nil {
		return Saved{}, err
	}
	found := r.active.Found
	m := snapshot.Manifest{ClusterName: found.ClusterName, ClusterID: r.before, Version: found.Version, Server: r.product(ctx)}
	if m.Server != "vault" {
		m.Audit, _ = r.declaredAudit(ctx) // Without them, a restore warns.
	}
	ctx, cancel := context.WithCancelCause(ctx)
	defer cancel(nil)
	plain, err := r.active.WithTimeout(r.Patience).Open(ctx, vault.Request{Path: checkedPath, Token: r.Token.Reveal()}, 0)
	if err != nil {
		return Saved{}, err
	}
	defer plain.Close()
	stalled := time.AfterFunc(r.pace.stall, func() { cancel(fmt.Errorf("the download has made no progress for %s", r.pace.stall)) })
	defer stalled.Stop()
	archive, err := snapshot.Copies(filepath.Dir(folder)).Replaced().Save(ctx, watchedReader{plain, stalled, r.pace.stall}, m, recipient)
	if err != nil {
		return Saved{}, cmp.Or(context.Cause(ctx), err)
	}
	return Saved{Archive: filepath.Join(folder, archive), KeyFile: keyFile}, nil
}

// product returns which server the target runs, or "".
func (r *run) product(ctx context.Context) string {
	var health struct {
		Version    string
		Enterprise *bool
	}
	_ = r.active.Read(ctx, "sys/health", nil, &health) // Without a version, the archive's manifest decides.
	product := release.ProductOf(health.Version, health.Enterprise != nil)
	if product == "" && r.archive.manifest != nil {
		return r.archive.manifest.Server
	}
	return product
}

// watchedReader lets a timer run only while a read waits.
type watchedReader struct {
	io.Reader
	timer *time.Timer
	limit time.Duration
}

func (w watchedReader) Read(p []byte) (int, error) {
	w.timer.Reset(w.limit)
	defer w.timer.Stop()
	return w.Reader.Read(p)
}

// recipient returns the public half of the first identity, which is a directory's present key. The restore of an archive
// in clear may have no identity. The user then gets a key, in keyFile.
func (r *run) recipient() (recipient, keyFile string, err error) {
	identities := r.Identities
	if len(identities) == 0 {
		keyFile, err = ownKeyFile()
		if err != nil {
			return "", "", fmt.Errorf("there is no --identity to encrypt it to, and no key can be created: %w", err)
		}
		identities, err = snapshot.ReadIdentities(keyFile)
		if err != nil {
			return "", "", err
		}
	}
	switch key := identities[0].(type) {
	case *age.X25519Identity:
		return key.Recipient().String(), keyFile, nil
	case *age.HybridIdentity:
		return key.Recipient().String(), keyFile, nil
	}
	return "", "", errors.New("the first identity is an age key of an unknown type")
}

// ownKeyFile creates the key unless it exists. It lies apart from the archives, so that a copy of those does not contain it.
func ownKeyFile() (string, error) {
	config, err := os.UserConfigDir()
	if err != nil {
		return "", err
	}
	path := filepath.Join(config, "strongroom", "replaced.key")
	if err := os.MkdirAll(filepath.Dir(path), 0o700); err != nil {
		return "", err
	}
	key, err := agekey.Generate()
	if err != nil {
		return "", err
	}
	err = atomicfile.WriteFile(path, []byte(key.String()+"\n"), 0o600, atomicfile.Durable, atomicfile.Exclusive)
	if err != nil && !errors.Is(err, fs.ErrExist) {
		return "", err
	}
	return path, nil
}
