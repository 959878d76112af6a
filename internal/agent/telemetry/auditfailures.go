package telemetry

import (
	"bufio"
	"bytes"
	"errors"
	"io"
	"sync"
	"time"
)

// The server's own counters on which alerts depend.
const (
	sinkFailures     = "vault_audit_sink_failure"
	requestFailures  = "vault_audit_log_request_failure"
	responseFailures = "vault_audit_log_response_failure"
)

// auditFailures follows those counters in the pages that Prometheus gets, so that the status costs the server no request.
type auditFailures struct {
	mu      sync.Mutex
	values  map[string]string // by series
	changed map[string]time.Time
}

// copyPage copies the server's metrics unchanged.
func (f *auditFailures) copyPage(w io.Writer, page io.Reader) error {
	lines := bufio.NewReader(io.TeeReader(page, w))
	for {
		line, err := lines.ReadSlice('\n')
		switch {
		case err == nil:
			f.note(line)
		case errors.Is(err, io.EOF):
			return nil
		case !errors.Is(err, bufio.ErrBufferFull):
			return err
		}
	}
}

func (f *auditFailures) note(line []byte) {
	for _, name := range []string{sinkFailures, requestFailures, responseFailures} {
		if !bytes.HasPrefix(line, []byte(name)) {
			continue
		}
		space := bytes.LastIndexByte(line, ' ')
		if space > 0 {
			f.set(name, string(line[:space]), string(bytes.TrimSpace(line[space:])))
		}
	}
}

func (f *auditFailures) set(name, series, value string) {
	f.mu.Lock()
	defer f.mu.Unlock()
	if f.values == nil {
		f.values = map[string]string{}
		f.changed = map[string]time.Time{}
	}
	before, isKnown := f.values[series]
	if isKnown && value != before && value != "0" {
		f.changed[name] = time.Now()
	}
	f.values[series] = value
}

func (f *auditFailures) roseAfter(name string, t time.Time) bool {
	f.mu.Lock()
	defer f.mu.Unlock()
	return f.changed[name].After(t)
}
