package backups

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"filippo.io/age"

	"github.com/strongroom/strongroom/internal/cluster/raftdata"
	"github.com/strongroom/strongroom/internal/cluster/snapshot"
	"github.com/strongroom/strongroom/internal/clusterdir"
	"github.com/strongroom/strongroom/internal/clusterdir/credentials"
	"github.com/strongroom/strongroom/internal/clusterdir/keys"
	"github.com/strongroom/strongroom/internal/clusterdir/stores"
	"github.com/strongroom/strongroom/internal/node"
	"github.com/strongroom/strongroom/internal/operate/backupfetch"
)

const (
	// listTime is how long a store that this computer cannot reach may delay a command.
	listTime = 10 * time.Second
	readTime = 15 * time.Minute
	// maxDownload is the size up to which an archive in a store is read to its end. A node has read each one back.
	maxDownload = 16 << 20
)

// Copy is an intact backup that would outlive the nodes.
type Copy struct {
	Archive string    `json:"archive"`
	Place   string    `json:"place"`
	Taken   time.Time `json:"taken"`
	// Decrypted means that the directory's backup key was tried, which only an admin can do.
	Decrypted bool `json:"decrypted"`

	manifest snapshot.Manifest
	required raftdata.Keys // zero: unknown
}

// search is a look at the backups away from the nodes.
type search struct {
	run   *clusterdir.Run
	view  clusterdir.View
	state observedState
	// block is the directory's snapshot block. It is nil if there is none, or if node.hcl is not known.
	block *node.Snapshot
	// isApplied means that the nodes take their backups as that block says.
	isApplied bool

	local, stored backupfetch.Offers
	unlisted      error // why a place could not be searched
	unopened      error // why a stranger could not list the stores
	newest        *Copy // nil: none is usable
	rejected      error // why an archive that is newer than that cannot be used
}

// searchCopies writes nothing, and asks a node only about a store that this computer cannot list.
func searchCopies(ctx context.Context, r *clusterdir.Run, v clusterdir.View, state observedState) *search {
	s := &search{run: r, view: v, state: state}
	s.readBlock(ctx)

	local, unlistedHere := backupfetch.LatestIn(ctx, r.Provider.Cluster().Name, snapshot.File{Directory: r.Dir.Path(CopiesDir)})
	stored, unlistedThere := s.listStores(ctx)
	s.local = local.Select(s.isOwn)
	s.stored = stored.Select(s.isOwn)
	s.unlisted = errors.Join(unlistedHere, unlistedThere)
	s.chooseNewest(ctx)
	return s
}

// readBlock leaves its errors to the comparison of node.hcl.
func (s *search) readBlock(ctx context.Context) {
	var content []byte
	if active := s.state.active; active.Answers() {
		content, _ = s.run.Provider.NodeConfig(ctx, s.run, active)
		s.isApplied = node.Digest(content) == active.Status.ConfigDigest
	} else {
		content, _ = stores.NodeConfig(ctx, s.run)
	}
	s.block, _ = node.ParseSnapshot("node.hcl", content)
}

// isOwn asks the nodes for the id if the directory has lost it, because an earlier cluster may have had the same name.
func (s *search) isOwn(o backupfetch.ArchiveRef) bool {
	if s.state.clusterID == "" && s.view.Serves() {
		return o.ClusterID == s.state.taken.ClusterID
	}
	return s.state.isOwn(o.ClusterID)
}

func (s *search) hasStore() bool {
	if s.state.settings != nil {
		return s.state.settings.InStore
	}
	return s.block != nil && slices.ContainsFunc(s.block.Sinks, func(sink node.SnapshotSink) bool { return sink.Type != "file" })
}

// interval is zero if it is not known.
func (s *search) interval() time.Duration {
	switch {
	case s.state.settings != nil:
		return time.Duration(s.state.settings.EverySeconds) * time.Second
	case s.block != nil:
		return s.block.Every
	}
	return 0
}

func (s *search) listStores(ctx context.Context) (backupfetch.Offers, error) {
	if !s.hasStore() {
		return nil, nil
	}
	if s.run.AsStranger && s.run.IsAdmin() { // The nodes' keys would be lost with them.
		offers, err := s.listDirectly(ctx)
		s.unopened = err
		return offers, err
	}
	asked := s.state.active
	if !asked.Answers() {
		return s.listDirectly(ctx)
	}
	if s.isApplied && s.run.IsAdmin() {
		if offers, err := s.listDirectly(ctx); err == nil {
			return offers, nil
		}
	}
	return backupfetch.LatestThrough(ctx, asked.Node)
}

func (s *search) listDirectly(ctx context.Context) (backupfetch.Offers, error) {
	all, err := stores.Open(ctx, s.run)
	if err != nil {
		return nil, err
	}
	ctx, cancel := context.WithTimeout(ctx, listTime)
	defer cancel()
	return backupfetch.LatestIn(ctx, s.run.Provider.Cluster().Name, all...)
}

func (s *search) chooseNewest(ctx context.Context) {
	var identities []age.Identity
	if s.run.IsAdmin() {
		identities, _ = credentials.ReadIdentities(s.run, clusterdir.BackupKey) // status checks all key files.
	}
	for _, o := range s.local.With(s.stored) {
		if !o.InStore {
			o.Place = s.run.Dir.Path(CopiesDir)
		}
		required, err := s.inspect(ctx, o, identities)
		if err == nil {
			s.newest = &Copy{Archive: o.Archive, Place: o.Place, Taken: o.Taken, Decrypted: len(identities) > 0, manifest: o.Manifest, required: required}
			return
		}
		if s.rejected == nil {
			s.rejected = fmt.Errorf("%s in %s cannot be used: %w", o.Archive, o.Place, err)
		}
	}
}

// inspect returns which shares an archive requires, if it is intact and encrypted to the directory's key.
func (s *search) inspect(ctx context.Context, o backupfetch.ArchiveRef, identities []age.Identity) (raftdata.Keys, error) {
	hasKey := len(identities) > 0
	switch {
	case o.Bytes != o.Encrypted.Size:
		return o.Keys, fmt.Errorf("it is %d bytes, and its manifest states %d", o.Bytes, o.Encrypted.Size)
	case !hasKey && len(s.publicKeys()) == 0:
		return o.Keys, errors.New("the public half of the backup key is not known")
	case !hasKey && !slices.ContainsFunc(s.publicKeys(), o.IsEncryptedTo):
		return o.Keys, snapshot.ErrOtherKey
	case !hasKey && o.InStore: // Only an admin may download it.
		return o.Keys, nil
	}
	ctx, cancel := context.WithTimeout(ctx, readTime)
	defer cancel()
	archive := o.Open(ctx)
	defer archive.Close()
	return o.Inspect(archive, identities, !o.InStore || o.Bytes <= maxDownload)
}

// publicKeys returns the public halves of the backup key.
func (s *search) publicKeys() []string {
	own, err := keys.ReadRecipients(s.run.Dir, clusterdir.BackupPublicKey)
	switch {
	case err != nil:
		return nil
	case own.Present == "":
		return recipientsIn(s.block)
	}
	return append(own.Retired, own.Present)
}
