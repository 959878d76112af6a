package host

import (
	"context"
	"fmt"

	"github.com/godbus/dbus/v5"
)

// Virtualization implements Host. systemd detected it at boot from CPUID, DMI and its environment, with the privileges of
// PID 1.
func (l *LiveHost) Virtualization(ctx context.Context) (string, error) {
	return l.virtualization.get(func() (string, error) { return l.systemd.virtualization(ctx) })
}

func (s *systemd) virtualization(ctx context.Context) (string, error) {
	property, err := query[dbus.Variant](ctx, s, managerPath, "org.freedesktop.DBus.Properties.Get", "org.freedesktop.systemd1.Manager", "Virtualization")
	var value string
	if err == nil {
		err = property.Store(&value)
	}
	if err != nil {
		return "", fmt.Errorf("cannot read systemd's property Virtualization: %w", err)
	}
	return value, nil
}
