package snapshot

import (
	"archive/tar"
	"bufio"
	"bytes"
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"errors"
	"fmt"
	"hash"
	"io"
	"strings"

	"github.com/klauspost/compress/gzip" // faster than Go's own, and inflating is the slowest stage of a snapshot

	"github.com/strongroom/strongroom/internal/cluster/raftdata"
)

// Content describes a verified archive.
type Content struct {
	Index   uint64 `json:"index"`            // of the Raft log
	Term    uint64 `json:"term"`             // of Raft
	Entries int    `json:"entries"`          // number of storage entries
	Seal    string `json:"seal"`             // "shamir", "transit", …: seal type in the storage, which a restore needs
	KeyID   string `json:"key_id,omitempty"` // key of the seal that wraps the root key; empty with shamir
	Sealed  bool   `json:"sums_are_sealed"`  // has SHA256SUMS.sealed, which only a server with the same seal can verify
}

// maxSmall is the limit of both servers for the small files.
const maxSmall = 8191

// maxPadding bounds the zeroes that may follow the tar archive.
const maxPadding = 1 << 20

// Verify reads an archive of Vault or OpenBao (a gzipped tar with meta.json, state.bin, SHA256SUMS and SHA256SUMS.sealed) and verifies its
// checksums, lengths and structure, and that its storage is that of an initialised server. It needs a few kilobytes of memory, whereas
// hashicorp/raft-snapshot, which defines the format, writes state.bin to a disk.
func Verify(r io.Reader) (Content, error) { return verifyInto(&details{}, r) }

// details are what a verification finds beside the [Content].
type details struct {
	small map[string][]byte // the small files, by name
	keys  raftdata.Keys
}

func verifyInto(found *details, r io.Reader) (Content, error) {
	content, err := verify(found, bufio.NewReaderSize(r, 64<<10))
	if errors.Is(err, io.ErrUnexpectedEOF) || errors.Is(err, io.EOF) {
		err = fmt.Errorf("truncated: %w", err)
	}
	if err != nil {
		return Content{}, fmt.Errorf("invalid snapshot: %w", err)
	}
	return content, nil
}

func verify(found *details, in *bufio.Reader) (Content, error) {
	var content Content
	small := map[string][]byte{}
	unpacked, err := gzip.NewReader(in)
	if err != nil {
		return content, err
	}
	unpacked.Multistream(false)
	archive := tar.NewReader(unpacked)
	var meta struct {
		Index, Term uint64
		Size        int64
	}
	sums := map[string]hash.Hash{"meta.json": sha256.New(), "state.bin": sha256.New()}
	var state *State
	for {
		head, err := archive.Next()
		if err == io.EOF {
			break
		}
		if err != nil {
			return content, err
		}
		if _, twice := small[head.Name]; twice || head.Name == "state.bin" && state != nil {
			return content, fmt.Errorf("duplicate file %s", head.Name)
		}
		if head.Typeflag != tar.TypeReg {
			return content, fmt.Errorf("%q is not a regular file", head.Name)
		}
		switch head.Name {
		case "meta.json", "SHA256SUMS", "SHA256SUMS.sealed":
			b, err := io.ReadAll(io.LimitReader(archive, maxSmall+1))
			if err != nil {
				return content, err
			}
			if len(b) > maxSmall {
				return content, fmt.Errorf("%s is larger than %d bytes", head.Name, maxSmall)
			}
			small[head.Name] = b
			if head.Name == "meta.json" {
				sums["meta.json"].Write(b)
				if err := json.Unmarshal(b, &meta); err != nil {
					return content, fmt.Errorf("meta.json: %w", err)
				}
			}
		case "state.bin":
			if small["meta.json"] == nil || head.Size != meta.Size {
				return content, fmt.Errorf("state.bin is %d bytes, want %d according to meta.json", head.Size, meta.Size)
			}
			read, err := ReadState(io.TeeReader(archive, sums["state.bin"]))
			if err != nil {
				return content, fmt.Errorf("state.bin: %w", err)
			}
			state = &read
		default:
			return content, fmt.Errorf("unexpected file %q", head.Name)
		}
	}
	if err := expectEnd(in, unpacked); err != nil {
		return content, err
	}
	if state == nil {
		return content, errors.New("state.bin is missing")
	}
	if err := checkSums(small["SHA256SUMS"], sums); err != nil {
		return content, err
	}
	if meta.Index == 0 || meta.Term == 0 {
		return content, errors.New("meta.json has no Raft index or term")
	}
	if err := state.Initialized(); err != nil {
		return content, err
	}
	found.small = small
	found.keys, _ = raftdata.KeysOf(state.keyEntries) // An unknown format is no reason to reject a backup.
	return Content{Index: meta.Index, Term: meta.Term, Entries: state.Entries, Seal: state.Seal, KeyID: state.KeyID, Sealed: len(small["SHA256SUMS.sealed"]) > 0}, nil
}

// expectEnd reads to the end of the gzip stream, which has a checksum and a length there.
func expectEnd(in *bufio.Reader, unpacked io.Reader) error {
	var rest [4096]byte
	for total := 0; ; {
		n, err := unpacked.Read(rest[:])
		if total += n; total > maxPadding || bytes.Trim(rest[:n], "\x00") != nil && len(bytes.Trim(rest[:n], "\x00")) > 0 {
			return errors.New("unexpected data after the tar archive")
		}
		if err == io.EOF {
			break
		}
		if err != nil {
			return err
		}
	}
	if _, err := in.ReadByte(); err != io.EOF {
		if err == nil {
			err = errors.New("unexpected data after the gzip stream")
		}
		return err
	}
	return nil
}

// checkSums compares the computed checksums with SHA256SUMS, which must list exactly these files.
func checkSums(list []byte, sums map[string]hash.Hash) error {
	if list == nil {
		return errors.New("SHA256SUMS is missing")
	}
	listed := map[string]bool{}
	for line := range strings.Lines(string(list)) {
		sum, name, _ := strings.Cut(strings.TrimSuffix(line, "\n"), "  ")
		counted := sums[name]
		if counted == nil || listed[name] {
			return fmt.Errorf("SHA256SUMS: unexpected or duplicate entry %.40q", name)
		}
		listed[name] = true
		if sum != hex.EncodeToString(counted.Sum(nil)) {
			return fmt.Errorf("%s: checksum mismatch", name)
		}
	}
	for name := range sums {
		if !listed[name] {
			return fmt.Errorf("SHA256SUMS: no entry for %s", name)
		}
	}
	return nil
}
