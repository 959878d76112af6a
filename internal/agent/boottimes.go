package agent

import (
	"context"
	"fmt"
	"time"

	systemd "github.com/coreos/go-systemd/v22/dbus"
	"github.com/godbus/dbus/v5"

	"github.com/strongroom/strongroom/internal/agent/boottime"
)

// exportBoot exports once how long this boot took. A server that was restarted later has nothing to do with the boot.
func (a *Agent) exportBoot(ctx context.Context) {
	if a.bootExported || a.BootTimes == nil {
		return
	}
	a.bootExported = true
	boot, err := a.BootTimes(ctx, a.Server.Unit)
	if err != nil {
		a.Log.WarnContext(ctx, "cannot tell how long the boot took", "error", err)
		return
	}
	a.Exporter.SetBoot(boot)
}

// BootTimes reads how long this boot took until a unit had started.
func (s *Systemd) BootTimes(ctx context.Context, server string) (boottime.Boot, error) {
	var m boottime.Manager
	for name, value := range map[string]*time.Duration{"Firmware": &m.Firmware, "Loader": &m.Loader, "InitRD": &m.InitRD, "Userspace": &m.Userspace, "Finish": &m.Finish} {
		err := s.with(ctx, func(conn *systemd.Conn) error {
			text, err := conn.GetManagerPropertyContext(ctx, name+"TimestampMonotonic")
			if err != nil {
				return err
			}
			variant, err := dbus.ParseVariant(text, dbus.SignatureOf(uint64(0)))
			*value = microseconds(variant.Value())
			return err
		})
		if err != nil {
			return boottime.Boot{}, fmt.Errorf("cannot read systemd's %sTimestampMonotonic: %w", name, err)
		}
	}
	return boottime.Measure(ctx, m, server, func(ctx context.Context, name string) (boottime.Unit, error) {
		properties, err := s.properties(ctx, name, "InactiveExitTimestampMonotonic", "ActiveEnterTimestampMonotonic", "InactiveEnterTimestampMonotonic", "After")
		if err != nil {
			return boottime.Unit{}, err
		}
		u := boottime.Unit{Begun: microseconds(properties["InactiveExitTimestampMonotonic"]), Done: microseconds(properties["ActiveEnterTimestampMonotonic"])}
		if u.Done < u.Begun { // a oneshot service that does not stay active
			u.Done = microseconds(properties["InactiveEnterTimestampMonotonic"])
		}
		u.After, _ = properties["After"].([]string)
		return u, nil
	})
}

func microseconds(property any) time.Duration {
	n, _ := property.(uint64)
	return time.Duration(n) * time.Microsecond
}
