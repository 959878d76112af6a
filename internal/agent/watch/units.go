package watch

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"reflect"
	"slices"
	"strings"
	"time"

	"github.com/coreos/go-systemd/v22/dbus"
	bus "github.com/godbus/dbus/v5"

	"github.com/strongroom/strongroom/internal/catalogue/host"
)

// connectTimeout bounds the connection setup with systemd.
const connectTimeout = 10 * time.Second

const (
	unitPaths = "/org/freedesktop/systemd1/unit/"
	changes   = "org.freedesktop.DBus.Properties.PropertiesChanged"
	reloading = "org.freedesktop.systemd1.Manager.Reloading"
)

// Ignored are the names of units whose changes say nothing about the host. A template stands for all its instances.
type Ignored []string

func (i Ignored) includes(unit bus.ObjectPath) bool {
	return slices.ContainsFunc(i, func(name string) bool {
		if stem, isTemplate := strings.CutSuffix(name, "@.service"); isTemplate {
			return strings.HasPrefix(string(unit), unitPaths+dbus.PathBusEscape(stem+"@"))
		}
		return string(unit) == unitPaths+dbus.PathBusEscape(name)
	})
}

// units reports changes of units over systemd's private socket, which only root can open: the image has no D-Bus broker. It ignores units that
// are loaded or unloaded, which merely querying them causes.
func units(socket string, ignored Ignored) source {
	return func(ctx context.Context, ready, changed func()) error {
		// Cancelling the context closes the connection, which ends the loop below.
		ctx, cancel := context.WithCancel(ctx)
		defer cancel()
		slow := time.AfterFunc(connectTimeout, cancel)
		defer slow.Stop()
		conn, err := host.DialSystemd(ctx, socket)
		if err != nil {
			return fmt.Errorf("cannot reach systemd: %w", err)
		}
		defer conn.Close()
		signals := make(chan *bus.Signal, 64)
		conn.Signal(signals)
		manager := conn.Object("org.freedesktop.systemd1", "/org/freedesktop/systemd1")
		if err := manager.CallWithContext(ctx, "org.freedesktop.systemd1.Manager.Subscribe", 0).Err; err != nil {
			return fmt.Errorf("cannot subscribe to systemd's signals: %w", err)
		}
		if !slow.Stop() {
			return errors.New("timed out waiting for systemd")
		}
		ready()
		known := states{}
		for signal := range signals {
			switch {
			case signal.Name == changes && strings.HasPrefix(string(signal.Path), unitPaths) && !ignored.includes(signal.Path):
				if known.isNews(signal) {
					changed()
				}
			case signal.Name == reloading && !begins(signal):
				changed()
			}
		}
		return errors.New("systemd has closed the connection")
	}
}

// states has the last signal of each interface of each unit. When a query loads a unit, systemd repeats the states of all
// units that it depends on. If those counted as changes, each verification would cause the next.
type states map[string][]any

// mostStates bounds them, because each request to the operator's API has a unit of its own.
const mostStates = 512

func (s states) isNews(signal *bus.Signal) bool {
	if len(signal.Body) == 0 {
		return true
	}
	key := fmt.Sprint(signal.Path, " ", signal.Body[0])
	state := withoutBookkeeping(signal.Body)
	if reflect.DeepEqual(s[key], state) {
		return false
	}
	if len(s) >= mostStates {
		clear(s)
	}
	s[key] = state
	return true
}

// withoutBookkeeping returns the body of a PropertiesChanged signal without the properties that no control reads. They
// change whenever a timer elapses: in the timer, and in each unit that its service depends on, even if that is skipped.
func withoutBookkeeping(body []any) []any {
	body = slices.Clone(body)
	for i, part := range body {
		if properties, ok := part.(map[string]bus.Variant); ok {
			properties = maps.Clone(properties)
			maps.DeleteFunc(properties, func(name string, _ bus.Variant) bool { return slices.Contains(bookkeeping, name) })
			body[i] = properties
		}
	}
	return body
}

// bookkeeping contains neither ActiveState nor the times at which it has changed, so each start and stop is still news.
var bookkeeping = []string{
	"Job", "SubState", "StateChangeTimestamp", "StateChangeTimestampMonotonic",
	"ConditionTimestamp", "ConditionTimestampMonotonic", "AssertTimestamp", "AssertTimestampMonotonic",
	"NextElapseUSecRealtime", "NextElapseUSecMonotonic", "LastTriggerUSec", "LastTriggerUSecMonotonic",
}

// begins reports whether a Reloading signal is the one at the start of a daemon-reload. Only the one at its end is a change.
func begins(signal *bus.Signal) bool {
	if len(signal.Body) != 1 {
		return false
	}
	active, _ := signal.Body[0].(bool)
	return active
}
