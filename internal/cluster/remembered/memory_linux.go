package remembered

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"slices"

	"github.com/strongroom/strongroom/internal/cluster/keyshares"
	"github.com/strongroom/strongroom/internal/cluster/raftdata"
)

const schema = "strongroom.remembered-shares/v1"

// record is the content of [raftdata.SharesFile].
type record struct {
	Schema string `json:"schema"`
	// Bindings all contain the same [memory]. There are two while a change of the firmware is announced.
	Bindings []binding `json:"bindings"`
}

type binding struct {
	PCRs   string `json:"pcrs"`
	Sealed string `json:"sealed"`
}

// memory is what the TPM protects.
type memory struct {
	// Proven has opened the data.
	Proven set `json:"proven,omitempty"`
	// Next is being collected, or waits for its rekey to take effect. NextRekey is as in [raftdata.Keys].
	Next      set    `json:"next,omitempty"`
	NextRekey string `json:"next_rekey,omitempty"`

	pcrs []string // of the bindings that open now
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

// readRecord returns nil if the node remembers nothing.
func (k *Keeper) readRecord() (*record, error) {
	content, err := k.Data.ReadShares()
	if err != nil || content == nil {
		return nil, err
	}
	var r record
	if json.Unmarshal(content, &r) != nil || r.Schema != schema || len(r.Bindings) == 0 {
		return nil, fmt.Errorf("the file %s is damaged, or is of a later release", raftdata.SharesFile)
	}
	for _, b := range r.Bindings {
		if err := checkPCRs(b.PCRs); err != nil {
			return nil, fmt.Errorf("the file %s: %w", raftdata.SharesFile, err)
		}
	}
	return &r, nil
}

func (k *Keeper) writeRecord(r *record) error {
	content, err := json.Marshal(r)
	if err != nil {
		return err
	}
	return k.Data.WriteShares(content)
}

// load returns an empty memory if the node remembers nothing, and also together with an error.
func (k *Keeper) load(ctx context.Context) (*memory, error) {
	m := &memory{}
	r, err := k.readRecord()
	if r == nil {
		return m, err
	}
	if err := k.checkSMBIOS(); err != nil {
		return m, err
	}
	var refusal error
	for _, b := range r.Bindings {
		plain, err := k.unseal(ctx, b.Sealed)
		if err != nil {
			refusal = err
			continue
		}
		m.wipe()
		err = json.Unmarshal(plain, m)
		clear(plain)
		if err != nil { // It could quote a share.
			return &memory{}, errors.New("the sealed shares have an unknown format")
		}
		m.pcrs = append(m.pcrs, b.PCRs)
	}
	if len(m.pcrs) == 0 {
		return m, refusal
	}
	return m, nil
}

// save keeps only the bindings that have opened, so that shares never follow a changed machine without [Keeper.Rebind].
func (k *Keeper) save(ctx context.Context, m *memory) error {
	plain, err := json.Marshal(m)
	if err != nil {
		return err
	}
	defer clear(plain)
	r := &record{Schema: schema}
	for _, pcrs := range m.pcrs {
		sealed, err := k.seal(ctx, plain, pcrs)
		if err != nil {
			return err
		}
		r.Bindings = append(r.Bindings, binding{pcrs, sealed})
	}
	return k.writeRecord(r)
}
