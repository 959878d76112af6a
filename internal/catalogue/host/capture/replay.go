package capture

import (
	"context"
	"encoding/base64"
	"encoding/json"
	"fmt"
	"io"
	"io/fs"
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
	results map[call]recordedResult

	// Large values that many checks need are decoded once.
	mounts func() ([]host.Mount, error)
	units  func() ([]host.UnitStatus, error)
	mu     sync.Mutex
	unit   map[string]func() (host.Unit, error)
}

var _ host.Host = (*Recording)(nil)

// recordedResult has a value or an error. Values are decoded on use: most runs need only some of them.
type recordedResult struct {
	value []byte
	err   *recordedError
}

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

// ReplayBytes is Replay for bytes in memory, which must not be modified afterwards.
func ReplayBytes(raw []byte) (*Recording, error) {
	const usualResult = 400 // bytes, to size the map
	out := &Recording{results: make(map[call]recordedResult, len(raw)/usualResult), unit: map[string]func() (host.Unit, error){}}
	out.mounts = sync.OnceValues(func() ([]host.Mount, error) { return replayed[[]host.Mount](out, "Mounts", "") })
	out.units = sync.OnceValues(func() ([]host.UnitStatus, error) { return replayed[[]host.UnitStatus](out, "Units", "") })
	var schema, method string
	var err error
	r := strictjson.NewReader(raw)
	if err = r.Object(func(name string) error {
		switch name {
		case "schema":
			schema, err = r.String()
			return err
		case "host":
			return decodeNext(r, &out.about)
		case "answers":
			return r.Array(func() error {
				c, result, err := readResult(r)
				if err != nil {
					return err
				}
				// Results are sorted by method: the calls share the strings of the few names.
				if c.Method == method {
					c.Method = method
				}
				method = c.Method
				if _, ok := out.results[c]; ok {
					return fmt.Errorf("duplicate result of %s", c)
				}
				out.results[c] = result
				return nil
			})
		}
		return strictjson.Unknown(name)
	}); err == nil {
		err = r.End()
	}
	if err == nil && schema != Schema {
		err = fmt.Errorf("schema %q, not %q", schema, Schema)
	}
	if err != nil {
		return nil, errBadCapture(err)
	}
	return out, nil
}

// readResult decodes a [result].
func readResult(r *strictjson.Reader) (c call, out recordedResult, err error) {
	err = r.Object(func(name string) (err error) {
		switch name {
		case "method":
			c.Method, err = r.String()
		case "argument":
			c.Argument, err = r.String()
		case "value":
			out.value, err = r.Raw()
		case "error":
			out.err, err = readError(r)
		default:
			err = strictjson.Unknown(name)
		}
		return err
	})
	if err == nil && (out.err == nil) == (out.value == nil) {
		err = fmt.Errorf("%s needs either value or error", c)
	}
	return c, out, err
}

// readError decodes a [recordedError].
func readError(r *strictjson.Reader) (*recordedError, error) {
	out := &recordedError{}
	return out, r.Object(func(name string) (err error) {
		switch name {
		case "kind":
			out.Kind, err = r.String()
		case "text":
			out.Text, err = r.String()
		default:
			err = strictjson.Unknown(name)
		}
		return err
	})
}

func decodeNext(r *strictjson.Reader, target any) error {
	raw, err := r.Raw()
	if err != nil {
		return err
	}
	var d strictjson.Decoder
	return d.Decode(raw, target)
}

// About describes the recorded machine.
func (r *Recording) About() Machine { return r.about }

// result returns the recorded value or error.
func (r *Recording) result(c call) ([]byte, error) {
	recorded, ok := r.results[c]
	if !ok {
		return nil, fmt.Errorf("%s: %w", c, host.ErrNotRecorded)
	}
	if recorded.err != nil {
		return nil, recorded.err
	}
	return recorded.value, nil
}

func replayed[T any](r *Recording, method, argument string) (T, error) {
	var value, zero T
	c := call{method, argument}
	raw, err := r.result(c)
	if err != nil {
		return zero, err
	}
	if err := json.Unmarshal(raw, &value); err != nil {
		return zero, errBadCapture(fmt.Errorf("%s: %w", c, err))
	}
	return value, nil
}

// ReadFile implements [host.Host]. It decodes a [fileContent].
func (r *Recording) ReadFile(path string) (content []byte, err error) {
	c := call{"ReadFile", path}
	raw, err := r.result(c)
	if err != nil {
		return nil, err
	}
	reader := strictjson.NewReader(raw)
	if err := reader.Object(func(name string) (err error) {
		switch name {
		case "text":
			content, err = reader.Bytes()
		case "base64":
			// encoding/json would copy the text twice.
			if content, err = reader.Bytes(); err == nil {
				var n int
				n, err = base64.StdEncoding.Decode(content, content)
				content = content[:n]
			}
		default:
			err = strictjson.Unknown(name)
		}
		return err
	}); err != nil {
		return nil, errBadCapture(fmt.Errorf("%s: %w", c, err))
	}
	return content, nil
}

// fileInfo decodes a [FileInfo] without reflection, since two in three results are one.
func (r *Recording) fileInfo(c call) (info host.FileInfo, err error) {
	raw, err := r.result(c)
	if err != nil {
		return host.FileInfo{}, err
	}
	reader := strictjson.NewReader(raw)
	if err := reader.Object(func(name string) (err error) {
		switch name {
		case "mode":
			var mode uint32
			mode, err = readUint32(reader)
			info.Mode = fs.FileMode(mode)
		case "uid":
			info.UID, err = readUint32(reader)
		case "gid":
			info.GID, err = readUint32(reader)
		case "size":
			var number []byte
			if number, err = reader.Raw(); err == nil {
				info.Size, err = strconv.ParseInt(string(number), 10, 64)
			}
		case "target":
			info.Target, err = reader.String()
		default:
			err = strictjson.Unknown(name)
		}
		return err
	}); err != nil {
		return host.FileInfo{}, errBadCapture(fmt.Errorf("%s: %w", c, err))
	}
	return info, nil
}

func readUint32(r *strictjson.Reader) (uint32, error) {
	number, err := r.Raw()
	if err != nil {
		return 0, err
	}
	n, err := strconv.ParseUint(string(number), 10, 32)
	return uint32(n), err
}

// Lstat implements [host.Host].
func (r *Recording) Lstat(path string) (host.FileInfo, error) {
	return r.fileInfo(call{"Lstat", path})
}

// Stat implements [host.Host].
func (r *Recording) Stat(path string) (host.FileInfo, error) { return r.fileInfo(call{"Stat", path}) }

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
		read = sync.OnceValues(func() (host.Unit, error) { return r.readUnit(call{"Unit", name}) })
		r.unit[name] = read
	}
	r.mu.Unlock()
	return read()
}

// readUnit decodes a unit. encoding/json would grow the map of some 450 properties six times.
func (r *Recording) readUnit(c call) (u host.Unit, err error) {
	raw, err := r.result(c)
	if err != nil {
		return host.Unit{}, err
	}
	reader := strictjson.NewReader(raw)
	if err := reader.Object(func(name string) (err error) {
		switch name {
		case "name":
			u.Name, err = reader.String()
		case "load_state":
			u.LoadState, err = reader.String()
		case "active_state":
			u.ActiveState, err = reader.String()
		case "unit_file_state":
			u.UnitFileState, err = reader.String()
		case "properties":
			u.Properties, err = reader.StringMap()
		default:
			err = strictjson.Unknown(name)
		}
		return err
	}); err != nil {
		return host.Unit{}, errBadCapture(fmt.Errorf("%s: %w", c, err))
	}
	return u, nil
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
