package snapshot

import (
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"slices"
	"time"

	"github.com/strongroom/strongroom/internal/base/atomicfile"
)

// ResultPath is the result file for the agent. A reboot deletes it; the next run restores its content from the sinks.
const ResultPath = "/run/hostcheck/snapshot.json"

// maxResult bounds the result file.
const maxResult = 256 << 10

// ReadResult returns nil if there is no result yet.
func ReadResult(path string) (*Result, error) {
	f, err := os.Open(path)
	if errors.Is(err, fs.ErrNotExist) {
		return nil, nil
	}
	if err != nil {
		return nil, err
	}
	defer f.Close()
	var r Result
	if err := json.NewDecoder(io.LimitReader(f, maxResult)).Decode(&r); err != nil {
		return nil, fmt.Errorf("%s: %w", path, err)
	}
	return &r, nil
}

// LastTaken returns [Options.LastTaken] from the result file.
func LastTaken(path string) map[string]time.Time {
	r, _ := ReadResult(path) // The agent logs the error.
	if r == nil {
		return nil
	}
	taken := map[string]time.Time{}
	for _, s := range r.Sinks {
		taken[s.Sink] = s.Taken
	}
	return taken
}

// WriteResult writes the result file. Where the run has learnt nothing about a sink, because this is not the active node, its server does not
// respond, or the sink cannot be listed, the file keeps what the previous run knew, so that the backup is seen to grow old. It does not keep a
// date in the future.
func WriteResult(path string, r Result) error {
	var before Result
	if read, err := ReadResult(path); err == nil && read != nil {
		before = *read
	}
	known := map[string]SinkResult{}
	for i := range before.Sinks {
		s := &before.Sinks[i]
		if s.Stored = false; inFuture(s.Taken, r.At) || inFuture(s.Verified, r.At) {
			s.setArchive(Manifest{})
		}
		if inFuture(s.Restored, r.At) {
			s.Restored = time.Time{}
		}
		known[s.Sink] = *s
	}
	r.Sinks = slices.Clone(r.Sinks)
	for i, s := range r.Sinks {
		if old, ok := known[s.Sink]; ok && s.Ignored == nil && s.Archive == "" {
			if !s.pending {
				old.Error, old.Warning, old.Removed = s.Error, s.Warning, s.Removed
			}
			r.Sinks[i] = old
		}
	}
	if len(r.Sinks) == 0 {
		r.Sinks, r.Began, r.Seconds = before.Sinks, before.Began, before.Seconds
	}
	return atomicfile.Write(path, 0o644, func(w io.Writer) error {
		e := json.NewEncoder(w)
		e.SetIndent("", "  ")
		return e.Encode(r)
	})
}
