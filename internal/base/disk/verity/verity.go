// Package verity verifies a dm-verity hash tree and its data, all blocks at once where the kernel verifies them on access. The format:
// https://gitlab.com/cryptsetup/cryptsetup/-/wikis/DMVerity.
package verity

import (
	"bytes"
	"context"
	"crypto/sha256"
	"crypto/sha512"
	"encoding/binary"
	"encoding/hex"
	"errors"
	"fmt"
	"hash"
	"io"
	"runtime"
	"slices"
	"sync"

	"golang.org/x/sync/errgroup"
)

// Superblock is the header of the hash device.
type Superblock struct {
	UUID       string
	Algorithm  string // "sha256", "sha512"
	DataBlock  int64  // bytes
	HashBlock  int64  // bytes
	DataBlocks int64
	Salt       []byte
}

const (
	superblockSize = 512
	maxBlock       = 1 << 16
	maxSalt        = 256
	maxReported    = 8 // bad blocks of each device that are listed
)

var magic = []byte("verity\x00\x00")

// ErrNone is returned for a device without a superblock.
var ErrNone = errors.New("no dm-verity superblock")

var le = binary.LittleEndian

// ReadSuperblock reads the superblock of a hash device.
func ReadSuperblock(r io.ReaderAt) (Superblock, error) {
	b := make([]byte, superblockSize)
	if _, err := r.ReadAt(b, 0); err != nil {
		return Superblock{}, fmt.Errorf("cannot read the superblock: %w", err)
	}
	if !bytes.HasPrefix(b, magic) {
		return Superblock{}, ErrNone
	}
	s := Superblock{
		UUID:      fmt.Sprintf("%x-%x-%x-%x-%x", b[16:20], b[20:22], b[22:24], b[24:26], b[26:32]),
		Algorithm: string(bytes.TrimRight(b[32:64], "\x00")),
		DataBlock: int64(le.Uint32(b[64:])), HashBlock: int64(le.Uint32(b[68:])),
	}
	if version, kind := le.Uint32(b[8:]), le.Uint32(b[12:]); version != 1 || kind != 1 {
		return Superblock{}, fmt.Errorf("superblock: unsupported version %d or hash type %d, want 1 and 1", version, kind)
	}
	if s.newHash() == nil {
		return Superblock{}, fmt.Errorf("superblock: unsupported hash algorithm %q", s.Algorithm)
	}
	for _, size := range []int64{s.DataBlock, s.HashBlock} {
		if size < 512 || size > maxBlock || size&(size-1) != 0 {
			return Superblock{}, fmt.Errorf("superblock: invalid block size %d", size)
		}
	}
	blocks, salt := le.Uint64(b[72:]), int(le.Uint16(b[80:]))
	if blocks == 0 || blocks > 1<<42 {
		return Superblock{}, fmt.Errorf("superblock: invalid number of data blocks %d", blocks)
	}
	if salt > maxSalt {
		return Superblock{}, fmt.Errorf("superblock: salt too long: %d bytes", salt)
	}
	s.DataBlocks, s.Salt = int64(blocks), b[88:88+salt]
	if !allZero(b[82:88]) || !allZero(b[88+salt:]) {
		return Superblock{}, errors.New("superblock: unexpected data in unused fields")
	}
	return s, nil
}

func (s Superblock) newHash() func() hash.Hash {
	switch s.Algorithm {
	case "sha256":
		return sha256.New
	case "sha512":
		return sha512.New
	}
	return nil
}

// levels returns the size of each level in blocks and its offset on the hash device, leaves first. The last level is one block, the one
// that the root hash is of. Data of a single block needs no levels.
func (s Superblock) levels() (blocks, starts []int64) {
	perBlock := s.perBlock()
	for n := s.DataBlocks; n > 1; {
		n = (n + perBlock - 1) / perBlock
		blocks = append(blocks, n)
	}
	starts = make([]int64, len(blocks))
	at := (superblockSize + s.HashBlock - 1) / s.HashBlock * s.HashBlock
	for i := len(blocks) - 1; i >= 0; i-- {
		starts[i] = at
		at += blocks[i] * s.HashBlock
	}
	return blocks, starts
}

// perBlock is the number of digests in a block. Both sizes are powers of two.
func (s Superblock) perBlock() int64 { return s.HashBlock / int64(s.newHash()().Size()) }

// DataSize is the number of bytes that the tree protects on the data device.
func (s Superblock) DataSize() int64 { return s.DataBlocks * s.DataBlock }

// HashSize is the size of the superblock and the tree on the hash device.
func (s Superblock) HashSize() int64 {
	at := (superblockSize + s.HashBlock - 1) / s.HashBlock * s.HashBlock
	blocks, _ := s.levels()
	for _, n := range blocks {
		at += n * s.HashBlock
	}
	return at
}

// Result lists the blocks that do not match.
type Result struct {
	RootHash   string  // computed from the tree, in hex
	Hashes     []Block // blocks of the tree that do not match the level above, at most maxReported
	Data       []Block // blocks of data that do not match the tree, at most maxReported
	BadData    int64   // number of bad blocks of data
	BadHash    int64
	Unverified int64 // blocks of data below a bad block of the tree
}

// Block is a block that does not match its digest.
type Block struct {
	Number int64 // in the data, or in its level
	At     int64 // byte offset on its device
}

// Sound reports whether the tree and all data match the root hash.
func (r Result) Sound() bool { return r.BadData == 0 && r.BadHash == 0 && r.Unverified == 0 }

// salted computes digests of blocks.
type salted struct {
	h    hash.Hash
	salt []byte
	sum  []byte
}

func (s Superblock) salted() *salted { return &salted{h: s.newHash()(), salt: s.Salt} }

// digest is valid until the next call.
func (s *salted) digest(block []byte) []byte {
	s.h.Reset()
	s.h.Write(s.salt)
	s.h.Write(block)
	s.sum = s.h.Sum(s.sum[:0])
	return s.sum
}

// Verify verifies the tree from the root down, and all data. The caller compares the root hash with the expected one.
func Verify(ctx context.Context, data, hashes io.ReaderAt, s Superblock) (Result, error) {
	v := verifier{s: s, data: data, hashes: hashes, perBlock: s.perBlock()}
	v.blocks, v.starts = s.levels()
	v.digest = int64(s.newHash()().Size())
	if err := v.root(); err != nil {
		return Result{}, err
	}
	for level := len(v.blocks) - 1; level > 0; level-- {
		if err := v.level(level); err != nil {
			return Result{}, err
		}
	}
	if err := v.leaves(ctx); err != nil {
		return Result{}, err
	}
	byPlace := func(a, b Block) int { return int(a.At - b.At) }
	slices.SortFunc(v.result.Data, byPlace)
	if len(v.result.Data) > maxReported {
		v.result.Data = v.result.Data[:maxReported]
	}
	return v.result, nil
}

type verifier struct {
	s              Superblock
	data, hashes   io.ReaderAt
	blocks, starts []int64
	perBlock       int64
	digest         int64

	bad    map[int64]bool // bad blocks of the current level
	mu     sync.Mutex
	result Result
}

// root computes the root hash, the digest of the topmost block.
func (v *verifier) root() error {
	h := v.s.salted()
	device, at, size := v.data, int64(0), v.s.DataBlock
	if n := len(v.blocks); n > 0 {
		device, at, size = v.hashes, v.starts[n-1], v.s.HashBlock
	}
	block := make([]byte, size)
	if _, err := device.ReadAt(block, at); err != nil {
		return fmt.Errorf("cannot read the topmost block at byte %d: %w", at, err)
	}
	v.result.RootHash = hex.EncodeToString(h.digest(block))
	return nil
}

// level compares the blocks of the level below with the digests in this one.
func (v *verifier) level(level int) error {
	h := v.s.salted()
	bad := map[int64]bool{}
	parent, child := make([]byte, v.s.HashBlock), make([]byte, v.s.HashBlock)
	for i := range v.blocks[level-1] {
		if i%v.perBlock == 0 {
			at := v.starts[level] + i/v.perBlock*v.s.HashBlock
			if _, err := v.hashes.ReadAt(parent, at); err != nil {
				return fmt.Errorf("cannot read the hash tree at byte %d: %w", at, err)
			}
		}
		if v.bad[i/v.perBlock] {
			bad[i] = true
			continue
		}
		at := v.starts[level-1] + i*v.s.HashBlock
		if _, err := v.hashes.ReadAt(child, at); err != nil {
			return fmt.Errorf("cannot read the hash tree at byte %d: %w", at, err)
		}
		if !bytes.Equal(h.digest(child), parent[i%v.perBlock*v.digest:][:v.digest]) {
			bad[i] = true
			v.result.BadHash++
			if len(v.result.Hashes) < maxReported {
				v.result.Hashes = append(v.result.Hashes, Block{i, at})
			}
		}
	}
	v.bad = bad
	return nil
}

// leaves compares the data with the digests of the lowest level, on all processors.
func (v *verifier) leaves(ctx context.Context) error {
	if len(v.blocks) == 0 {
		return nil // the root hash is the digest of the only block
	}
	group, ctx := errgroup.WithContext(ctx)
	next := make(chan int64)
	group.Go(func() error {
		defer close(next)
		for i := range v.blocks[0] {
			select {
			case next <- i:
			case <-ctx.Done():
				return context.Cause(ctx)
			}
		}
		return nil
	})
	for range runtime.GOMAXPROCS(0) {
		group.Go(func() error { return v.work(next) })
	}
	return group.Wait()
}

func (v *verifier) work(leaves <-chan int64) error {
	h := v.s.salted()
	leaf := make([]byte, v.s.HashBlock)
	data := make([]byte, v.perBlock*v.s.DataBlock)
	for i := range leaves {
		first := i * v.perBlock
		n := min(v.perBlock, v.s.DataBlocks-first)
		if v.bad[i] {
			v.mu.Lock()
			v.result.Unverified += n
			v.mu.Unlock()
			continue
		}
		at := v.starts[0] + i*v.s.HashBlock
		if _, err := v.hashes.ReadAt(leaf, at); err != nil {
			return fmt.Errorf("cannot read the hash tree at byte %d: %w", at, err)
		}
		if _, err := v.data.ReadAt(data[:n*v.s.DataBlock], first*v.s.DataBlock); err != nil {
			return fmt.Errorf("cannot read the data at byte %d: %w", first*v.s.DataBlock, err)
		}
		for j := range n {
			if !bytes.Equal(h.digest(data[j*v.s.DataBlock:][:v.s.DataBlock]), leaf[j*v.digest:][:v.digest]) {
				v.mu.Lock()
				v.result.BadData++
				v.result.Data = append(v.result.Data, Block{first + j, (first + j) * v.s.DataBlock})
				if len(v.result.Data) > 64*maxReported { // keep the first ones
					slices.SortFunc(v.result.Data, func(a, b Block) int { return int(a.At - b.At) })
					v.result.Data = v.result.Data[:maxReported]
				}
				v.mu.Unlock()
			}
		}
	}
	return nil
}

func allZero(b []byte) bool { return !slices.ContainsFunc(b, func(c byte) bool { return c != 0 }) }
