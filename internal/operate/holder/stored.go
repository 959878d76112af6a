package holder

import (
	"slices"

	"github.com/strongroom/strongroom/internal/cluster/keyshares"
	"github.com/strongroom/strongroom/internal/cluster/raftdata"
)

// Envelopes returns those in this person's folder, and then the further stored ones, also with an error.
func (h *Holder) Envelopes() ([]keyshares.Envelope, error) {
	all, err := h.Folder.List()
	return append(all, h.storedBesides(all)...), err
}

// storedBesides leaves out the envelopes that this person has already, and those of another cluster than theirs.
func (h *Holder) storedBesides(own []keyshares.Envelope) []keyshares.Envelope {
	var further []keyshares.Envelope
	for _, e := range h.Stored {
		isSame := func(o keyshares.Envelope) bool { return o.Ciphertext == e.Ciphertext }
		sameCluster := func(o keyshares.Envelope) bool { return o.Cluster == e.Cluster }
		isForeign := len(own) > 0 && !slices.ContainsFunc(own, sameCluster)
		if !isForeign && !slices.ContainsFunc(own, isSame) {
			further = append(further, e)
		}
	}
	return further
}

// Opens reports whether this person can decrypt an envelope.
func (h *Holder) Opens(e keyshares.Envelope) bool {
	_, err := h.Open(e)
	return err == nil
}

// GivenShare returns the share that was given from outside the folder, which must fit a server's data. The envelope is
// zero if the share was typed.
func (h *Holder) GivenShare(cluster string, data raftdata.Keys) (keyshares.Envelope, []byte, error) {
	chosen, err := h.choose(cluster, data)
	if err != nil {
		return keyshares.Envelope{}, nil, err
	}
	return h.Given.envelope, chosen.List[0].Secret, nil
}

// requiredBy selects the envelopes that a server's data may require.
func requiredBy(cluster string, data raftdata.Keys) func(keyshares.Envelope) bool {
	return func(e keyshares.Envelope) bool { return e.Fits(cluster, data) == nil }
}
