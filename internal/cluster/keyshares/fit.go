package keyshares

import (
	"errors"
	"fmt"

	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/cluster/raftdata"
)

// Fits returns why a share is not one of those that a server's data requires, or nil. The server itself cannot tell
// before it has enough shares, and then discards the right ones too.
func (e Envelope) Fits(cluster string, data raftdata.Keys) error {
	// An auto-unseal encrypts its key again when the key service rotates, so only a Shamir seal keeps its digest.
	comparable := e.Storage != "" && e.Kind == UnsealKey && data.Shamir
	switch {
	case e.Cluster != cluster:
		return hints.With(fmt.Errorf("%s belongs to the cluster %q, and this node to %q", e, e.Cluster, cluster),
			"select the share's cluster by its directory or context; if its backup was restored here, "+
				"skip this check, as in imagebuild unseal --share FILE --unchecked")
	case data.Digest == "": // The node cannot say what it requires.
		return nil
	case data.Tear.Damage == raftdata.NoShares:
		return hints.With(errors.New(data.Tear.Problem()), data.Tear.RemedyForAbsentMember())
	case data.Tear.Exists() && data.Tear.Rekey == "":
		return hints.With(errors.New(data.Tear.Problem()),
			"pass your share of that rekey with imagebuild unseal --share FILE --unchecked, or type it with imagebuild unseal --share -")
	case e.Ceremony == data.Rekey && comparable && e.Storage != data.Digest:
		return hints.With(fmt.Errorf("%s seems to belong to another cluster that is also called %q", e, cluster),
			"use the share of the cluster whose data this node has; if that is this share, and the root key was rotated or "+
				"the seal was changed and changed back, skip this check, as in imagebuild unseal --share FILE --unchecked")
	case e.Ceremony == data.Rekey:
		return nil
	case e.IsLaterThan(data):
		return hints.With(fmt.Errorf("%s is from %s, and this node's data requires the older shares of %s", e, Origin(e.Ceremony), Origin(data.Rekey)),
			"that rekey was not finished, this node has missed it, or an older backup was restored: ask the earlier holders")
	case e.Ceremony != "":
		return hints.With(fmt.Errorf("%s is from %s, and this node's data requires the shares of %s", e, Origin(e.Ceremony), Origin(data.Rekey)),
			"a later rekey has replaced it, unless an older backup was restored; "+fetchHint)
	}
	return hints.With(fmt.Errorf("%s is from %s, and a rekey has replaced it: this node's data requires the shares of %s",
		e, Origin(e.Ceremony), Origin(data.Rekey)), fetchHint)
}

// IsLaterThan reports whether the share is known to come from a rekey that a server's data does not contain.
func (e Envelope) IsLaterThan(data raftdata.Keys) bool {
	return e.Ceremony != "" && (e.Replaces == data.Rekey || data.Rekey == "")
}

const fetchHint = "if you are still a holder, get your new share with imagebuild shares fetch"

// Origin names where a set of shares comes from, within a sentence.
func Origin(ceremony string) string {
	if ceremony == "" {
		return "the bootstrap"
	}
	return fmt.Sprintf("the rekey %.8s", ceremony)
}
