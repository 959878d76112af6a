package capture

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"slices"
	"strconv"
	"strings"
	"sync"

	"github.com/strongroom/strongroom/internal/catalogue/host"
	"github.com/strongroom/strongroom/internal/catalogue/host/keysearch"
	"github.com/strongroom/strongroom/internal/catalogue/host/nft"
	"github.com/strongroom/strongroom/internal/catalogue/netconf"
)

// Recorder passes calls to a host and records the results, errors included and secrets redacted. Of repeated calls the first
// is recorded. It is safe for concurrent use.
type Recorder struct {
	host host.Host
	tap  Tap // for a host that is tapped and not recorded

	mu      sync.Mutex
	results map[call]result
	err     error
}

var _ host.Host = (*Recorder)(nil)

// NewRecorder records the calls to h that are made through it.
func NewRecorder(h host.Host) *Recorder {
	return &Recorder{host: h, results: map[call]result{}}
}

// WriteTo writes the recording as JSON. The same results give the same bytes.
func (r *Recorder) WriteTo(w io.Writer) (int64, error) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.err != nil {
		return 0, r.err
	}
	c := document{Schema: Schema, Host: describeHost(r.host), Answers: []result{}}
	for _, a := range r.results {
		c.Answers = append(c.Answers, a)
	}
	slices.SortFunc(c.Answers, func(a, b result) int { return compareCalls(a.call, b.call) })
	var out bytes.Buffer
	encoder := json.NewEncoder(&out)
	encoder.SetEscapeHTML(false)
	encoder.SetIndent("", " ")
	if err := encoder.Encode(c); err != nil {
		return 0, fmt.Errorf("cannot write capture: %w", err)
	}
	return out.WriteTo(w)
}

// describeHost leaves out what cannot be read.
func describeHost(h host.Host) Machine {
	var out Machine
	if b, err := h.ReadFile("/proc/sys/kernel/osrelease"); err == nil {
		out.Kernel = strings.TrimSpace(string(b))
	}
	b, err := h.ReadFile("/etc/os-release")
	if err != nil {
		return out
	}
	for line := range strings.Lines(string(b)) {
		key, value, _ := strings.Cut(strings.TrimSpace(line), "=")
		switch value = strings.Trim(value, `"'`); key {
		case "PRETTY_NAME":
			out.Distribution = value
		case "IMAGE_VERSION":
			out.ImageVersion = value
		}
	}
	return out
}

// record keeps a result. A timeout and a call that a replay does not have are no facts of the host.
func (r *Recorder) record(c call, value any, err error) {
	if errors.Is(err, context.Canceled) || errors.Is(err, context.DeadlineExceeded) || errors.Is(err, host.ErrNotRecorded) {
		return
	}
	out := result{call: c}
	if err != nil {
		out.Error = recordError(err)
	} else {
		var failure error
		if out.Value, failure = redactValue(value); failure != nil {
			failure = fmt.Errorf("cannot record %s: %w", c, failure)
			r.mu.Lock()
			r.err = errors.Join(r.err, failure)
			r.mu.Unlock()
			return
		}
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	if _, ok := r.results[c]; !ok {
		r.results[c] = out
	}
}

// recorded calls the host, records the result and returns it.
func recorded[T any](r *Recorder, method, argument string, read func() (T, error)) (T, error) {
	value, err := read()
	if r.tap != nil {
		return tapped(r.tap, method, argument, value, err)
	}
	r.record(call{method, argument}, value, err)
	return value, err
}

// ReadFile implements [host.Host].
func (r *Recorder) ReadFile(path string) ([]byte, error) {
	b, err := r.host.ReadFile(path)
	if r.tap != nil {
		return tapped(r.tap, "ReadFile", path, b, err)
	}
	r.record(call{"ReadFile", path}, newFileContent(redactFile(path, b)), err)
	return b, err
}

// Lstat implements [host.Host].
func (r *Recorder) Lstat(path string) (host.FileInfo, error) {
	return recorded(r, "Lstat", path, func() (host.FileInfo, error) { return r.host.Lstat(path) })
}

// Stat implements [host.Host].
func (r *Recorder) Stat(path string) (host.FileInfo, error) {
	return recorded(r, "Stat", path, func() (host.FileInfo, error) { return r.host.Stat(path) })
}

// ReadDir implements [host.Host].
func (r *Recorder) ReadDir(path string) ([]string, error) {
	return recorded(r, "ReadDir", path, func() ([]string, error) { return r.host.ReadDir(path) })
}

// Swaps implements [host.Host].
func (r *Recorder) Swaps() ([]host.Swap, error) { return recorded(r, "Swaps", "", r.host.Swaps) }

// Mounts implements [host.Host].
func (r *Recorder) Mounts() ([]host.Mount, error) { return recorded(r, "Mounts", "", r.host.Mounts) }

// KernelArguments implements [host.Host].
func (r *Recorder) KernelArguments() ([]string, error) {
	return recorded(r, "KernelArguments", "", r.host.KernelArguments)
}

// Modules implements [host.Host].
func (r *Recorder) Modules() ([]string, error) { return recorded(r, "Modules", "", r.host.Modules) }

// Listeners implements [host.Host].
func (r *Recorder) Listeners() ([]host.Listener, error) {
	return recorded(r, "Listeners", "", r.host.Listeners)
}

// Process implements [host.Host].
func (r *Recorder) Process(pid int) (host.Process, error) {
	return recorded(r, "Process", strconv.Itoa(pid), func() (host.Process, error) { return r.host.Process(pid) })
}

// Unit implements [host.Host].
func (r *Recorder) Unit(ctx context.Context, name string) (host.Unit, error) {
	return recorded(r, "Unit", name, func() (host.Unit, error) { return r.host.Unit(ctx, name) })
}

// UnitStatus implements [host.Host].
func (r *Recorder) UnitStatus(ctx context.Context, name string) (host.UnitStatus, error) {
	return recorded(r, "UnitStatus", name, func() (host.UnitStatus, error) { return r.host.UnitStatus(ctx, name) })
}

// Units implements [host.Host].
func (r *Recorder) Units(ctx context.Context) ([]host.UnitStatus, error) {
	return recorded(r, "Units", "", func() ([]host.UnitStatus, error) { return r.host.Units(ctx) })
}

// Ruleset implements [host.Host].
func (r *Recorder) Ruleset(ctx context.Context) (nft.Ruleset, error) {
	return recorded(r, "Ruleset", "", func() (nft.Ruleset, error) { return r.host.Ruleset(ctx) })
}

// AppArmor implements [host.Host].
func (r *Recorder) AppArmor() ([]host.AppArmorProfile, error) {
	return recorded(r, "AppArmor", "", r.host.AppArmor)
}

// SELinuxPermissive implements [host.Host].
func (r *Recorder) SELinuxPermissive(label string) (bool, error) {
	return recorded(r, "SELinuxPermissive", label, func() (bool, error) { return r.host.SELinuxPermissive(label) })
}

// Links implements [host.Host].
func (r *Recorder) Links() ([]netconf.Link, error) { return recorded(r, "Links", "", r.host.Links) }

// ServerKeys implements [host.Host]. A run searches once, so the scope is not recorded.
func (r *Recorder) ServerKeys(ctx context.Context, scope keysearch.Scope) (keysearch.Result, error) {
	return recorded(r, "ServerKeys", "", func() (keysearch.Result, error) { return r.host.ServerKeys(ctx, scope) })
}

// Clock implements [host.Host].
func (r *Recorder) Clock() (host.Clock, error) { return recorded(r, "Clock", "", r.host.Clock) }

// Digest implements [host.Host].
func (r *Recorder) Digest(path string) (string, error) {
	return recorded(r, "Digest", path, func() (string, error) { return r.host.Digest(path) })
}

// Executable implements [host.Host].
func (r *Recorder) Executable(pid int) (host.Executable, error) {
	return recorded(r, "Executable", strconv.Itoa(pid), func() (host.Executable, error) { return r.host.Executable(pid) })
}

// ExecutableDigest implements [host.Host].
func (r *Recorder) ExecutableDigest(pid int) (string, error) {
	return recorded(r, "ExecutableDigest", strconv.Itoa(pid), func() (string, error) { return r.host.ExecutableDigest(pid) })
}

// FileCapability implements [host.Host].
func (r *Recorder) FileCapability(path string) (string, error) {
	return recorded(r, "FileCapability", path, func() (string, error) { return r.host.FileCapability(path) })
}

// Metadata implements [host.Host].
func (r *Recorder) Metadata(path string) (host.Metadata, error) {
	return recorded(r, "Metadata", path, func() (host.Metadata, error) { return r.host.Metadata(path) })
}

// OpenFiles implements [host.Host].
func (r *Recorder) OpenFiles(dir string) ([]host.OpenFile, error) {
	return recorded(r, "OpenFiles", dir, func() ([]host.OpenFile, error) { return r.host.OpenFiles(dir) })
}

// Processes implements [host.Host].
func (r *Recorder) Processes() ([]host.ProcessSummary, error) {
	return recorded(r, "Processes", "", r.host.Processes)
}

// Secrets implements [host.Host].
func (r *Recorder) Secrets(path string) (host.FileSecrets, error) {
	return recorded(r, "Secrets", path, func() (host.FileSecrets, error) { return r.host.Secrets(path) })
}

// AuditDevices implements [host.Host].
func (r *Recorder) AuditDevices(ctx context.Context) ([]host.AuditDevice, error) {
	return recorded(r, "AuditDevices", "", func() ([]host.AuditDevice, error) { return r.host.AuditDevices(ctx) })
}

// Tokens implements [host.Host].
func (r *Recorder) Tokens(ctx context.Context) (host.Tokens, error) {
	return recorded(r, "Tokens", "", func() (host.Tokens, error) { return r.host.Tokens(ctx) })
}

// AuthMethods implements [host.Host].
func (r *Recorder) AuthMethods(ctx context.Context) ([]host.AuthMethod, error) {
	return recorded(r, "AuthMethods", "", func() ([]host.AuthMethod, error) { return r.host.AuthMethods(ctx) })
}

// Autopilot implements [host.Host].
func (r *Recorder) Autopilot(ctx context.Context) (host.Autopilot, error) {
	return recorded(r, "Autopilot", "", func() (host.Autopilot, error) { return r.host.Autopilot(ctx) })
}

// TLSListener implements [host.Host].
func (r *Recorder) TLSListener(ctx context.Context, address, caFile string) (host.TLSListener, error) {
	return recorded(r, "TLSListener", address+" "+caFile, func() (host.TLSListener, error) { return r.host.TLSListener(ctx, address, caFile) })
}

// Virtualization implements [host.Host].
func (r *Recorder) Virtualization(ctx context.Context) (string, error) {
	return recorded(r, "Virtualization", "", func() (string, error) { return r.host.Virtualization(ctx) })
}
