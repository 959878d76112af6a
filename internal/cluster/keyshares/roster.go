package keyshares

import (
	"fmt"
	"slices"

	"github.com/strongroom/strongroom/internal/base/agekey"
	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/base/names"
	"github.com/strongroom/strongroom/internal/base/threshold"
)

// maxHolders is also the limit of the bootstrap block.
const maxHolders = 20

// Holder is a person with a public key that [agekey.Parse] accepts.
type Holder struct {
	Name string `json:"name"`
	Key  string `json:"key,omitempty"` // empty in a share that went to a sink
}

// Roster lists the holders of one set of shares.
type Roster struct {
	Threshold int      `json:"threshold,omitempty"` // the number of shares that are required
	Holders   []Holder `json:"holders,omitempty"`
}

// Names returns the names of the holders.
func (r Roster) Names() []string {
	var all []string
	for _, h := range r.Holders {
		all = append(all, h.Name)
	}
	return all
}

// KeyOf returns the key of a holder, or "".
func (r Roster) KeyOf(name string) string {
	for _, h := range r.Holders {
		if h.Name == name {
			return h.Key
		}
	}
	return ""
}

// Majority returns the default threshold for the holders.
func (r Roster) Majority() int { return threshold.Majority(len(r.Holders)) }

// SurvivesLoss reports whether the threshold can still be reached without one holder.
func (r Roster) SurvivesLoss() bool { return threshold.CheckLoss(r.Threshold, len(r.Holders)) == nil }

// Equal reports whether two rosters are the same.
func (r Roster) Equal(other Roster) bool {
	return r.Threshold == other.Threshold && slices.Equal(r.Holders, other.Holders)
}

// Validate returns why no shares can be made for these holders.
func (r Roster) Validate() error {
	for i, h := range r.Holders[:min(len(r.Holders), maxHolders)] {
		if !names.IsName(h.Name) {
			return hints.With(fmt.Errorf("holder %d has an invalid name", i+1), "use letters, digits, dots, dashes and underscores")
		}
		if _, err := agekey.Parse(h.Key); err != nil {
			return fmt.Errorf("holder %s: %w", h.Name, err)
		}
		for _, earlier := range r.Holders[:i] {
			if earlier.Name == h.Name {
				return fmt.Errorf("the holder %s is listed twice", h.Name)
			}
			if agekey.Bare(earlier.Key) == agekey.Bare(h.Key) {
				return hints.With(fmt.Errorf("%s and %s have the same public key", earlier.Name, h.Name), "use one key for each share")
			}
		}
	}
	if count := len(r.Holders); count < 1 || count > maxHolders {
		return fmt.Errorf("there must be 1 to %d holders, and there are %d", maxHolders, count)
	}
	return threshold.Check(r.Threshold, len(r.Holders))
}
