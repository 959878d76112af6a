package capture

import (
	"context"
	"errors"
	"fmt"
	"io"
	"strconv"
	"sync"

	"github.com/strongroom/strongroom/internal/base/strictjson"
	"github.com/strongroom/strongroom/internal/base/text"
	"github.com/strongroom/strongroom/internal/catalogue/host"
	"github.com/strongroom/strongroom/internal/catalogue/host/keysearch"
	"github.com/strongroom/strongroom/internal/catalogue/host/nft"
	"github.com/strongroom/strongroom/internal/catalogue/netconf"
)

// Recording is a host that returns what a Recorder recorded. It is safe for concurrent use.
type Recording struct {
	about   Machine
	results map[call]result

	// Large values that many checks need are decoded once.
	mounts func() ([]host.Mount, error)
	units  func() ([]host.UnitStatus, error)
	mu     sync.Mutex
	unit   map[string]func() (host.Unit, error)
}

var _ host.Host = (*Recording)(nil)

// MaxSize is the size of the largest recording. That of a node has about 1 MiB, but it grows with processes, files and firewall sets.
const MaxSize = 256 << 20

// Replay reads a recording. A call that was not recorded returns ErrNotRecorded.
func Replay(r io.Reader) (*Recording, error) {
	raw, err := text.ReadAll(r, MaxSize)
	if err != nil {
		return nil, errBadCapture(err)
	}
	return ReplayBytes(raw)
}

// ReplayBytes is Replay for bytes in memory.
func ReplayBytes(raw []byte) (*Recording, error) {
	var doc document
	if err := strictjson.Decode(raw, &doc); err != nil {
		return nil, errBadCapture(err)
	}
	if doc.Schema != Schema {
		return nil, errBadCapture(fmt.Errorf("schema %q, not %q", doc.Schema, Schema))
	}
	out := &Recording{about: doc.Host, results: make(map[call]result, len(doc.Answers)), unit: map[string]func() (host.Unit, error){}}
	out.mounts = sync.OnceValues(func() ([]host.Mount, error) { return replayed[[]host.Mount](out, "Mounts", "") })
	out.units = sync.OnceValues(func() ([]host.UnitStatus, error) { return replayed[[]host.UnitStatus](out, "Units", "") })
	for _, answer := range doc.Answers {
		if (answer.Error == nil) == (answer.Value == nil) {
			return nil, errBadCapture(fmt.Errorf("%s needs either value or error", answer.call))
		}
		if _, isRepeated := out.results[answer.call]; isRepeated {
			return nil, errBadCapture(fmt.Errorf("duplicate result of %s", answer.call))
		}
		out.results[answer.call] = answer
	}
	return out, nil
}

// About describes the recorded machine.
func (r *Recording) About() Machine { return r.about }

// replayed ignores the fields that only another release records.
func replayed[T any](r *Recording, method, argument string) (T, error) {
	return decoded[T](r, call{method, argument}, strictjson.Extensible)
}

// replayedExactly is for values that would pass for an empty file or unit if a field were ignored.
func replayedExactly[T any](r *Recording, method, argument string) (T, error) {
	return decoded[T](r, call{method, argument}, func(raw []byte, target any) error {
		if string(raw) == "null" {
			return errors.New("unexpected null")
		}
		return strictjson.Decode(raw, target)
	})
}

// decoded decodes a value on its use, because most runs need only some of them.
func decoded[T any](r *Recording, c call, decode func([]byte, any) error) (T, error) {
	var value, zero T
	recorded, ok := r.results[c]
	if !ok {
		return zero, fmt.Errorf("%s: %w", c, host.ErrNotRecorded)
	}
	if recorded.Error != nil {
		return zero, recorded.Error
	}
	if err := decode(recorded.Value, &value); err != nil {
		return zero, errBadCapture(fmt.Errorf("%s: %w", c, err))
	}
	return value, nil
}

// ReadFile implements [host.Host].
func (r *Recording) ReadFile(path string) ([]byte, error) {
	content, err := replayedExactly[fileContent](r, "ReadFile", path)
	if content.Text != nil {
		return []byte(*content.Text), err
	}
	return content.Base64, err
}

// Lstat implements [host.Host].
func (r *Recording) Lstat(path string) (host.FileInfo, error) {
	return replayedExactly[host.FileInfo](r, "Lstat", path)
}

// Stat implements [host.Host].
func (r *Recording) Stat(path string) (host.FileInfo, error) {
	return replayedExactly[host.FileInfo](r, "Stat", path)
}

// ReadDir implements [host.Host].
func (r *Recording) ReadDir(path string) ([]string, error) {
	return replayed[[]string](r, "ReadDir", path)
}

// Swaps implements [host.Host].
func (r *Recording) Swaps() ([]host.Swap, error) { return replayed[[]host.Swap](r, "Swaps", "") }

// Mounts implements [host.Host].
func (r *Recording) Mounts() ([]host.Mount, error) {
	return r.mounts()
}

// KernelArguments implements [host.Host].
func (r *Recording) KernelArguments() ([]string, error) {
	return replayed[[]string](r, "KernelArguments", "")
}

// Modules implements [host.Host].
func (r *Recording) Modules() ([]string, error) { return replayed[[]string](r, "Modules", "") }

// Listeners implements [host.Host].
func (r *Recording) Listeners() ([]host.Listener, error) {
	return replayed[[]host.Listener](r, "Listeners", "")
}

// Process implements [host.Host].
func (r *Recording) Process(pid int) (host.Process, error) {
	return replayed[host.Process](r, "Process", strconv.Itoa(pid))
}

// Unit implements [host.Host].
func (r *Recording) Unit(_ context.Context, name string) (host.Unit, error) {
	r.mu.Lock()
	read := r.unit[name]
	if read == nil {
		read = sync.OnceValues(func() (host.Unit, error) { return replayedExactly[host.Unit](r, "Unit", name) })
		r.unit[name] = read
	}
	r.mu.Unlock()
	return read()
}

// UnitStatus implements [host.Host].
func (r *Recording) UnitStatus(_ context.Context, name string) (host.UnitStatus, error) {
	return replayed[host.UnitStatus](r, "UnitStatus", name)
}

// Units implements [host.Host].
func (r *Recording) Units(context.Context) ([]host.UnitStatus, error) {
	return r.units()
}

// Ruleset implements [host.Host].
func (r *Recording) Ruleset(context.Context) (nft.Ruleset, error) {
	return replayed[nft.Ruleset](r, "Ruleset", "")
}

// AppArmor implements [host.Host].
func (r *Recording) AppArmor() ([]host.AppArmorProfile, error) {
	return replayed[[]host.AppArmorProfile](r, "AppArmor", "")
}

// SELinuxPermissive implements [host.Host].
func (r *Recording) SELinuxPermissive(label string) (bool, error) {
	return replayed[bool](r, "SELinuxPermissive", label)
}

// Links implements [host.Host].
func (r *Recording) Links() ([]netconf.Link, error) { return replayed[[]netconf.Link](r, "Links", "") }

// ServerKeys implements [host.Host].
func (r *Recording) ServerKeys(context.Context, keysearch.Scope) (keysearch.Result, error) {
	return replayed[keysearch.Result](r, "ServerKeys", "")
}

// Clock implements [host.Host].
func (r *Recording) Clock() (host.Clock, error) { return replayed[host.Clock](r, "Clock", "") }

// Digest implements [host.Host].
func (r *Recording) Digest(path string) (string, error) { return replayed[string](r, "Digest", path) }

// Executable implements [host.Host].
func (r *Recording) Executable(pid int) (host.Executable, error) {
	return replayed[host.Executable](r, "Executable", strconv.Itoa(pid))
}

// ExecutableDigest implements [host.Host].
func (r *Recording) ExecutableDigest(pid int) (string, error) {
	return replayed[string](r, "ExecutableDigest", strconv.Itoa(pid))
}

// FileCapability implements [host.Host].
func (r *Recording) FileCapability(path string) (string, error) {
	return replayed[string](r, "FileCapability", path)
}

// Metadata implements [host.Host].
func (r *Recording) Metadata(path string) (host.Metadata, error) {
	return replayed[host.Metadata](r, "Metadata", path)
}

// OpenFiles implements [host.Host].
func (r *Recording) OpenFiles(dir string) ([]host.OpenFile, error) {
	return replayed[[]host.OpenFile](r, "OpenFiles", dir)
}

// Processes implements [host.Host].
func (r *Recording) Processes() ([]host.ProcessSummary, error) {
	return replayed[[]host.ProcessSummary](r, "Processes", "")
}

// Secrets implements [host.Host].
func (r *Recording) Secrets(path string) (host.FileSecrets, error) {
	return replayed[host.FileSecrets](r, "Secrets", path)
}

// AuditDevices implements [host.Host].
func (r *Recording) AuditDevices(context.Context) ([]host.AuditDevice, error) {
	return replayed[[]host.AuditDevice](r, "AuditDevices", "")
}

// Tokens implements [host.Host].
func (r *Recording) Tokens(context.Context) (host.Tokens, error) {
	return replayed[host.Tokens](r, "Tokens", "")
}

// AuthMethods implements [host.Host].
func (r *Recording) AuthMethods(context.Context) ([]host.AuthMethod, error) {
	return replayed[[]host.AuthMethod](r, "AuthMethods", "")
}

// Autopilot implements [host.Host].
func (r *Recording) Autopilot(context.Context) (host.Autopilot, error) {
	return replayed[host.Autopilot](r, "Autopilot", "")
}

// TLSListener implements [host.Host].
func (r *Recording) TLSListener(_ context.Context, address, caFile string) (host.TLSListener, error) {
	return replayed[host.TLSListener](r, "TLSListener", address+" "+caFile)
}

// Virtualization implements [host.Host].
func (r *Recording) Virtualization(context.Context) (string, error) {
	return replayed[string](r, "Virtualization", "")
}
