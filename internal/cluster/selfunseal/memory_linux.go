package selfunseal

import (
	"encoding/json"
	"errors"
	"fmt"
	"slices"

	"github.com/strongroom/strongroom/internal/base/stored"
	"github.com/strongroom/strongroom/internal/cluster/keyshares"
	"github.com/strongroom/strongroom/internal/cluster/raftdata"
)

var memoryFormat = stored.Format[memory]{Schema: "strongroom.sealed-shares/v1"}

// memory is what the TPM protects.
type memory struct {
	// Proven has opened the data.
	Proven set `json:"proven,omitempty"`
	// Next is being collected, or waits for its rekey to take effect. NextRekey is as in [raftdata.Keys].
	Next      set    `json:"next,omitempty"`
	NextRekey string `json:"next_rekey,omitempty"`

	pcrs   []string // of the bindings that open now
	loaded []byte   // their content, with the fields that this release does not know
}

type set []share

type share struct {
	Holder string `json:"holder"`
	Secret []byte `json:"secret"` // decoded
}

func (s set) opens(data raftdata.Barrier) bool {
	var secrets [][]byte
	for _, one := range s {
		secrets = append(secrets, one.Secret)
	}
	key := keyshares.Combine(secrets)
	defer clear(key)
	return len(s) > 0 && data.OpensWith(key)
}

// with lets a share replace an earlier one of its holder, and any that cannot belong to the same key.
func (s set) with(added share) set {
	isReplaced := func(old share) bool {
		sameHolder := old.Holder != "" && old.Holder == added.Holder
		return sameHolder || !keyshares.Combinable(old.Secret, added.Secret)
	}
	return append(slices.DeleteFunc(s, isReplaced), added)
}

func (s set) wipe() {
	for _, one := range s {
		clear(one.Secret)
	}
}

func (m *memory) wipe() {
	m.Proven.wipe()
	m.Next.wipe()
	clear(m.loaded)
}

// promote replaces the proven shares as soon as the next ones open the data, and reports whether it has.
func (m *memory) promote(data raftdata.Barrier) bool {
	if !m.Next.opens(data) {
		return false
	}
	m.Proven.wipe()
	m.Proven = m.Next
	m.Next = nil
	return true
}

// decode fills in the fields from what was loaded. Unlike [stored.Format.Decode], it leaves no copy that is not wiped,
// and its errors quote nothing.
func (m *memory) decode() error {
	unknownFormat := errors.New("the sealed shares have an unknown format")
	var header struct {
		Schema string `json:"schema"`
	}
	if json.Unmarshal(m.loaded, &header) != nil {
		return unknownFormat
	}
	if err := memoryFormat.Check(header.Schema); err != nil {
		return fmt.Errorf("read the sealed shares: %w", err)
	}
	if json.Unmarshal(m.loaded, m) != nil {
		return unknownFormat
	}
	return nil
}
