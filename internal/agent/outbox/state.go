package outbox

import (
	"context"
	"crypto/ed25519"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"reflect"
	"slices"
	"time"

	"github.com/strongroom/strongroom/internal/base/atomicfile"
	"github.com/strongroom/strongroom/internal/base/stored"
	"github.com/strongroom/strongroom/internal/base/text"
	"github.com/strongroom/strongroom/internal/cluster/audittrail"
	"github.com/strongroom/strongroom/internal/cluster/snapshot"
	"github.com/strongroom/strongroom/internal/node"
)

// folder is the outbox's directory, beside the audit log.
const folder = "outbox"

// state lies on the audit partition, so that it lasts exactly as long as the files that it describes.
type state struct {
	// Settings are the last ones of configure. They still apply in a boot in which configure fails.
	Settings node.AuditTrail    `json:"settings"`
	Key      ed25519.PrivateKey `json:"key,omitempty"`
	Head     audittrail.Piece   `json:"head,omitzero"`
	// Others are the heads of the streams that Key does not sign.
	Others []audittrail.Piece `json:"others,omitempty"`
	Files  []progress         `json:"files,omitempty"`
	// Copies say how far each store, and the place "fetched", has the pieces.
	Copies map[string]Numbers `json:"copies,omitempty"`
	Losses Losses             `json:"losses,omitzero"`
}

// Numbers maps a stream to the number of a piece. It stands for that piece and all earlier ones.
type Numbers map[string]uint64

// Includes reports whether a piece is among them.
func (n Numbers) Includes(p audittrail.Piece) bool { return p.Number <= n[p.Stream] }

// fetched is the place of the copies that an operator has downloaded. The name of every store contains a colon.
const fetched = "fetched"

var stateFormat = stored.Format[state]{Schema: "strongroom.outbox/v1", Identity: []string{"inode"}, Secret: true}

func statePath(auditDirectory string) string {
	return filepath.Join(auditDirectory, folder, "state.json")
}

// Manages reports whether an outbox seals the audit files in a directory. Then nothing else may delete them.
func Manages(auditDirectory string) bool {
	s, err := stateFormat.ReadFile(statePath(auditDirectory))
	return err == nil && s.Settings.IsOn()
}

func (s state) heads() []audittrail.Piece {
	if s.Head.IsZero() {
		return slices.Clone(s.Others)
	}
	return append(slices.Clone(s.Others), s.Head)
}

func (s state) hasCopy(p audittrail.Piece) bool {
	for _, copied := range s.Copies {
		if copied.Includes(p) {
			return true
		}
	}
	return false
}

func (s state) isInEveryStore(p audittrail.Piece) bool {
	lacksIt := func(store string) bool { return !s.Copies[store].Includes(p) }
	return !slices.ContainsFunc(s.Settings.Stores, lacksIt)
}

// noteCopies ignores what lies beyond a head, so that no later piece counts as copied.
func (s *state) noteCopies(place string, through Numbers) {
	if s.Copies == nil {
		s.Copies = map[string]Numbers{}
	}
	if s.Copies[place] == nil {
		s.Copies[place] = Numbers{}
	}
	for _, head := range s.heads() {
		s.Copies[place][head.Stream] = max(s.Copies[place][head.Stream], min(through[head.Stream], head.Number))
	}
}

// noteOther makes a piece the head of a stream that Key does not sign, unless that stream has a later one.
func (s *state) noteOther(p audittrail.Piece) {
	i := slices.IndexFunc(s.Others, func(head audittrail.Piece) bool { return head.Stream == p.Stream })
	if i < 0 {
		s.Others = append(s.Others, p)
	} else if p.Number > s.Others[i].Number {
		s.Others[i] = p
	}
}

func (s *state) beginStream() {
	s.Others = s.heads()
	s.Head = audittrail.Piece{}
	_, s.Key, _ = ed25519.GenerateKey(nil) // The system's random numbers never fail.
}

// Held is a piece in the outbox.
type Held struct {
	audittrail.Listed
	Cluster string `json:"cluster"` // differs from the node's only after the node has moved to another cluster
	isOnVar bool   // the piece is still in the store of the second audit device
}

func (o *Outbox) files() snapshot.File {
	return snapshot.File{Directory: filepath.Join(o.directory(), folder)}
}

func (o *Outbox) store(cluster string) audittrail.Store { return audittrail.In(o.files(), cluster) }

// hold stores a piece. The caller then records its head, and saves the state.
func (o *Outbox) hold(ctx context.Context, cluster string, p audittrail.Piece, content []byte) error {
	if err := o.store(cluster).Put(ctx, p, content); err != nil {
		return fmt.Errorf("cannot store a piece: %w", err)
	}
	o.held = append(o.held, Held{Listed: audittrail.Listed{Piece: p, Bytes: int64(len(content))}, Cluster: cluster})
	return nil
}

// save commits all changes. After a failure, the next operation begins with what the partition contains.
func (o *Outbox) save() error {
	err := os.MkdirAll(o.files().Directory, 0o700)
	if err == nil {
		err = stateFormat.WriteFile(statePath(o.directory()), o.state, 0o600)
	}
	if err != nil {
		o.isLoaded = false
		return fmt.Errorf("cannot save the state of the outbox: %w", err)
	}
	return nil
}

func (o *Outbox) load(ctx context.Context) error {
	if o.isLoaded {
		return nil
	}
	atomicfile.RemoveAbandoned(o.files().Directory, 0)
	saved, err := o.readState()
	if err != nil {
		return fmt.Errorf("cannot read the state of the outbox: %w", err)
	}
	if o.state.Key != nil {
		// These remain true although a full partition has kept them from being saved.
		saved.Copies = o.state.Copies
		saved.Losses = o.state.Losses
	}
	o.state = saved
	if err := o.loadPieces(ctx); err != nil {
		return fmt.Errorf("cannot list the outbox: %w", err)
	}
	o.isLoaded = true
	o.missedFailure = o.findMissed(ctx)
	return nil
}

func (o *Outbox) readState() (state, error) {
	var first state
	first.beginStream()
	path := statePath(o.directory())
	content, err := text.ReadFile(path)
	if errors.Is(err, fs.ErrNotExist) {
		return first, nil
	}
	if err != nil {
		return state{}, err
	}
	saved, err := stateFormat.Decode(content)
	isIntact := err == nil && len(saved.Key) == ed25519.PrivateKeySize
	if isIntact || errors.Is(err, stored.ErrNewer) {
		return saved, err
	}
	o.Log.Error("the state of the outbox is damaged: a new stream begins, and seals all audit files again", "path", path)
	return first, os.Remove(path)
}

// loadPieces deletes a piece whose head was never saved. Nobody has seen it, and its number will be used again.
func (o *Outbox) loadPieces(ctx context.Context) error {
	o.held = nil
	clusters, err := o.files().Folder(audittrail.Folder).Folders(ctx)
	if err != nil {
		return err
	}
	own := audittrail.Writer{Key: o.state.Key}.Stream()
	for _, cluster := range clusters {
		pieces, err := o.store(cluster).ListSince(ctx, time.Time{})
		if err != nil {
			return err
		}
		for _, listed := range pieces {
			isUncommitted := listed.Piece.Stream == own && listed.Piece.Number > o.state.Head.Number
			if isUncommitted {
				if err := o.store(cluster).Remove(ctx, listed.Piece); err != nil {
					return err
				}
				continue
			}
			if listed.Piece.Stream != own {
				o.state.noteOther(listed.Piece)
			}
			o.held = append(o.held, Held{Listed: listed, Cluster: cluster})
		}
	}
	slices.SortFunc(o.held, func(a, b Held) int { return audittrail.Compare(a.Piece, b.Piece) })
	return nil
}

// followSettings applies what configure has written since the last call.
func (o *Outbox) followSettings(ctx context.Context) error {
	next, err := node.ReadAuditTrail(o.Root)
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	if err != nil {
		return err
	}
	before := o.state.Settings
	if reflect.DeepEqual(next, before) {
		return nil
	}
	// What the server has written so far belongs to the former node, and to the keys of its cluster.
	endsNode := next.NodeID != before.NodeID || next.Cluster != before.Cluster || !next.IsOn()
	if before.IsOn() && endsNode {
		if err := o.sealLocked(ctx, everything); err != nil {
			return err
		}
	}
	if next.Cluster != before.Cluster {
		o.state.beginStream()
	}
	o.state.Settings = next
	return o.save()
}
