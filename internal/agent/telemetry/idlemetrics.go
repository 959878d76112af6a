package telemetry

import (
	"bytes"
	"context"
	"io"
	"sync"
	"time"
)

const (
	// idlePageLifetime is well below the half hour after which a silent audit file raises an alert.
	idlePageLifetime = 10 * time.Minute
	// maxIdlePage bounds the agent's memory. A larger page is fetched for each scrape.
	maxIdlePage = 1 << 20
)

// IdleMetrics repeats the server's last page of metrics while the cluster is idle, because each fetch adds two entries to
// the audit log.
type IdleMetrics struct {
	Fetch func(context.Context) (io.ReadCloser, error)
	// Unchanged reports whether the cluster has been idle since a time.
	Unchanged func(time.Time) bool

	mu      sync.Mutex
	page    []byte
	fetched time.Time
}

// Page returns the metrics, which the caller closes.
func (m *IdleMetrics) Page(ctx context.Context) (io.ReadCloser, error) {
	m.mu.Lock()
	defer m.mu.Unlock()
	isCurrent := m.page != nil && time.Since(m.fetched) < idlePageLifetime && m.Unchanged(m.fetched)
	if isCurrent {
		return io.NopCloser(bytes.NewReader(m.page)), nil
	}
	m.page = nil
	m.fetched = time.Now()
	body, err := m.Fetch(ctx)
	if err != nil || !m.Unchanged(m.fetched) {
		return body, err
	}
	beginning, err := io.ReadAll(io.LimitReader(body, maxIdlePage))
	if err != nil {
		body.Close()
		return nil, err
	}
	if len(beginning) < maxIdlePage {
		m.page = beginning
	}
	return readAndClose{io.MultiReader(bytes.NewReader(beginning), body), body}, nil
}

type readAndClose struct {
	io.Reader
	io.Closer
}
