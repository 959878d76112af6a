package agent

import (
	"slices"
	"strings"
	"sync"

	"github.com/strongroom/strongroom/internal/agent/watch"
	"github.com/strongroom/strongroom/internal/catalogue/host"
)

// Reads collects the paths that a verification reads, so that exactly those are watched for changes. The zero value is ready to use.
type Reads struct {
	mu    sync.Mutex
	paths map[string]struct{}
}

// Add adds a path. It is safe for concurrent use.
func (r *Reads) Add(path string) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.paths == nil {
		r.paths = map[string]struct{}{}
	}
	r.paths[path] = struct{}{}
}

// Watchable returns the paths to watch, and clears the collection. They are those whose changes the kernel reports: sysctls below /proc/sys, and
// files on writable file systems.
func (r *Reads) Watchable(mounts []host.Mount) map[string]watch.Source {
	r.mu.Lock()
	defer r.mu.Unlock()
	out := map[string]watch.Source{}
	for path := range r.paths {
		if strings.HasPrefix(path, "/proc/") && !strings.HasPrefix(path, "/proc/sys/") {
			continue
		}
		if writable(path, mounts) {
			out[path] = watch.Files
		}
	}
	clear(r.paths)
	return out
}

// writable reports whether the mount of a path is writable for PID 1: in the agent's own sandbox everything is read-only. The last of several
// mounts at one point hides the others.
func writable(path string, mounts []host.Mount) bool {
	var on *host.Mount
	for i, m := range mounts {
		below := m.Point == "/" || path == m.Point || strings.HasPrefix(path, m.Point+"/")
		if below && (on == nil || len(m.Point) >= len(on.Point)) {
			on = &mounts[i]
		}
	}
	return on == nil || !slices.Contains(on.Options, "ro")
}

// MemoryEvents returns the files in which the kernel counts memory events of a unit's cgroup: limits, OOM kills, swap.
func MemoryEvents(units ...string) map[string]watch.Source {
	out := map[string]watch.Source{}
	for _, unit := range units {
		out[controlGroup(unit)+"/memory.events"] = watch.Memory
		out[controlGroup(unit)+"/memory.swap.events"] = watch.Memory
	}
	return out
}

// controlGroup returns the directory of a service's cgroup.
func controlGroup(unit string) string { return "/sys/fs/cgroup/system.slice/" + unit }
