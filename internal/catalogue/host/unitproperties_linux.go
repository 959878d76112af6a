package host

import (
	"context"
	"fmt"

	"github.com/godbus/dbus/v5"
)

type unitProperty struct {
	unit string
	Property
}

// Properties implements PropertyReader. It sends all requests before it waits for the first response. A property keeps the value that was read first.
func (l *LiveHost) Properties(ctx context.Context, unit string, names []Property) ([]string, error) {
	conn, err := l.systemd.connect(ctx)
	if err != nil {
		return nil, err
	}
	object := conn.Object(systemdName, unitPath(unit))
	values, calls := make([]string, len(names)), map[int]*dbus.Call{}
	for i, p := range names {
		if value, known := l.properties.Load(unitProperty{unit, p}); known {
			values[i] = value.(string)
		} else {
			calls[i] = object.GoWithContext(ctx, "org.freedesktop.DBus.Properties.Get", 0, nil, systemdName+"."+p.Interface, p.Name)
		}
	}
	for i, call := range calls {
		variant, err := responseOf[dbus.Variant](<-call.Done)
		if err != nil {
			return nil, fmt.Errorf("cannot read %s of unit %s: %w", names[i].Name, unit, err)
		}
		value, _ := l.properties.LoadOrStore(unitProperty{unit, names[i]}, canonicalProperty(names[i].Name, variant.Value()))
		values[i] = value.(string)
	}
	return values, nil
}
