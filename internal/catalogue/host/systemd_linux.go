package host

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"

	sd "github.com/coreos/go-systemd/v22/dbus"
	"github.com/godbus/dbus/v5"
)

// systemd is a lazy connection to PID 1.
//
// It prefers systemd's private socket, which systemctl uses as root. The image has no bus daemon: that would be a second
// process that everything on the node may talk to, with a policy of its own to harden and to check, only for requests that
// root can send to PID 1 directly. The private socket needs uid 0, which the gate has anyway. The system bus, where there is
// one, is the fallback.
type systemd struct {
	socket string
	bus    bool // the system bus may be tried

	mu     sync.Mutex
	conn   *dbus.Conn
	cancel context.CancelFunc
}

func (s *systemd) connect(ctx context.Context) (*dbus.Conn, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.conn != nil {
		return s.conn, nil
	}
	// godbus closes a connection when its context ends. The connection outlives the check that
	// happens to open it, so it has a context of its own, tied to the caller's while dialling only.
	life, cancel := context.WithCancel(context.WithoutCancel(ctx))
	stop := context.AfterFunc(ctx, cancel)
	conn, err := DialSystemdForCalls(life, s.socket)
	if err != nil && s.bus {
		private := err
		if conn, err = dialBus(life); err != nil {
			err = fmt.Errorf("private socket: %w; system bus: %w", private, err)
		}
	}
	if !stop() {
		err = errors.Join(ctx.Err(), err)
	}
	if err != nil {
		cancel()
		if _, missing := os.Stat(filepath.Join(filepath.Dir(s.socket), "system")); errors.Is(missing, fs.ErrNotExist) { // as sd_booted(3) tells
			return nil, fmt.Errorf("systemd does not run here: %w", err)
		}
		return nil, fmt.Errorf("cannot reach systemd (%s needs uid 0): %w", s.socket, err)
	}
	s.conn, s.cancel = conn, cancel
	return conn, nil
}

func (s *systemd) close() {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.conn != nil {
		s.conn.Close()
		s.cancel()
		s.conn = nil
	}
}

// query returns the one value of a response as godbus has decoded it. go-systemd's client would open a second connection, and convert the
// hundreds of properties of each unit once more by reflection.
func query[T any](ctx context.Context, s *systemd, path dbus.ObjectPath, method string, args ...any) (value T, err error) {
	conn, err := s.connect(ctx)
	if err != nil {
		return value, err
	}
	return responseOf[T](conn.Object(systemdName, path).CallWithContext(ctx, method, 0, args...))
}

func responseOf[T any](response *dbus.Call) (value T, err error) {
	if response.Err != nil {
		return value, response.Err
	}
	if len(response.Body) == 1 {
		if value, ok := response.Body[0].(T); ok {
			return value, nil
		}
	}
	return value, fmt.Errorf("unexpected response to %s", response.Method)
}

func unitPath(name string) dbus.ObjectPath {
	return dbus.ObjectPath(managerPath + "/unit/" + sd.PathBusEscape(name))
}

// list calls a method of the manager that lists units.
func (s *systemd) list(ctx context.Context, method string, args ...any) ([]UnitStatus, error) {
	rows, err := query[[][]any](ctx, s, managerPath, "org.freedesktop.systemd1.Manager."+method, args...)
	if err != nil {
		return nil, err
	}
	out := make([]UnitStatus, len(rows))
	for i, row := range rows {
		if len(row) >= 4 { // the second is the description
			out[i].Name, _ = row[0].(string)
			out[i].LoadState, _ = row[2].(string)
			out[i].ActiveState, _ = row[3].(string)
		}
		if out[i].LoadState == "" {
			return nil, errors.New("no LoadState in the response")
		}
	}
	return out, nil
}

func (s *systemd) units(ctx context.Context) ([]UnitStatus, error) {
	out, err := s.list(ctx, "ListUnits")
	if err != nil {
		return nil, fmt.Errorf("cannot list units: %w", err)
	}
	slices.SortFunc(out, func(a, b UnitStatus) int { return strings.Compare(a.Name, b.Name) })
	return out, nil
}

func (s *systemd) unit(ctx context.Context, name string) (Unit, error) {
	// One GetAll without an interface gives the properties of all interfaces of the unit (Unit
	// and Service, Mount, Socket, …). systemd loads a unit that it does not have yet.
	properties, err := query[map[string]dbus.Variant](ctx, s, unitPath(name), "org.freedesktop.DBus.Properties.GetAll", "")
	if err != nil {
		return Unit{}, fmt.Errorf("cannot read unit %s: %w", name, err)
	}
	u := Unit{Name: name, Properties: make(map[string]string, len(properties))}
	for k, v := range properties {
		u.Properties[k] = canonicalProperty(k, v.Value())
	}
	u.LoadState = u.Properties["LoadState"]
	u.ActiveState = u.Properties["ActiveState"]
	u.UnitFileState = u.Properties["UnitFileState"]
	if u.LoadState == "" {
		return Unit{}, fmt.Errorf("cannot read unit %s: no LoadState in the response", name)
	}
	return u, nil
}

func (s *systemd) unitStatus(ctx context.Context, name string) (UnitStatus, error) {
	all, err := s.unitStatuses(ctx, []string{name})
	if err != nil {
		return UnitStatus{}, fmt.Errorf("cannot read the state of unit %s: %w", name, err)
	}
	return all[name], nil
}

// unitStatuses returns the states of units by name. systemd loads those that it does not have yet.
func (s *systemd) unitStatuses(ctx context.Context, names []string) (map[string]UnitStatus, error) {
	list, err := s.list(ctx, "ListUnitsByNames", names)
	if err != nil {
		return nil, err
	}
	if len(list) != len(names) {
		return nil, fmt.Errorf("response with %d units instead of %d", len(list), len(names))
	}
	out := make(map[string]UnitStatus, len(names))
	for i, name := range names {
		// The requested name: systemd returns the one behind an alias.
		out[name] = UnitStatus{Name: name, LoadState: list[i].LoadState, ActiveState: list[i].ActiveState}
	}
	return out, nil
}
