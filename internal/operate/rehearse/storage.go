package rehearse

import (
	"bytes"
	"errors"
	"os"
	"path/filepath"
	"time"

	"go.etcd.io/bbolt"

	"github.com/strongroom/strongroom/internal/cluster/raftdata"
)

// This file reads and changes the storage of a server that is halted.

const (
	// withoutQuorum makes the server one of two voters. Nothing can listen at port 0, so it never wins an election. Only an
	// active node opens audit devices, loads secrets engines, revokes leases and rotates passwords.
	withoutQuorum = `[{"id": "rehearsal", "address": "127.0.0.1:0"}, {"id": "nobody", "address": "127.0.0.2:0"}]`
	alone         = `[{"id": "rehearsal", "address": "127.0.0.1:0"}]`
)

func (s *server) setVoters(peers string) error {
	return os.WriteFile(filepath.Join(s.data(), "raft", "peers.json"), []byte(peers), 0o600)
}

func (s *server) withEntries(use func(*bbolt.Bucket) error) error {
	db, err := bbolt.Open(filepath.Join(s.data(), "vault.db"), 0o600, &bbolt.Options{NoFreelistSync: true, Timeout: time.Minute})
	if err != nil {
		return err
	}
	err = db.Update(func(tx *bbolt.Tx) error {
		entries := tx.Bucket([]byte("data"))
		if entries == nil {
			return errors.New("the temporary server's database has no entries")
		}
		return use(entries)
	})
	return errors.Join(err, db.Close())
}

// requiredKeys returns which shares the server's data requires.
func (s *server) requiredKeys() (raftdata.Keys, error) {
	found := map[string][]byte{}
	err := s.withEntries(func(entries *bbolt.Bucket) error {
		prefix := []byte("core/")
		cursor := entries.Cursor()
		for name, value := cursor.Seek(prefix); bytes.HasPrefix(name, prefix); name, value = cursor.Next() {
			if raftdata.DescribesKeys(string(name)) {
				found[string(name)] = bytes.Clone(value)
			}
		}
		return nil
	})
	if err != nil {
		return raftdata.Keys{}, err
	}
	return raftdata.KeysOf(found)
}

// removeAuditDevices lets an isolated server answer requests, which it refuses while none of its devices works.
func (s *server) removeAuditDevices() error {
	return s.withEntries(func(entries *bbolt.Bucket) error {
		return errors.Join(entries.Delete([]byte("core/audit")), entries.Delete([]byte("core/local-audit")))
	})
}
