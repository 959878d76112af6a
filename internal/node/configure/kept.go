package configure

import (
	"bytes"
	"context"
	"crypto/hmac"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"
	"os"
	"slices"

	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/node"
	"github.com/strongroom/strongroom/internal/node/reference"
	"github.com/strongroom/strongroom/internal/node/source"
	"github.com/strongroom/strongroom/internal/node/voucher"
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
	Sent    bool             `json:"sent"`
	Tags    []string         `json:"tags,omitempty"` // see [Options.tags]
	Voucher *voucher.Voucher `json:"voucher,omitempty"`
}

func (k kept) purpose() voucher.Purpose {
	if k.Sent {
		return voucher.Sent
	}
	return voucher.Previous
}

// keptInsteadOf returns the node.hcl that replaces the source's, or nil. It deletes one that was kept for another
// source, and sets one aside that it cannot trust.
func (o Options) keptInsteadOf(ctx context.Context, found source.Document, zone func() string) (*kept, error) {
	if o.trying() {
		_ = os.Remove(o.path(node.IgnoredConfigPath)) // Its notice asks for this reload.
	}
	k, err := readJSON[kept](o.Root, node.KeptConfigPath)
	if err != nil {
		o.ignoreKept(ctx, err)
		return nil, nil
	}
	if k == nil {
		return nil, nil
	}
	config, invalid := o.parse(found)
	// Without an operator block in the source, nobody is allowed to reload the node.
	apiIsOff := invalid == nil && config.Operator == nil
	if apiIsOff || k.Instead != node.Digest(found.Content) {
		if o.trying() {
			return nil, nil // try replaces it in one step.
		}
		o.Log.InfoContext(ctx, "the node.hcl that a reload has kept is not for the source's, so it is deleted")
		if err := removeDurably(o.Root, node.KeptConfigPath); err != nil {
			o.Log.WarnContext(ctx, "cannot delete the kept node.hcl", "error", err)
		}
		return nil, nil
	}
	if trusted, err := o.trusts(ctx, *k, found, zone); !trusted {
		o.holdRevocations(ctx, k.Content) // The file may be genuine, and they only take access away.
		return nil, err
	}
	if !slices.Equal(k.Tags, o.tags(*k)) {
		if err := o.keep(*k); err != nil { // A full disk must not keep the node down.
			o.Log.WarnContext(ctx, "cannot renew the tags of the kept node.hcl", "error", err)
		}
	}
	return k, nil
}

// trusts reports whether the node may use a kept file instead of the source's. An error means that it cannot tell yet.
func (o Options) trusts(ctx context.Context, k kept, found source.Document, zone func() string) (bool, error) {
	sourceIsOnSamePartition := found.Source == node.ConfigPath // Whoever can plant the file can then write the source.
	if o.isTagged(k) || o.isInUse(k) || sourceIsOnSamePartition {
		return true, nil
	}
	seedKeys, err := o.sources().SeedKeys()
	requiresSignatures := err != nil || len(seedKeys) > 0
	if !requiresSignatures && o.grantsNothing(k, found) {
		return true, nil
	}
	if k.Voucher == nil {
		o.ignoreKept(ctx, errors.New("nothing shows that a reload of this node has written it"))
		return false, nil
	}
	cas, err := o.operatorsOf(ctx, found, zone)
	if err != nil {
		// The source's file may be the wrong one, so an outage must not make the node use it.
		return false, hints.With(fmt.Errorf("cannot check %s: %w", node.KeptConfigPath, err),
			"the node tries again; any change of the source's node.hcl discards the kept file")
	}
	if err := k.Voucher.Verify(k.purpose(), node.Digest(k.Content), cas, o.revokedIn(found.Content)); err != nil {
		o.ignoreKept(ctx, err)
		return false, nil
	}
	// A voucher does not name the source, so it may be older than the source's revocations.
	o.holdRevocations(ctx, found.Content)
	return true, nil
}

// keep writes the file with the tags of today's credentials.
func (o Options) keep(k kept) error {
	k.Tags = o.tags(k)
	return writeJSON(o.Root, node.KeptConfigPath, k)
}

// ignoreKept sets the file aside, where the node's status reports it. A file that cannot be moved must not make
// the run fail, because the operator's API would then start with settings from the same partition.
func (o Options) ignoreKept(ctx context.Context, why error) {
	reason, _ := hints.Split(why.Error())
	o.Log.ErrorContext(ctx, "the node ignores "+node.KeptConfigPath+", and uses the source's node.hcl", "reason", reason)
	if err := os.Rename(o.path(node.KeptConfigPath), o.path(node.IgnoredConfigPath)); err != nil {
		o.Log.WarnContext(ctx, "cannot set the kept node.hcl aside", "error", err)
	}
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
	var tags []string
	for _, from := range tagKeys {
		key, err := o.reader().Read(context.Background(), from, maxTagKey)
		if err != nil || len(key) < minTagKey {
			continue
		}
		mac := hmac.New(sha256.New, key)
		fmt.Fprintf(mac, "Strongroom keeps a node.hcl\n%s\n%s\n%s", k.purpose(), k.Instead, k.Content)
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

// operatorsOf reads the operators' CA certificates that the source's node.hcl refers to. If its operator block has a
// mistake, they are those of the default credential.
func (o Options) operatorsOf(ctx context.Context, found source.Document, zone func() string) ([]byte, error) {
	block, clusterCA := node.ParseOperator(found.Content, o.image())
	if block == nil {
		return o.reader().Certificates(ctx, "credential:"+node.CredentialOperatorCA)
	}
	kind, _ := block.CA.Split()
	needsNetwork := kind != "credential" && kind != "file"
	if config, invalid := o.parse(found); invalid == nil && needsNetwork {
		// The file is not in use, so the node is starting, and its firewall is still closed.
		if err := errors.Join(o.applyInbound(config), o.applyOutbound(ctx, config, zone)); err != nil {
			return nil, err
		}
	}
	ctx, cancel := context.WithTimeout(ctx, operatorTimeout)
	defer cancel()
	reader := o.reader()
	reader.Fetcher.Allow = o.Firewall.Allow
	cluster, _ := reader.Certificates(ctx, clusterCA) // The image's CAs may be enough.
	return reader.WithCAs(cluster).Certificates(ctx, block.CA)
}
