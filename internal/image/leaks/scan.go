package leaks

import (
	"archive/tar"
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"path"
	"runtime"
	"sync"
	"sync/atomic"

	"golang.org/x/sync/errgroup"

	"github.com/strongroom/strongroom/internal/catalogue/secrets"
)

// Scanner scans files concurrently. The zero value is ready to use, for one scan at a time.
type Scanner struct {
	Cache *Cache // nil for none

	cached atomic.Int64
	mu     sync.Mutex
	found  []secrets.Candidate
}

// Report is the result of a scan.
type Report struct {
	Findings []Finding
	Files    int
	Bytes    int64
	Cached   int64 // bytes that were skipped because of the cache
}

// file is what decides whether a file itself is a finding.
type file struct {
	path string
	head []byte // the first chunk
}

// buffers limit the memory of a scan to some chunks for each processor.
var buffers = secrets.Buffers{Size: 1 << 20}

// FS scans a file tree without following links.
func (s *Scanner) FS(ctx context.Context, tree fs.FS, allow []Allowance) (Report, error) {
	return s.scan(ctx, allow, func(each func(name string, r io.Reader) error) error {
		var unread []error
		err := fs.WalkDir(tree, ".", func(name string, entry fs.DirEntry, err error) error {
			if err != nil {
				unread = append(unread, err)
				return nil
			}
			if !entry.Type().IsRegular() {
				return ctx.Err()
			}
			f, err := tree.Open(name)
			if err != nil {
				unread = append(unread, err)
				return nil
			}
			defer f.Close()
			if err := each(name, f); err != nil {
				if ctx.Err() != nil {
					return ctx.Err()
				}
				unread = append(unread, fmt.Errorf("cannot read %s: %w", name, err))
			}
			return nil
		})
		return errors.Join(append(unread, err)...)
	})
}

// Tar scans the files of a tar, which it reads to the end.
func (s *Scanner) Tar(ctx context.Context, r io.Reader, allow []Allowance) (Report, error) {
	return s.scan(ctx, allow, func(each func(name string, r io.Reader) error) error {
		t := tar.NewReader(r)
		for {
			h, err := t.Next()
			if errors.Is(err, io.EOF) {
				_, err := io.Copy(io.Discard, r)
				return err
			}
			if err != nil {
				return fmt.Errorf("cannot read the tar: %w", err)
			}
			if h.Typeflag != tar.TypeReg {
				continue
			}
			if err := each(h.Name, t); err != nil {
				return fmt.Errorf("cannot read %s: %w", h.Name, err)
			}
		}
	})
}

// scan runs a walk, and workers that match the chunks it reads.
func (s *Scanner) scan(ctx context.Context, allow []Allowance, walk func(each func(string, io.Reader) error) error) (Report, error) {
	set, err := rules()
	if err != nil {
		return Report{}, err
	}
	var r Report
	work := make(chan *secrets.Chunk)
	group, ctx := errgroup.WithContext(ctx)
	for range runtime.GOMAXPROCS(0) {
		group.Go(func() error {
			for c := range work {
				s.check(set, c)
				buffers.Release(c)
			}
			return nil
		})
	}
	group.Go(func() error {
		defer close(work)
		return walk(func(name string, content io.Reader) error {
			n, err := buffers.Cut(path.Join("/", name), content, func(c *secrets.Chunk) error {
				select {
				case work <- c:
					return nil
				case <-ctx.Done():
					return ctx.Err()
				}
			})
			r.Files++
			r.Bytes += n
			return err
		})
	})
	err = group.Wait()
	left, wrong := secrets.Without(secrets.Findings(s.found), allow)
	if err != nil {
		wrong = nil // allowances may be for files that were not scanned
	}
	r.Findings, r.Cached = left, s.cached.Load()
	return r, errors.Join(err, wrong)
}

func (s *Scanner) add(c secrets.Candidate) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.found = append(s.found, c)
}

// check examines a file's place, and searches a chunk for secrets unless it is in the cache.
func (s *Scanner) check(set *secrets.Rules, c *secrets.Chunk) {
	if c.First() {
		if p, at := placeOf(&file{path: c.File.Path, head: c.Data}); p != nil {
			s.add(secrets.Candidate{Finding: Finding{Path: at, Kind: p.kind, Reason: p.reason, Fix: p.fix}})
		}
	}
	var key sum
	if s.Cache != nil {
		key = keyOf(c)
		if s.Cache.has(key) {
			s.cached.Add(int64(len(c.Data)))
			return
		}
	}
	hits := set.Match(c)
	if len(hits) == 0 && s.Cache != nil {
		s.Cache.add(key)
	}
	for _, h := range hits {
		s.add(c.Candidate(h))
	}
}

// keyOf returns a digest of everything that the result for a chunk depends on, except the rules.
func keyOf(c *secrets.Chunk) (s sum) {
	h := sha256.New()
	fmt.Fprintf(h, "%d %t %t %s\x00", c.At, c.Last(), c.File.Text, c.File.Path)
	h.Write(c.Data)
	h.Sum(s[:0])
	return s
}
