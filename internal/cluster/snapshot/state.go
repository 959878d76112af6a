package snapshot

import (
	"bufio"
	"bytes"
	"encoding/binary"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"strings"

	"github.com/strongroom/strongroom/internal/cluster/raftdata"
)

// State is what can be read from state.bin without a key: the names of the entries, and the few entries that the barrier does not encrypt.
type State struct {
	Entries int
	Seal    string // "type" of core/seal-config
	KeyID   string // of the key that wraps core/hsm/barrier-unseal-keys
	keyring bool
	// keyEntries are the values for [raftdata.KeysOf].
	keyEntries map[string][]byte
}

// maxEntry is far above the maximum size of an entry, max_entry_size, which is 1 MiB by default.
const maxEntry = 64 << 20

// maxRead is the maximum size of the entries that are parsed.
const maxRead = 64 << 10

// ReadState parses the storage as the Raft FSM writes it: protobuf messages (string key = 1, bytes value = 2), each after its length. See
// github.com/hashicorp/vault, physical/raft/fsm.go (Persist) and sdk/plugin/pb. It keeps only the beginning of each entry in memory.
func ReadState(r io.Reader) (State, error) {
	in := bufio.NewReaderSize(r, 32<<10)
	s := State{keyEntries: map[string][]byte{}}
	var head [maxRead]byte
	for {
		length, err := binary.ReadUvarint(in)
		if err == io.EOF {
			return s, nil
		}
		if err != nil {
			return s, err
		}
		if length == 0 || length > maxEntry {
			return s, fmt.Errorf("entry %d: invalid length %d", s.Entries+1, length)
		}
		begin := head[:min(length, 1024)]
		if _, err := io.ReadFull(in, begin); err != nil {
			return s, unexpectedEOF(err)
		}
		key, err := entryKey(begin)
		if err != nil {
			return s, fmt.Errorf("entry %d: %w", s.Entries+1, err)
		}
		if raftdata.DescribesKeys(key) && length <= maxRead {
			begin = head[:length]
			if _, err := io.ReadFull(in, begin[min(length, 1024):]); err != nil {
				return s, unexpectedEOF(err)
			}
			if err := s.note(key, begin); err != nil {
				return s, err
			}
		} else if _, err := in.Discard(int(length) - len(begin)); err != nil {
			return s, unexpectedEOF(err)
		}
		s.keyring = s.keyring || key == "core/keyring"
		s.Entries++
	}
}

// Initialized returns an error if no server could start from this storage.
func (s State) Initialized() error {
	switch {
	case s.Entries == 0:
		return errors.New("the storage is empty")
	case !s.keyring:
		return errors.New("the storage has no core/keyring: not from an initialised server")
	case s.Seal == "":
		return errors.New("the storage has no core/seal-config: not from an initialised server")
	}
	return nil
}

func (s *State) note(key string, entry []byte) error {
	value, err := field(entry, 2)
	if err != nil {
		return fmt.Errorf("%s: %w", key, err)
	}
	s.keyEntries[key] = bytes.Clone(value)
	switch key {
	case "core/seal-config":
		var config struct {
			Type string `json:"type"`
		}
		if err := json.Unmarshal(value, &config); err != nil {
			return fmt.Errorf("%s: %w", key, err)
		}
		s.Seal = printable(config.Type)
	case "core/hsm/barrier-unseal-keys":
		s.KeyID = keyIDOf(value)
	}
	return nil
}

// keyIDOf returns the key id in a wrapping.BlobInfo of hashicorp/go-kms-wrapping (key_info = 5, key_id = 3). It is empty with the seal "shamir",
// and for an unknown format, which is no reason to reject a backup.
func keyIDOf(blob []byte) string {
	info, err := field(blob, 5)
	if err != nil {
		return ""
	}
	id, err := field(info, 3)
	if err != nil {
		return ""
	}
	return printable(string(id))
}

// printable sanitises a name from the storage.
func printable(text string) string {
	if len(text) > 512 {
		text = text[:512]
	}
	return strings.Map(func(r rune) rune {
		if r < ' ' || r > '~' {
			return -1
		}
		return r
	}, text)
}

func entryKey(begin []byte) (string, error) {
	const tag = 1<<3 | 2
	if len(begin) < 2 || begin[0] != tag {
		return "", errors.New("does not start with a key")
	}
	length, n := binary.Uvarint(begin[1:])
	if n <= 0 || length == 0 {
		return "", errors.New("invalid length of its key")
	}
	// The relevant keys are short, so a long one may be truncated.
	rest := begin[1+n:]
	return string(rest[:min(length, uint64(len(rest)))]), nil
}

// field returns the first length-delimited field with this number in a protobuf message, or nil if there is none.
func field(message []byte, number uint64) ([]byte, error) {
	broken := errors.New("invalid protobuf message")
	for len(message) > 0 {
		tag, n := binary.Uvarint(message)
		if n <= 0 {
			return nil, broken
		}
		message = message[n:]
		switch tag & 7 {
		case 0:
			if _, n = binary.Uvarint(message); n <= 0 {
				return nil, broken
			}
			message = message[n:]
		case 2:
			length, n := binary.Uvarint(message)
			if n <= 0 || length > uint64(len(message)-n) {
				return nil, broken
			}
			value := message[n : n+int(length)]
			if tag>>3 == number {
				return value, nil
			}
			message = message[n+int(length):]
		case 1, 5:
			n := map[uint64]int{1: 8, 5: 4}[tag&7]
			if len(message) < n {
				return nil, broken
			}
			message = message[n:]
		default:
			return nil, broken
		}
	}
	return nil, nil
}

// unexpectedEOF turns an EOF within an entry into an unexpected one.
func unexpectedEOF(err error) error {
	if err == io.EOF {
		return io.ErrUnexpectedEOF
	}
	return err
}
