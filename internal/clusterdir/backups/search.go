package backups

import (
	"context"
	"errors"
	"slices"
	"time"

	"github.com/strongroom/strongroom/internal/cluster/raftdata"
	"github.com/strongroom/strongroom/internal/cluster/snapshot"
	"github.com/strongroom/strongroom/internal/clusterdir"
	"github.com/strongroom/strongroom/internal/clusterdir/keys"
	"github.com/strongroom/strongroom/internal/clusterdir/stores"
	"github.com/strongroom/strongroom/internal/node"
	"github.com/strongroom/strongroom/internal/operate/backupfetch"
)

// listTime is how long a store that this computer cannot reach may delay a command.
const listTime = 10 * time.Second

// Copy is a backup that would outlive the nodes.
type Copy struct {
	Archive string    `json:"archive"`
	Place   string    `json:"place"`
	Taken   time.Time `json:"taken"`
	// Read is when somebody has last read all of it, and found it intact. It is zero if it has changed since.
	Read time.Time `json:"read,omitzero"`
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
	related       backupfetch.Offers // of all lineages with the cluster's id
	invalid       backupfetch.Offers // the cluster's archives whose manifest is damaged
	unlisted      error              // why a place could not be searched
	unmounted     error              // why [CopiesDir] does not count
	unopened      error              // why a stranger could not list the stores
	newest        *Copy              // nil: none is usable
	rejected      error              // why an archive that is newer than that cannot be used
	vanishedHere  backupfetch.Offers // the newer archives of which [CopiesDir] has only the manifests
}

// searchCopies writes only the note of a reading into a store, and asks a node only about a store that this computer cannot list.
func searchCopies(ctx context.Context, r *clusterdir.Run, v clusterdir.View, state observedState) *search {
	s := &search{run: r, view: v, state: state}
	s.readBlock(ctx)

	local, unlistedHere := s.listFolder(ctx)
	stored, unlistedThere := s.listStores(ctx)
	s.selectOwn(local, stored)
	s.unlisted = errors.Join(unlistedHere, unlistedThere)
	s.chooseNewest(ctx)
	return s
}

func (s *search) listFolder(ctx context.Context) (backupfetch.Offers, error) {
	s.unmounted = s.run.Dir.CheckBackups()
	if s.unmounted != nil {
		return nil, nil
	}
	return backupfetch.LatestIn(ctx, s.run.Provider.Cluster().Name, s.owners(), copiesOf(s.run.Dir))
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
	return backupfetch.LatestIn(ctx, s.run.Provider.Cluster().Name, s.owners(), all...)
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
