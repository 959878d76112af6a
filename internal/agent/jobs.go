package agent

import (
	"context"
	"fmt"

	systemd "github.com/coreos/go-systemd/v22/dbus"

	"github.com/strongroom/strongroom/internal/catalogue/host"
)

// Run starts a unit, and waits until the start has ended. For a oneshot service that is when its command has ended.
func (s *Systemd) Run(ctx context.Context, name string) error {
	// The result is a signal, which the lasting connection does not receive.
	conn, err := s.connect(ctx, host.DialSystemd)
	if err != nil {
		return fmt.Errorf("cannot start %s: %w", name, err)
	}
	defer conn.Close()
	result := make(chan string, 1)
	if _, err := conn.StartUnitContext(ctx, name, "replace", result); err != nil {
		return fmt.Errorf("cannot start %s: %w", name, err)
	}
	select {
	case <-ctx.Done():
		return fmt.Errorf("cannot start %s: %w", name, ctx.Err())
	case r := <-result:
		switch r {
		case "done":
			return nil
		case "dependency":
			return fmt.Errorf("%s did not start, because the gate is closed or a partition is missing", name)
		}
		return fmt.Errorf("the start of %s has ended with the result %q", name, r)
	}
}

// Running reports whether a unit is active, or on its way to or from that state.
func (s *Systemd) Running(ctx context.Context, name string) (bool, error) {
	properties, err := s.properties(ctx, name, "ActiveState", "SubState")
	state, waits := properties["ActiveState"], properties["SubState"] == "auto-restart"
	return err == nil && state != "inactive" && state != "failed" && !waits, err
}

// Reboot begins an orderly reboot.
func (s *Systemd) Reboot(ctx context.Context) error {
	err := s.with(ctx, func(conn *systemd.Conn) error {
		_, err := conn.StartUnitContext(ctx, "reboot.target", "replace-irreversibly", nil)
		return err
	})
	if err != nil {
		return fmt.Errorf("cannot reboot: %w", err)
	}
	return nil
}
