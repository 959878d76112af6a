package configure

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"log/slog"
	"os"
	"path/filepath"
	"slices"

	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/base/stored"
	"github.com/strongroom/strongroom/internal/base/text"
	"github.com/strongroom/strongroom/internal/node"
	"github.com/strongroom/strongroom/internal/node/configsig"
	"github.com/strongroom/strongroom/internal/node/slot"
)

// kept is a node.hcl that is used instead of the source's, for as long as the source's does not change. So whoever
// controls the source always has the last word.
//
// Its partition is not encrypted. So the file counts only with evidence that somebody who can write to the disk cannot
// make: a tag or a voucher. See migrate_kept.go for a file with neither.
type kept struct {
	Content []byte `json:"content"`
	Instead string `json:"instead_of"` // the digest of the source's node.hcl
	// Sent says that an admin has sent it. Otherwise it is the last one that worked before the source's failed.
	Sent    bool               `json:"sent"`
	Tags    []string           `json:"tags,omitempty"` // see [sourceCredentials.tags]
	Voucher *configsig.Voucher `json:"voucher,omitempty"`
}

var keptFormat = stored.Format[kept]{Schema: "strongroom.kept-config/v1", Identity: []string{"content"}}

// readKept returns nil if there is no file, or with an error.
func readKept(root string) (*kept, error) {
	content, err := text.ReadFileUpTo(filepath.Join(root, node.KeptConfigPath), maxJSON)
	if errors.Is(err, fs.ErrNotExist) {
		return nil, nil
	}
	if err != nil {
		return nil, err
	}
	k, err := keptFormat.Decode(content)
	if err != nil {
		return nil, fmt.Errorf("cannot read %s: %w", node.KeptConfigPath, err)
	}
	return &k, nil
}

func (k kept) write(root string) error {
	return keptFormat.WriteFile(filepath.Join(root, node.KeptConfigPath), k, 0o600)
}

func (k kept) purpose() configsig.Purpose {
	if k.Sent {
		return configsig.Sent
	}
	return configsig.Previous
}

// keptFile decides about the [kept] node.hcl of a node.
type keptFile struct {
	root        string
	log         *slog.Logger
	mode        mode
	trial       *Trial
	source      sourceCredentials
	revocations revocations
}

// insteadOf returns the node.hcl that replaces the source's, or nil. It deletes one that was kept for another
// source. An error says why the node cannot verify the file, which stays where it is, because it may be genuine.
func (f keptFile) insteadOf(ctx context.Context, e examiner) (*kept, error) {
	k, err := readKept(f.root)
	if k == nil {
		return nil, err
	}
	if k.Instead != node.Digest(e.found.Content) {
		if f.mode == trying {
			return nil, nil // try replaces it in one step.
		}
		f.log.InfoContext(ctx, "the node.hcl that a reload has kept is not for the source's, so it is deleted")
		if err := removeDurably(f.root, node.KeptConfigPath); err != nil {
			f.log.WarnContext(ctx, "cannot delete the kept node.hcl", "error", err)
		}
		return nil, nil
	}
	switch {
	case f.source.isTagged(*k):
	case e.needsNoEvidence(*k):
		return k, nil // It may have been planted, so it gets no tag.
	case f.isInUse(*k):
	default:
		if err := e.checkVoucher(*k); err != nil {
			f.revocations.hold(ctx, k.Content) // They only take access away.
			if e.mayWithdrawAccess(*k) {
				return nil, fmt.Errorf("%w; %w", err, errMayWithdrawAccess)
			}
			return nil, err
		}
		f.revocations.hold(ctx, e.found.Content) // A voucher does not name the source, whose revocations may be newer.
	}
	if !slices.Equal(k.Tags, f.source.tags(*k)) {
		if err := f.keep(k); err != nil { // A full disk must not keep the node down.
			f.log.WarnContext(ctx, "cannot renew the tags of the kept node.hcl", "error", err)
		}
	}
	return k, nil
}

// keep writes the file with the tags of today's credentials.
func (f keptFile) keep(k *kept) error {
	k.Tags = f.source.tags(*k)
	return k.write(f.root)
}

// ignore lets the node go on with the source's node.hcl, or returns an error if it must not. why says what is wrong with
// the kept file, and is nil if nothing is.
func (f keptFile) ignore(ctx context.Context, why error) error {
	f.markIgnored(ctx, why != nil)
	if why == nil {
		return nil
	}
	reason := hints.Line(why)
	if errors.Is(why, errNoOperatorsCA) {
		// The source's file may be the wrong one, so an outage must not make the node use it.
		return hints.With(fmt.Errorf("cannot check %s: %s", node.KeptConfigPath, reason),
			"the node tries again; otherwise correct the source's node.hcl, or "+node.KeptRemedy)
	}
	if imageIsOnTrial(f.root) {
		// The previous image may be using the file, and the source's node.hcl may even name another seal.
		return hints.With(fmt.Errorf("this image cannot verify %s: %s", node.KeptConfigPath, reason),
			"when the node has fallen back, "+node.KeptRemedy+"; then run imagebuild node forget-images, and upgrade again")
	}
	if errors.Is(why, stored.ErrNewer) {
		return hints.With(errors.New(reason), "upgrade the node again, or discard the file with imagebuild node reload --from-source")
	}
	if errors.Is(why, errMayWithdrawAccess) {
		return hints.With(fmt.Errorf("cannot verify %s: %s", node.KeptConfigPath, reason), node.KeptRemedy)
	}
	f.log.ErrorContext(ctx, "the node ignores "+node.KeptConfigPath+", and uses the source's node.hcl", "reason", reason)
	return nil
}

// imageIsOnTrial reads the record of upgrades, because the unit that marks a trial may start after this one.
func imageIsOnTrial(root string) bool {
	slots := slot.Node{Root: root}
	state, stateErr := slots.State()
	running, hashErr := slots.RootHash()
	return stateErr == nil && hashErr == nil && state.OnTrial(running)
}

// markIgnored tells the node's status whether there is a kept file that the node does not use.
func (f keptFile) markIgnored(ctx context.Context, ignored bool) {
	mark := filepath.Join(f.root, node.IgnoredConfigPath)
	var err error
	if ignored {
		err = errors.Join(os.MkdirAll(filepath.Dir(mark), 0o755), os.WriteFile(mark, nil, 0o644))
	} else {
		err = os.RemoveAll(mark)
	}
	if err != nil {
		f.log.WarnContext(ctx, "cannot note whether the kept node.hcl is in use", "error", err)
	}
}

// keepsOtherThan reports whether there is a kept file with another content.
func (f keptFile) keepsOtherThan(document []byte) bool {
	k, damage := readKept(f.root)
	return damage != nil || k != nil && !bytes.Equal(k.Content, document)
}

// isInUse reports whether the node already uses the file in this boot.
func (f keptFile) isInUse(k kept) bool {
	inUse, _ := Current(f.root)
	if f.mode == trying {
		inUse = f.trial.Previous
	}
	return inUse != nil && bytes.Equal(inUse, k.Content)
}
