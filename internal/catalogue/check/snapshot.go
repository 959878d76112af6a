package check

import (
	"context"
	"errors"
	"fmt"
	"strconv"
	"sync"

	"github.com/strongroom/strongroom/internal/catalogue/host"
	"github.com/strongroom/strongroom/internal/catalogue/host/keysearch"
)

// snapshot reads each path and each unit of a host once in a run. Many controls need the same few (each sysctl all of
// sysctl.d, each property vault.service), and all of them have to see the same bytes.
type snapshot struct {
	host.Host
	files memo[[]byte]
	lstat memo[host.FileInfo]
	stat  memo[host.FileInfo]
	names memo[[]string]

	derived   memo[any]
	processes memo[host.Process]
	searches  memo[keysearch.Result]

	mu    sync.Mutex
	units map[string]unitResult
}

var _ host.Deriver = (*snapshot)(nil)

type unitResult struct {
	unit host.Unit
	err  error
}

// ReadFile implements host.Host.
func (s *snapshot) ReadFile(p string) ([]byte, error) { return s.files.get(p, s.Host.ReadFile) }

// Lstat implements host.Host.
func (s *snapshot) Lstat(p string) (host.FileInfo, error) { return s.lstat.get(p, s.Host.Lstat) }

// Stat implements host.Host.
func (s *snapshot) Stat(p string) (host.FileInfo, error) { return s.stat.get(p, s.Host.Stat) }

// ReadDir implements host.Host.
func (s *snapshot) ReadDir(p string) ([]string, error) { return s.names.get(p, s.Host.ReadDir) }

// Derived implements host.Deriver.
func (s *snapshot) Derived(key string, compute func() any) any {
	v, _ := s.derived.get(key, func(string) (any, error) { return compute(), nil })
	return v
}

// Process implements host.Host.
func (s *snapshot) Process(pid int) (host.Process, error) {
	return s.processes.get(strconv.Itoa(pid), func(string) (host.Process, error) { return s.Host.Process(pid) })
}

// ServerKeys implements host.Host. A late control runs twice, and a search can take minutes.
func (s *snapshot) ServerKeys(ctx context.Context, scope keysearch.Scope) (keysearch.Result, error) {
	return s.searches.get(fmt.Sprintf("%q", scope), func(string) (keysearch.Result, error) { return s.Host.ServerKeys(ctx, scope) })
}

// Unit implements host.Host. A timeout is the caller's and not cached; for the same reason no caller waits for the request of
// another, which has a timeout of its own.
func (s *snapshot) Unit(ctx context.Context, name string) (host.Unit, error) {
	s.mu.Lock()
	r, ok := s.units[name]
	s.mu.Unlock()
	if ok {
		return r.unit, r.err
	}
	u, err := s.Host.Unit(ctx, name)
	if errors.Is(err, context.Canceled) || errors.Is(err, context.DeadlineExceeded) {
		return u, err
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.units == nil {
		s.units = map[string]unitResult{}
	}
	s.units[name] = unitResult{u, err}
	return u, err
}

// Properties implements host.PropertyReader.
func (s *snapshot) Properties(ctx context.Context, unit string, names []host.Property) ([]string, error) {
	if reader, ok := s.Host.(host.PropertyReader); ok {
		return reader.Properties(ctx, unit, names)
	}
	return nil, errors.ErrUnsupported
}

// memo caches results by path. A read that hangs blocks only the callers of the same path.
type memo[T any] struct {
	mu      sync.Mutex
	results map[string]*memoResult[T]
}

type memoResult[T any] struct {
	once  sync.Once
	value T
	err   error
}

var errPanicked = errors.New("an earlier read of it panicked")

func (m *memo[T]) get(p string, read func(string) (T, error)) (T, error) {
	m.mu.Lock()
	r, ok := m.results[p]
	if !ok {
		r = &memoResult[T]{err: errPanicked} // stays when read panics: later callers must not see a zero value without an error
		if m.results == nil {
			m.results = map[string]*memoResult[T]{}
		}
		m.results[p] = r
	}
	m.mu.Unlock()
	r.once.Do(func() { r.value, r.err = read(p) })
	return r.value, r.err
}
