package host

import (
	"cmp"
	"sync"
	"time"
)

// Memory caches responses of the server between runs of the checks: an agent that checks every ten seconds would fill the
// server's log with failed handshakes and its audit log with requests. Responses are kept for MemoryTime, errors are not.
// The zero value is usable.
type Memory struct {
	mu        sync.Mutex
	responses map[string]remembered
}

// MemoryTime is how long a response is cached.
const MemoryTime = 5 * time.Minute

// troubleTime is the longest that a troubled response is cached.
const troubleTime = 30 * time.Second

// troubler is a response that can contain a failure. The first troubled response is not cached. Later ones are cached for as long as the
// trouble has lasted, up to troubleTime, so that a lasting fault does not fill the server's log.
type troubler interface{ troubled() bool }

type remembered struct {
	value   any
	until   time.Time
	trouble time.Time // since when the responses have been troubled; zero: this one is not
}

// remember returns the cached response, or requests a new one. A nil memory caches nothing.
func remember[T any](m *Memory, key string, request func() (T, error)) (T, error) {
	if m == nil {
		return request()
	}
	m.mu.Lock()
	have, ok := m.responses[key]
	m.mu.Unlock()
	if value, fits := have.value.(T); ok && fits && time.Now().Before(have.until) {
		return value, nil
	}
	value, err := request()
	if err != nil {
		return value, err
	}
	m.mu.Lock()
	defer m.mu.Unlock()
	if m.responses == nil {
		m.responses = map[string]remembered{}
	}
	now := time.Now()
	fresh := remembered{value: value, until: now.Add(MemoryTime)}
	if t, ok := any(value).(troubler); ok && t.troubled() {
		fresh.trouble = cmp.Or(have.trouble, now)
		fresh.until = now.Add(min(now.Sub(fresh.trouble), troubleTime))
	}
	m.responses[key] = fresh
	return value, nil
}
