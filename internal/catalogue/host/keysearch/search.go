// Package keysearch searches the files of a host for unseal keys, recovery keys and root tokens, within limits of time
// and memory. Its result contains no secret.
package keysearch

import (
	"cmp"
	"context"
	"errors"
	"io"
	"io/fs"
	"path"
	"slices"
	"strings"
	"syscall"
	"time"

	"github.com/strongroom/strongroom/internal/catalogue/secrets"
)

// Files is a file system. No method follows a link in the last element of a path.
type Files interface {
	// Describe returns the type and the size of a file.
	Describe(path string) (fs.FileMode, int64, error)
	// Names lists up to so many entries of a directory.
	Names(dir string, most int) ([]string, error)
	// Open opens a regular file.
	Open(path string) (io.ReadCloser, error)
}

// Scope says where to search.
type Scope struct {
	Roots []string // searched side by side, each from the top down; they may lie below each other, or below Skip
	Skip  []string // absolute paths, or the last elements of paths
}

// Result is what a search has found, and what it has missed.
type Result struct {
	Files    []File `json:"files,omitempty"`
	Gaps     []Gap  `json:"gaps,omitempty"`
	Searched int    `json:"searched"`
	InPart   int    `json:"in_part,omitempty"` // files of which only the beginning was searched
}

// File is a file with secrets.
type File struct {
	Path string `json:"path"`
	secrets.ServerKeys
}

// Gap is a place that was not searched.
type Gap struct {
	Path   string `json:"path"`
	Reason string `json:"reason"`
	Denied bool   `json:"denied,omitempty"`
}

// The limits of a search.
const (
	usualTime   = 12 * time.Second
	leastFiles  = 10_000 // are searched even after usualTime, so that a slow host gets the same result as a fast one
	mostTime    = 3 * time.Minute
	mostEntries = 50_000  // of one directory
	mostQueued  = 4 << 20 // bytes in the paths of directories that wait
	mostFiles   = 100     // with secrets
	mostGaps    = 10
	headBytes   = 1 << 20  // of every file
	restBytes   = 64 << 20 // of all longer files together
)

var (
	errTime    = errors.New("the search has reached its time limit here")
	errEntries = errors.New("there are too many files to search them all")
	errFiles   = errors.New("the search has stopped here, because it has found so many files")
)

type search struct {
	Result
	ctx        context.Context
	began      time.Time
	files      Files
	scope      Scope
	queue      []string
	queued     int // bytes
	long       []longFile
	secondPass bool
}

type longFile struct {
	path string
	size int64
}

// Run searches the beginning of every file, and then as much of the longer files as its limits allow. It outlasts
// the deadline of ctx, because a control gets more time while it makes progress.
func Run(ctx context.Context, files Files, scope Scope) Result {
	s := &search{ctx: ctx, began: time.Now(), files: files, scope: scope}
	for _, root := range scope.Roots {
		s.visit(root)
	}
	for len(s.queue) > 0 {
		dir := s.queue[0]
		s.queue = s.queue[1:]
		s.queued -= len(dir)
		if err := s.directory(dir); err != nil {
			s.Gaps = append(s.Gaps, Gap{Path: dir, Reason: err.Error()})
			return s.Result
		}
	}
	s.finishLongFiles()
	return s.Result
}

// isLate reports whether the search has used up its time.
func (s *search) isLate() bool {
	allowed := mostTime
	if s.secondPass || s.Searched >= leastFiles {
		allowed = usualTime
	}
	return time.Since(s.began) > allowed || errors.Is(s.ctx.Err(), context.Canceled)
}

// limit returns the reason for which the search must end, or nil.
func (s *search) limit() error {
	switch {
	case s.isLate():
		return errTime
	case len(s.Files) >= mostFiles:
		return errFiles
	}
	return nil
}

// directory visits the entries of a directory. It fails only at a limit of the whole search.
func (s *search) directory(dir string) error {
	names, err := s.files.Names(dir, mostEntries)
	s.noteGap(dir, err)
	if len(names) == mostEntries {
		s.noteGap(dir, errEntries)
	}
	slices.Sort(names)
	for _, name := range names {
		if err := s.limit(); err != nil {
			return err
		}
		if p := path.Join(dir, name); !slices.Contains(s.scope.Roots, p) {
			s.visit(p)
		}
	}
	return s.limit()
}

func (s Scope) skips(p string) bool {
	return slices.ContainsFunc(s.Skip, func(skip string) bool {
		parent, ends := strings.CutSuffix(p, skip)
		return ends && (parent == "" || strings.HasSuffix(parent, "/"))
	})
}

func (s *search) visit(p string) {
	if s.scope.skips(p) {
		return
	}
	mode, size, err := s.files.Describe(p)
	switch {
	case err != nil:
		s.noteGap(p, err)
	case mode.IsDir() && s.queued > mostQueued:
		s.noteGap(p, errEntries)
	case mode.IsDir():
		s.queue = append(s.queue, p)
		s.queued += len(p)
	case mode.IsRegular() && size > 0:
		s.Searched++
		if _, more := s.read(p, headBytes); more {
			s.InPart++
			s.long = append(s.long, longFile{p, size})
		}
	}
}

// finishLongFiles reads the shortest first, so that one huge log does not hide the others.
func (s *search) finishLongFiles() {
	s.secondPass = true
	slices.SortStableFunc(s.long, func(a, b longFile) int { return cmp.Compare(a.size, b.size) })
	left := int64(restBytes)
	for _, f := range s.long {
		n, more := s.read(f.path, left)
		if more || s.limit() != nil {
			return
		}
		left -= n
		s.InPart--
	}
}

// noteGap records an error, unless the file has merely gone.
func (s *search) noteGap(p string, err error) {
	gone := errors.Is(err, fs.ErrNotExist) || errors.Is(err, syscall.ENOTDIR)
	if err == nil || gone || len(s.Gaps) >= mostGaps {
		return
	}
	if withPath, ok := errors.AsType[*fs.PathError](err); ok {
		err = withPath.Err
	}
	s.Gaps = append(s.Gaps, Gap{Path: p, Reason: err.Error(), Denied: errors.Is(err, fs.ErrPermission)})
}
