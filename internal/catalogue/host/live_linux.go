package host

import (
	"context"
	"path/filepath"
	"slices"
	"sync"

	"github.com/strongroom/strongroom/internal/catalogue/host/nft"
)

// LiveOptions configures a LiveHost.
type LiveOptions struct {
	// Root is the directory that holds the host's files, /proc and systemd's socket; "/" when
	// empty. Tests point it at a tree of fixtures. Netlink has no root: it always speaks to the
	// kernel that runs this process.
	Root string
	// API queries the server with the agent's token; nil when there is none.
	API *API
	// Memory caches responses of the server between runs; nil caches nothing.
	Memory *Memory
	// Digests caches file digests between runs; nil caches nothing.
	Digests *Digests
	// Read, when not nil, is called with the path of each file that is read and each directory that is listed, whether it exists
	// or not. It is called from several goroutines.
	Read func(path string)
}

// LiveHost is this machine. It is a snapshot for one run of the checks: facts about the whole
// host (swaps, mounts, modules, sockets, units, ruleset, processes) are read once, on first use, so that all
// checks of one run see the same state. Files and processes are read each time. Use a new
// LiveHost for the next run.
type LiveHost struct {
	root
	dir     string
	systemd systemd
	api     *API
	memory  *Memory

	swaps     memo[[]Swap]
	mounts    memo[[]Mount]
	arguments memo[[]string]
	modules   memo[[]string]
	listeners memo[[]Listener]
	appArmor  memo[[]AppArmorProfile]
	units     memo[[]UnitStatus]
	expected  memo[map[string]UnitStatus]
	ruleset   memo[nft.Ruleset]
	processes memo[[]ProcessSummary]

	virtualization memo[string]
	digests        *Digests

	expectedUnits []string // set before the first call
	properties    sync.Map // unitProperty → string

	mu     sync.Mutex
	unit   map[string]*memo[Unit]
	status map[string]*memo[UnitStatus]
	tls    map[string]*memo[TLSListener]
	// responses of the API, by method
	answers  map[string]*memo[any]
	unsealed memo[struct{}] // whether the server is unsealed
}

var _ Host = (*LiveHost)(nil)

// Live opens this machine. Only the root directory is opened now; everything else on first use.
func Live(o LiveOptions) (*LiveHost, error) {
	dir := o.Root
	if dir == "" {
		dir = "/"
	}
	r, err := openRoot(dir)
	if err != nil {
		return nil, err
	}
	r.read = o.Read
	if o.Digests == nil {
		o.Digests = &Digests{}
	}
	return &LiveHost{
		digests: o.Digests,
		root:    r,
		dir:     dir,
		systemd: systemd{socket: filepath.Join(dir, SystemdSocket), bus: dir == "/"},
		unit:    map[string]*memo[Unit]{},
		status:  map[string]*memo[UnitStatus]{},
		tls:     map[string]*memo[TLSListener]{},
		answers: map[string]*memo[any]{},
		api:     o.API,
		memory:  o.Memory,
	}, nil
}

// Close closes the connection to systemd, if one was made, and the root.
func (l *LiveHost) Close() error {
	l.systemd.close()
	return l.close()
}

// Swaps implements Host.
func (l *LiveHost) Swaps() ([]Swap, error) {
	v, err := l.swaps.get(l.readSwaps)
	return slices.Clone(v), err
}

// Mounts implements Host.
func (l *LiveHost) Mounts() ([]Mount, error) {
	v, err := l.mounts.get(l.readMounts)
	return slices.Clone(v), err
}

// KernelArguments implements Host.
func (l *LiveHost) KernelArguments() ([]string, error) {
	v, err := l.arguments.get(l.readKernelArguments)
	return slices.Clone(v), err
}

// Modules implements Host.
func (l *LiveHost) Modules() ([]string, error) {
	v, err := l.modules.get(l.readModules)
	return slices.Clone(v), err
}

// Listeners implements Host.
func (l *LiveHost) Listeners() ([]Listener, error) {
	v, err := l.listeners.get(l.readListeners)
	return slices.Clone(v), err
}

// Units implements Host.
func (l *LiveHost) Units(ctx context.Context) ([]UnitStatus, error) {
	v, err := l.units.get(func() ([]UnitStatus, error) { return l.systemd.units(ctx) })
	return slices.Clone(v), err
}

// Unit implements Host. The properties are shared by all callers and must not be modified.
func (l *LiveHost) Unit(ctx context.Context, name string) (Unit, error) {
	return keyed(l, l.unit, name).get(func() (Unit, error) { return l.systemd.unit(ctx, name) })
}

// ExpectUnits names units whose status will be requested. systemd then gets one request for all of them, which
// costs it less than one for each. Call it before any other method.
func (l *LiveHost) ExpectUnits(names []string) { l.expectedUnits = names }

// UnitStatus implements Host.
func (l *LiveHost) UnitStatus(ctx context.Context, name string) (UnitStatus, error) {
	if slices.Contains(l.expectedUnits, name) {
		all, err := l.expected.get(func() (map[string]UnitStatus, error) { return l.systemd.unitStatuses(ctx, l.expectedUnits) })
		if err == nil {
			return all[name], nil
		}
		// The error may be that of another unit.
	}
	return keyed(l, l.status, name).get(func() (UnitStatus, error) { return l.systemd.unitStatus(ctx, name) })
}

func keyed[T any](l *LiveHost, memos map[string]*memo[T], key string) *memo[T] {
	l.mu.Lock()
	defer l.mu.Unlock()
	m, ok := memos[key]
	if !ok {
		m = &memo[T]{}
		memos[key] = m
	}
	return m
}

// Ruleset implements Host. The ruleset is shared by all callers and must not be modified.
func (l *LiveHost) Ruleset(ctx context.Context) (nft.Ruleset, error) {
	return l.ruleset.get(func() (nft.Ruleset, error) { return nft.Read(ctx) })
}
