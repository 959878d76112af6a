package rehearse

import (
	"cmp"
	"errors"
	"fmt"
	"slices"

	"github.com/strongroom/strongroom/internal/agent/operator/messages"
	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/cluster/keyshares"
	"github.com/strongroom/strongroom/internal/cluster/raftdata"
	"github.com/strongroom/strongroom/internal/operate/holder"
)

// Envelopes are encrypted shares of any age, and the people who are there to decrypt them.
type Envelopes struct {
	List    []keyshares.Envelope
	Holders []*holder.Holder
}

// Shares is [Options.Shares]. It fails unless at least one share belongs to the data.
func (all Envelopes) Shares(cluster string, data raftdata.Keys) ([]messages.Share, error) {
	var shares []messages.Share
	var unopened error
	unfit := errors.New("there is no key share")
	for _, e := range all.List {
		isCopy := slices.ContainsFunc(shares, func(s messages.Share) bool { return s.Holder == e.Owner() })
		if !e.IsShare() || isCopy {
			continue
		}
		if err := e.Fits(cmp.Or(cluster, e.Cluster), data); err != nil {
			unfit = err
			continue
		}
		secret, err := all.open(e)
		if err != nil {
			unopened = fmt.Errorf("decrypt %s: %w", e, err)
			continue
		}
		shares = append(shares, messages.Share{Holder: e.Owner(), Secret: secret})
	}
	if len(shares) > 0 {
		return shares, nil
	}
	reason := hints.Line(cmp.Or(unopened, unfit)) // Its hints are about unsealing a node.
	return nil, hints.With(errors.New("none of your shares can be used for this backup: "+reason),
		"it requires the shares that were valid when it was taken, and the private keys of their holders")
}

func (all Envelopes) open(e keyshares.Envelope) ([]byte, error) {
	for _, h := range all.Holders {
		secret, err := h.Open(e)
		if !errors.Is(err, keyshares.ErrOtherIdentity) {
			return secret, err
		}
	}
	return nil, keyshares.ErrOtherIdentity
}

// Close overwrites the decrypted shares.
func (all Envelopes) Close() {
	for _, h := range all.Holders {
		h.Close()
	}
}
