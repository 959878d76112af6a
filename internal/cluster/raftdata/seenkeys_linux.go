package raftdata

import (
	"bytes"
	"encoding/binary"
	"errors"
	"fmt"
	"io/fs"
	"os"

	"golang.org/x/sys/unix"
	"google.golang.org/protobuf/encoding/protowire"

	"github.com/strongroom/strongroom/internal/base/stored"
)

// SeenKeysFile contains [SeenKeys]. It lies among the data, so that it is erased together with it.
const SeenKeysFile = "seen-keys.json"

var seenKeysFormat = stored.Format[SeenKeys]{Schema: "strongroom.seen-keys/v1"}

// examineKeys reads the keys, compares them with the record, and updates it. announced may be nil.
func (d Directory) examineKeys(announced *Announcement) (State, error) {
	// The lock of the data directory itself is held for as long as the TPM works.
	lock, err := os.Open(d.path("raft"))
	if errors.Is(err, fs.ErrNotExist) {
		return State{}, nil
	}
	if err != nil {
		return State{}, err
	}
	defer lock.Close()
	if err := unix.Flock(int(lock.Fd()), unix.LOCK_EX); err != nil {
		return State{}, fmt.Errorf("lock %s: %w", lock.Name(), err)
	}
	var data State
	var entries KeyEntries
	err = d.read(appliedFile, &data, func(b bolt, s *State) (err error) {
		entries, err = readKeyEntries(b)
		return errors.Join(err, readKeys(b, s), readApplied(b, s))
	})
	if err != nil || data.Keys.Digest == "" {
		return State{}, err
	}
	entries.Threshold = data.barrier.Threshold
	// Neither an unreadable record nor a full disk may keep the holders from learning which shares unseal the server.
	before, _ := seenKeysFormat.ReadFile(d.path(SeenKeysFile))
	seen := before
	seen.Observe(entries, func() Written { return d.searchLog(data.Last.Index, data.barrier) })
	if announced != nil {
		seen.Announce(*announced)
	}
	if seen != before {
		err = seenKeysFormat.WriteFile(d.path(SeenKeysFile), seen, 0o600)
	}
	if err != nil && announced != nil {
		return State{}, err
	}
	return State{Keys: seen.Describe(data.Keys)}, nil
}

// maxSearched is more than the server keeps in its log by default.
const maxSearched = 50_000

// searchLog goes back from the last applied entry to the write of the key. Only later writes of the same term belong to
// it, because every active node writes the keyring and the root key again from time to time.
func (d Directory) searchLog(applied uint64, present Barrier) Written {
	key, settings := rekeyedEntries(present.Shamir)
	reached := map[uint64]Written{} // by term
	for back := range min(applied, maxSearched) {
		entry := d.logEntry(applied - back)
		term, readable := termOf(entry)
		switch {
		case !readable:
			return NotInLog
		case puts(entry, settings):
			reached[term] = WroteSettings
		case puts(entry, vaultRootKey), puts(entry, openBaoRootKey):
			reached[term] = max(reached[term], WroteRootKey)
		}
		if !puts(entry, key) {
			continue
		}
		if !bytes.Contains(entry, []byte(present.rootKey)) { // A restore has replaced it.
			return NotInLog
		}
		return max(reached[term], WroteKey)
	}
	return NotInLog
}

// logEntry returns nil if the entry cannot be read.
func (d Directory) logEntry(index uint64) []byte {
	var entry []byte
	err := d.read(logFile, &State{}, func(b bolt, _ *State) (err error) {
		_, entry, err = b.get("logs", binary.BigEndian.AppendUint64(nil, index))
		return err
	})
	if err != nil {
		return nil
	}
	return entry
}

// puts reports whether a log entry contains a LogOperation (op_type = 1, key = 3) that writes a key.
func puts(entry []byte, key string) bool {
	const putOp = 2
	operation := protowire.AppendTag(nil, 1, protowire.VarintType)
	operation = protowire.AppendVarint(operation, putOp)
	operation = protowire.AppendTag(operation, 3, protowire.BytesType)
	return bytes.Contains(entry, protowire.AppendString(operation, key))
}
