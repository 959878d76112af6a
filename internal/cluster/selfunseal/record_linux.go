package selfunseal

import (
	"bytes"
	"context"
	"fmt"

	"github.com/strongroom/strongroom/internal/base/stored"
	"github.com/strongroom/strongroom/internal/cluster/raftdata"
)

// A binding that is sealed anew loses its unknown fields, because they could contain the replaced shares.
var recordFormat = stored.Format[record]{Schema: "strongroom.remembered-shares/v1", Identity: []string{"sealed"}}

// record is the content of [raftdata.SharesFile].
type record struct {
	// Bindings all contain the same [memory]. There are two while a change of the firmware is announced.
	Bindings []binding `json:"bindings"`
}

// readRecord returns nil if the node remembers nothing.
func (k *ShareStore) readRecord() (*record, error) {
	content, err := k.Data.ReadShares()
	if err != nil || content == nil {
		return nil, err
	}
	r, err := recordFormat.Decode(content)
	if err != nil {
		return nil, fmt.Errorf("read the file %s: %w", raftdata.SharesFile, err)
	}
	if len(r.Bindings) == 0 {
		return nil, fmt.Errorf("the file %s contains no shares", raftdata.SharesFile)
	}
	for _, b := range r.Bindings {
		if _, err := parsePCRs(b.PCRs); err != nil {
			return nil, fmt.Errorf("the file %s: %w", raftdata.SharesFile, err)
		}
	}
	return &r, nil
}

func (k *ShareStore) writeRecord(r *record) error {
	previous, _ := k.Data.ReadShares() // An enrolment replaces a file that cannot be read.
	content, err := recordFormat.Encode(*r, previous)
	if err != nil {
		return err
	}
	return k.Data.WriteShares(content)
}

// load returns an empty memory if the node remembers nothing, and also together with an error.
func (k *ShareStore) load(ctx context.Context) (*memory, error) {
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
		plain, err := k.open(ctx, b)
		if err != nil {
			refusal = err
			continue
		}
		if len(m.pcrs) == 0 {
			m.loaded = bytes.Clone(plain)
		}
		if bytes.Equal(plain, m.loaded) { // Anybody can seal other content, to add its PCRs to those of the shares.
			m.pcrs = append(m.pcrs, b.PCRs)
		}
		clear(plain)
	}
	if len(m.pcrs) == 0 {
		return m, refusal
	}
	if err := m.decode(); err != nil {
		m.wipe()
		return &memory{}, err
	}
	return m, nil
}

// save keeps only the bindings that have opened, so that shares never follow a changed machine without [ShareStore.Rebind].
func (k *ShareStore) save(ctx context.Context, m *memory) error {
	plain, err := memoryFormat.Encode(*m, m.loaded)
	if err != nil {
		return err
	}
	defer clear(plain)
	r := &record{}
	for _, pcrs := range m.pcrs {
		b, err := k.bind(ctx, plain, pcrs)
		if err != nil {
			return err
		}
		r.Bindings = append(r.Bindings, b)
	}
	return k.writeRecord(r)
}
