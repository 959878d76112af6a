// Package sealhold makes vault operator seal outlast restarts. A server that was sealed while it ran is held until
// somebody lifts the seal. Nothing gives it a key share by itself, and it is not started if its start would unseal it.
package sealhold

import (
	"context"
	"errors"
	"io/fs"
	"os"
	"path/filepath"

	"github.com/strongroom/strongroom/internal/base/atomicfile"
	"github.com/strongroom/strongroom/internal/cluster"
	"github.com/strongroom/strongroom/internal/vault"
)

// Mark is the path of a file that exists while a server is held. The file is empty and needs no lock, so that neither a
// full disk nor a slow TPM keeps a seal from being recorded.
type Mark string

// Of returns the mark of a node whose files are below root. Its name contains the node's id, so that a reset ends the hold.
func Of(root, nodeID string) Mark {
	return Mark(filepath.Join(root, cluster.DefaultStateDir, "sealed-"+nodeID))
}

// ForbidsStart reports whether a server with this type of seal is held, and would unseal itself if it started.
func (m Mark) ForbidsStart(seal string) bool { return seal != "shamir" && m.Exists() }

// Lift ends the hold. The server must not run, or a [Watch] would set the mark again.
func (m Mark) Lift() error { return m.set(false) }

// Exists needs no permission for the file.
func (m Mark) Exists() bool {
	_, err := os.Lstat(string(m))
	return !errors.Is(err, fs.ErrNotExist)
}

func (m Mark) set(held bool) error {
	if m.Exists() == held {
		return nil
	}
	change := os.Remove
	if held {
		change = createEmpty
	}
	if err := change(string(m)); err != nil {
		return err
	}
	return atomicfile.SyncDirectory(filepath.Dir(string(m)))
}

// createEmpty follows no link, because the server's account may be able to write to the directory.
func createEmpty(path string) error {
	f, err := os.OpenFile(path, os.O_WRONLY|os.O_CREATE|os.O_EXCL, 0o600)
	if err != nil {
		return err
	}
	return f.Close()
}

// Watch compares the local server with what it was at the last look. It is not safe for concurrent use.
type Watch struct {
	// Connect returns a client with new connections. It is called again after an error, since the certificate may be new.
	Connect func() (*vault.Client, error)
	// Unsealed is the path of a file in memory that names the last run in which the server was unsealed.
	Unsealed string
	// Run names the server's present run. Its result changes with all that seals a server as a matter of course.
	Run func() string

	server *vault.Client
}

// Look sets the mark if the server has been sealed within its run, and removes the mark if the server is unsealed. A
// server that does not respond changes nothing.
func (w *Watch) Look(ctx context.Context, mark Mark) error {
	// Both are read before the question, because the server may restart or be unsealed in between.
	run := w.Run()
	wasUnsealed := w.wasUnsealedIn(run)
	sealed, err := w.isSealed(ctx)
	switch {
	case err != nil:
		return nil
	case !sealed && !wasUnsealed:
		return errors.Join(atomicfile.WriteFile(w.Unsealed, []byte(run), 0o644), mark.set(false))
	case !sealed:
		return mark.set(false)
	case wasUnsealed && !mark.Exists() && w.isOnPurpose(ctx) && w.Run() == run:
		return mark.set(true)
	}
	return nil
}

func (w *Watch) wasUnsealedIn(run string) bool {
	content, err := os.ReadFile(w.Unsealed)
	return err == nil && string(content) == run
}

func (w *Watch) isSealed(ctx context.Context) (sealed bool, err error) {
	if w.server == nil {
		w.server, err = w.Connect()
		if err != nil {
			return false, err
		}
	}
	status, err := w.server.SealStatus(ctx)
	if err != nil {
		w.server = nil
	}
	return status.Sealed, err
}

// isOnPurpose rules out a server that seals itself because it was removed, or because it is stopping. One that is stopping
// still answers on its open connections, but accepts no new one.
func (w *Watch) isOnPurpose(ctx context.Context) bool {
	server, err := w.Connect()
	if err != nil {
		return false
	}
	status, err := server.SealStatus(ctx)
	return err == nil && status.Sealed && !status.RemovedFromCluster
}
