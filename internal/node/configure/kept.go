package configure

import (
	"bytes"
	"context"
	"crypto/hmac"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"

	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/base/stored"
	"github.com/strongroom/strongroom/internal/base/text"
	"github.com/strongroom/strongroom/internal/node"
	"github.com/strongroom/strongroom/internal/node/configsig"
	"github.com/strongroom/strongroom/internal/node/reference"
	"github.com/strongroom/strongroom/internal/node/slot"
)

// kept is a node.hcl that is used instead of the source's, for as long as the source's does not change. So whoever
// controls the source always has the last word.
//
// Its partition is not encrypted. So the file counts only with evidence that somebody who can write to the disk cannot
// make: a tag or a voucher. A file of an earlier release has neither.
type kept struct {
	Content []byte `json:"content"`
	Instead string `json:"instead_of"` // the digest of the source's node.hcl
	// Sent says that an admin has sent it. Otherwise it is the last one that worked before the source's failed.
	Sent    bool               `json:"sent"`
	Tags    []string           `json:"tags,omitempty"` // see [Options.tags]
	Voucher *configsig.Voucher `json:"voucher,omitempty"`
}

var keptFormat = stored.Format[kept]{Schema: "strongroom.kept-config/v1", Identity: []string{"content"}}

// errMayWithdrawAccess means that neither file is safe: the kept one may be planted, and the source's may grant too much.
var errMayWithdrawAccess = errors.New("release 0.3.0 may have kept it, and the source's node.hcl would undo its changes")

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

// keptInsteadOf returns the node.hcl that replaces the source's, or nil. It deletes one that was kept for another
// source. An error says why the node cannot verify the file, which stays where it is, because it may be genuine.
func (o Options) keptInsteadOf(ctx context.Context, e examiner) (*kept, error) {
	k, err := readKept(o.Root)
	if k == nil {
		return nil, err
	}
	if k.Instead != node.Digest(e.found.Content) {
		if o.trying() {
			return nil, nil // try replaces it in one step.
		}
		o.Log.InfoContext(ctx, "the node.hcl that a reload has kept is not for the source's, so it is deleted")
		if err := removeDurably(o.Root, node.KeptConfigPath); err != nil {
			o.Log.WarnContext(ctx, "cannot delete the kept node.hcl", "error", err)
		}
		return nil, nil
	}
	switch {
	case o.isTagged(*k):
	case e.needsNoEvidence(*k):
		return k, nil // It may have been planted, so it gets no tag.
	case o.isInUse(*k):
	default:
		if err := e.checkVoucher(*k); err != nil {
			newRevocations(o).hold(ctx, k.Content) // They only take access away.
			if o.mayWithdrawAccess(*k, e.found) {
				return nil, fmt.Errorf("%w; %w", err, errMayWithdrawAccess)
			}
			return nil, err
		}
		newRevocations(o).hold(ctx, e.found.Content) // A voucher does not name the source, whose revocations may be newer.
	}
	if !slices.Equal(k.Tags, o.tags(*k)) {
		if err := o.keep(k); err != nil { // A full disk must not keep the node down.
			o.Log.WarnContext(ctx, "cannot renew the tags of the kept node.hcl", "error", err)
		}
	}
	return k, nil
}

// keep writes the file with the tags of today's credentials.
func (o Options) keep(k *kept) error {
	k.Tags = o.tags(*k)
	return k.write(o.Root)
}

// ignoreKept lets the node go on with the source's node.hcl, or returns an error if it must not. why says what is wrong
// with the kept file.
func (o Options) ignoreKept(ctx context.Context, why error) error {
	reason := reasonOf(why)
	if errors.Is(why, errNoOperatorsCA) {
		// The source's file may be the wrong one, so an outage must not make the node use it.
		return hints.With(fmt.Errorf("cannot check %s: %s", node.KeptConfigPath, reason),
			"the node tries again; otherwise correct the source's node.hcl, or "+node.KeptRemedy)
	}
	if imageIsOnTrial(o.Root) {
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
	o.Log.ErrorContext(ctx, "the node ignores "+node.KeptConfigPath+", and uses the source's node.hcl", "reason", reason)
	return nil
}

// reasonOf returns an error's message without its hints.
func reasonOf(err error) string {
	reason, _ := hints.Split(err.Error())
	return reason
}

// imageIsOnTrial reads the record of upgrades, because the unit that marks a trial may start after this one.
func imageIsOnTrial(root string) bool {
	slots := slot.Node{Root: root}
	state, stateErr := slots.State()
	running, hashErr := slots.RootHash()
	return stateErr == nil && hashErr == nil && state.OnTrial(running)
}

// markIgnored tells the node's status whether there is a kept file that the node does not use.
func (o Options) markIgnored(ctx context.Context, ignored bool) {
	mark := o.path(node.IgnoredConfigPath)
	var err error
	if ignored {
		err = errors.Join(os.MkdirAll(filepath.Dir(mark), 0o755), os.WriteFile(mark, nil, 0o644))
	} else {
		err = os.RemoveAll(mark)
	}
	if err != nil {
		o.Log.WarnContext(ctx, "cannot note whether the kept node.hcl is in use", "error", err)
	}
}

// keepsOtherThan reports whether there is a kept file with another content.
func (o Options) keepsOtherThan(document []byte) bool {
	k, damage := readKept(o.Root)
	return damage != nil || k != nil && !bytes.Equal(k.Content, document)
}

// tagKeys are the credentials that are too long to be guessed from a tag. The list must not depend on a node.hcl,
// because a planted one would name a key of its own.
var tagKeys = []reference.Reference{
	"credential:" + node.CredentialKey,
	"credential:strongroom.tls.client.key",
	"credential:strongroom.seal.client.key",
	"credential:strongroom.seal.token",
	"credential:strongroom.eab.key",
}

const (
	minTagKey = 20
	maxTagKey = 64 << 10
)

// tags returns an HMAC of the file for each secret credential that the node has. One tag is enough, so that the file
// outlasts the replacement of the other credentials.
func (o Options) tags(k kept) []string {
	return o.tagsUnder(tagKeys, fmt.Appendf(nil, "Strongroom keeps a node.hcl\n%s\n%s\n%s", k.purpose(), k.Instead, k.Content))
}

// tagsUnder uses the source's values of the keys. A changed value may lie on the same partition as the tag.
func (o Options) tagsUnder(keys []reference.Reference, message []byte) []string {
	var tags []string
	for _, from := range keys {
		key, err := o.sourceReader().Read(context.Background(), from, maxTagKey)
		if err != nil || len(key) < minTagKey {
			continue
		}
		mac := hmac.New(sha256.New, key)
		mac.Write(message)
		tags = append(tags, hex.EncodeToString(mac.Sum(nil)))
	}
	return tags
}

func (o Options) isTagged(k kept) bool {
	return slices.ContainsFunc(o.tags(k), func(tag string) bool { return slices.Contains(k.Tags, tag) })
}

// isInUse reports whether the node already uses the file in this boot.
func (o Options) isInUse(k kept) bool {
	inUse, _ := Current(o.Root)
	if o.trial != nil {
		inUse = o.trial.Previous
	}
	return inUse != nil && bytes.Equal(inUse, k.Content)
}
