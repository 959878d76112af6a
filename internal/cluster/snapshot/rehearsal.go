package snapshot

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"time"

	"github.com/strongroom/strongroom/internal/cloud/objectstore"
)

// RehearsalSchema is the schema of a [Rehearsal].
const RehearsalSchema = "strongroom.snapshot-restore/v1"

// Rehearsal is the result of a restore test: of restoring an archive to a temporary server. It is stored beside the archive, as
// BACKUP.restored.json. imagebuild snapshot rehearse writes it, on a machine with a private key; the active node exports it as metrics.
type Rehearsal struct {
	Schema  string    `json:"schema"`
	Archive string    `json:"archive"`
	SHA256  string    `json:"sha256"` // of the encrypted archive
	At      time.Time `json:"at"`
	Error   string    `json:"error,omitempty"` // why the restore failed
	// About the restored server; incomplete after an error.
	Version   string  `json:"version,omitempty"`
	ClusterID string  `json:"cluster_id,omitempty"`
	Seconds   float64 `json:"seconds,omitempty"` // duration of the restore and the checks after it
	KeyID     string  `json:"key_id,omitempty"`  // key of the temporary server's seal
	Canary    string  `json:"canary,omitempty"`  // path of the secret that was read from the restored server
	// Passive means that the server was kept from becoming active, so it has loaded no secrets engine.
	Passive bool `json:"passive,omitempty"`
	// Sealed says why the server could not be unsealed. It has then decrypted nothing, so the rehearsal has not passed.
	Sealed string `json:"sealed,omitempty"`
	// Holders are those whose shares were at hand and belong to the data, separated by commas.
	Holders string `json:"holders,omitempty"`
}

// Passed reports whether the restored server has decrypted the data, and nothing has failed.
func (r Rehearsal) Passed() bool { return r.Error == "" && r.Sealed == "" }

// ParseRehearsal parses and checks the restore test of an archive.
func ParseRehearsal(content []byte, archive string) (Rehearsal, error) {
	var r Rehearsal
	if err := json.Unmarshal(content, &r); err != nil {
		return r, fmt.Errorf("cannot read the restore test of %s: %w", archive, err)
	}
	if r.Schema != RehearsalSchema || r.Archive != archive || r.At.IsZero() {
		return r, fmt.Errorf("cannot read the restore test of %s: wrong backup or schema, want schema %s", archive, RehearsalSchema)
	}
	return r, nil
}

// WriteRehearsal writes the result of a restore test beside its archive.
func WriteRehearsal(ctx context.Context, s Sink, r Rehearsal) error {
	content, err := json.MarshalIndent(r, "", "  ")
	if err != nil {
		return err
	}
	if err := objectstore.Put(ctx, s, r.Archive+rehearsalSuffix, append(content, '\n')); err != nil {
		return fmt.Errorf("cannot write the result of the restore test: %w", err)
	}
	return nil
}

// AddRehearsal writes a result if the sink contains the rehearsed archive, and no later result for it.
func AddRehearsal(ctx context.Context, s Sink, r Rehearsal) error {
	m, err := newShelf(s, "", "").manifest(ctx, r.Archive)
	if errors.Is(err, ErrNotFound) {
		return nil
	}
	if err != nil {
		return err
	}
	if m.Encrypted.SHA256 != r.SHA256 {
		return fmt.Errorf("the rehearsed copy of %s differs from the backup", r.Archive)
	}
	content, _ := get(ctx, s, r.Archive+rehearsalSuffix) // A result that cannot be read is replaced.
	stored, err := ParseRehearsal(content, r.Archive)
	if err == nil && (stored == r || Supersedes(stored.At, r.At)) {
		return nil
	}
	return WriteRehearsal(ctx, s, r)
}

// Supersedes reports whether a date is later than another, and does not lie in the future.
func Supersedes(date, other time.Time) bool { return date.After(other) && !inFuture(date, time.Now()) }

// maxRehearsals bounds how many results are read.
const maxRehearsals = 16

// setRestoreTest adds the restore tests of a sink's backups. It skips results that cannot be read. So that no wrong date can hide a failure, the
// failed test of the latest tested archive counts whatever its date is, and a date in the future or before the archive's counts for nothing else.
func (r *SinkResult) setRestoreTest(ctx context.Context, s Sink, backups []backup, now time.Time) {
	var tests []Rehearsal
	var last, lastWithKeys Rehearsal
	tried := 0
	for _, b := range backups {
		if !b.rehearsed {
			continue
		}
		if tried++; tried > maxRehearsals {
			break
		}
		content, err := get(ctx, s, b.Archive+rehearsalSuffix)
		if err != nil {
			continue
		}
		one, err := ParseRehearsal(content, b.Archive)
		if err != nil {
			continue
		}
		wrongDate := inFuture(one.At, now) || !b.misdated && inFuture(b.Taken, one.At)
		if !wrongDate || one.Error != "" {
			tests = append(tests, one)
		}
		if wrongDate {
			continue
		}
		if one.Passed() && one.At.After(r.Restored) {
			r.Restored = one.At
		}
		if one.At.After(last.At) {
			last = one
		}
		if one.Sealed == "" && one.At.After(lastWithKeys.At) {
			lastWithKeys = one
		}
	}
	if lastWithKeys.Error != "" { // A server that stays sealed does not get as far as this one did.
		last = lastWithKeys
	}
	r.LastRehearsal = last
	if len(tests) > 0 {
		r.RestoreError = cmp.Or(last.Error, tests[0].Error)
	}
}
