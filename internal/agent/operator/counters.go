package operator

import (
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"slices"
	"syscall"
	"time"

	"github.com/strongroom/strongroom/internal/node/timekeeper"
)

// CountersPath is where the listener leaves its [Counters] for the agent.
const CountersPath = "/run/hostcheck-operator/counters.json"

// Counters are the listener's metrics.
type Counters struct {
	Requests []Count   `json:"requests"`  // since the boot
	CAExpiry time.Time `json:"ca_expiry"` // of the operators' CA that is valid longest
	// LastRefusal is the time of the last request that was not authenticated, forbidden, repeated or too large.
	LastRefusal time.Time `json:"last_refusal,omitzero"`
	// Reached counts the requests that came from other machines, with a valid certificate. The trial of an image waits
	// for it to rise.
	Reached uint64 `json:"reached,omitempty"`
	// ClientClock is from the last key holder or admin whose clock was ahead of the node's.
	ClientClock timekeeper.Sample `json:"client_clock,omitzero"`
}

// Count is the number of requests with the same labels.
type Count struct {
	Operation string `json:"operation"`
	Role      string `json:"role"`
	Result    string `json:"result"` // "ok" or a [Code]
	Total     uint64 `json:"total"`
}

// maxCounters is enough for all combinations of the labels.
const maxCounters = 128 << 10

// ReadCounters returns nil if the file does not exist, as on a node whose API is off. The listener is exposed to the
// network, so nothing that it writes may block the agent or make its metrics invalid.
func ReadCounters(path string) (*Counters, error) {
	f, err := os.OpenFile(path, os.O_RDONLY|syscall.O_NONBLOCK, 0)
	if errors.Is(err, fs.ErrNotExist) {
		return nil, nil
	} else if err != nil {
		return nil, err
	}
	defer f.Close()
	if info, err := f.Stat(); err != nil || !info.Mode().IsRegular() {
		return nil, fmt.Errorf("%s is not a regular file", path)
	}
	c := &Counters{}
	if err := json.NewDecoder(io.LimitReader(f, maxCounters)).Decode(c); err != nil {
		return nil, fmt.Errorf("%s: %w", path, err)
	}
	seen := map[Count]bool{}
	c.Requests = slices.DeleteFunc(c.Requests, func(n Count) bool {
		n.Total = 0
		twice := seen[n]
		seen[n] = true
		return twice
	})
	return c, nil
}
