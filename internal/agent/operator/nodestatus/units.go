package nodestatus

import (
	"context"
	"errors"
	"slices"
	"strconv"
	"strings"
	"time"

	"golang.org/x/sys/unix"

	"github.com/strongroom/strongroom/internal/agent/operator"
)

const (
	// stallTime is how long a bootstrap runs before the status says what it waits for.
	stallTime = 2 * time.Minute
	// A service that has been restarted manyRestarts times counts as failing until it has run for stableTime.
	manyRestarts = 3
	stableTime   = 30 * time.Second
)

// units lists the units that the server depends on, and any other that fails.
func (r Reader) units(ctx context.Context, s *operator.NodeStatus) error {
	all, err := r.Units(ctx)
	always := []string{operator.ConfigureUnit, operator.GateUnit, "hostcheck.service", r.Server.Unit}
	for _, listed := range all {
		u := operator.UnitStatus{Name: listed.Name, State: listed.ActiveState}
		bootstraps := u.Name == operator.BootstrapUnit && u.State != "inactive"
		mayRestart := bootstraps || u.Name == r.Server.Unit || u.State == "activating"
		if mayRestart && r.Unit != nil {
			unit, _ := r.Unit(ctx, u.Name) // The unit may have ended. Its state is known in any case.
			u = withRestarts(u, unit.Properties, uptime())
		}
		if u.Finding() != "" || bootstraps || slices.Contains(always, u.Name) {
			s.Units = append(s.Units, u)
		}
	}
	slices.SortFunc(s.Units, func(a, b operator.UnitStatus) int { return strings.Compare(a.Name, b.Name) })
	return errors.Join(err, r.binding(all, s))
}

// withRestarts adds what systemd's properties of a service show.
func withRestarts(u operator.UnitStatus, properties map[string]string, uptime time.Duration) operator.UnitStatus {
	started, err := strconv.ParseInt(properties["ExecMainStartTimestampMonotonic"], 10, 64)
	if err != nil || u.State == "inactive" {
		return u
	}
	age := uptime - time.Duration(started)*time.Microsecond
	restarts, _ := strconv.Atoi(properties["NRestarts"])
	waitsAfterFailure := strings.HasPrefix(properties["SubState"], "auto-restart") && properties["Result"] != "success"
	if u.Name == operator.BootstrapUnit { // It ends when it succeeds.
		u.Restarting = waitsAfterFailure || restarts > 0
		u.Stalled = !u.Restarting && age > stallTime
		return u
	}
	isUnstable := restarts >= manyRestarts && (age < stableTime || u.State == "activating")
	u.Restarting = waitsAfterFailure || isUnstable
	return u
}

func uptime() time.Duration {
	var now unix.Timespec
	_ = unix.ClockGettime(unix.CLOCK_MONOTONIC, &now) // It fails only for an unknown clock.
	return time.Duration(now.Nano())
}
