package keyshares

import (
	"slices"
	"strings"
	"time"

	"github.com/strongroom/strongroom/internal/base/agekey"
	"github.com/strongroom/strongroom/internal/cluster/raftdata"
)

// ProofLifetime is how long a [Proof] counts.
const ProofLifetime = 90 * 24 * time.Hour

// Proof records when a holder has last decrypted one envelope.
type Proof struct {
	Fingerprint string    `json:"fingerprint"` // of that envelope
	Proven      time.Time `json:"proven,omitzero"`
	// Unfetched means that the holder is known never to have decrypted it. An old copy has neither that nor dates.
	Unfetched bool `json:"unfetched,omitempty"`
}

// Copy is an encrypted share with its proof. A share has one envelope for each key that its holder has moved it to.
type Copy struct {
	Envelope
	Proof
}

// CopyOf returns an envelope with a proof, or with an empty one if the proof is about anything else.
func CopyOf(e Envelope, p Proof) Copy {
	fields := []string{e.purpose(), e.Node, e.Storage, e.Check, e.Encryption, e.Recipient, e.Ciphertext}
	fingerprint := digest(strings.Join(fields, "\x00"))
	if p.Fingerprint != fingerprint {
		p = Proof{Fingerprint: fingerprint}
	}
	return Copy{e, p}
}

// IsStorable reports whether an envelope is a share whose ciphertext is tied to its purpose. Any other envelope could
// make its holder decrypt a secret that belongs elsewhere.
func (e Envelope) IsStorable() bool { return e.IsShare() && e.Encryption == "age" && e.Check != "" }

// IsTyped reports whether the share was entered by its holder, and was not encrypted by the node that has made it.
func (e Envelope) IsTyped() bool { return e.Node == "" }

// IsFor reports whether the envelope is encrypted to a public key.
func (e Envelope) IsFor(key string) bool { return agekey.Bare(e.Recipient) == agekey.Bare(key) }

// InSetOf reports whether two shares come from the same bootstrap or rekey.
func (e Envelope) InSetOf(other Envelope) bool {
	bothNameStorage := e.Storage != "" && other.Storage != ""
	otherBootstrap := e.Ceremony == "" && bothNameStorage && e.Storage != other.Storage
	return e.Cluster == other.Cluster && e.Ceremony == other.Ceremony && !otherBootstrap
}

// Contradicts reports whether two envelopes of one set cannot both be right.
func (e Envelope) Contradicts(other Envelope) bool {
	if !e.InSetOf(other) {
		return false
	}
	if e.Owner() == other.Owner() {
		return e.Check != other.Check || e.purpose() != other.purpose() || e.Node != other.Node
	}
	bothListHolders := !e.IsTyped() && !other.IsTyped()
	return bothListHolders && (e.Threshold != other.Threshold || !slices.Equal(e.Roster().Names(), other.Roster().Names()))
}

// SetOf returns the copies of one cluster that its data requires. If the data does not decide that, it returns the newest set.
func SetOf(copies []Copy, data raftdata.Keys) []Copy {
	fitting := slices.DeleteFunc(slices.Clone(copies), func(c Copy) bool { return c.Fits(c.Cluster, data) != nil })
	if len(fitting) == 0 {
		return nil
	}
	chosen := slices.MaxFunc(fitting, func(a, b Copy) int { return a.Made.Compare(b.Made) })
	for _, c := range fitting {
		if c.Storage != "" && c.Storage == data.Digest {
			chosen = c
		}
	}
	return slices.DeleteFunc(fitting, func(c Copy) bool { return !c.InSetOf(chosen.Envelope) })
}
