package main

import (
	"context"
	"fmt"
	"log/slog"
	"os"
	"time"

	"github.com/spf13/cobra"
	"golang.org/x/sys/unix"

	"github.com/strongroom/strongroom/internal/agent/operator"
	"github.com/strongroom/strongroom/internal/agent/operator/nodestatus"
	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/catalogue/host"
	"github.com/strongroom/strongroom/internal/node/timekeeper"
)

func setTimeCommand() *cobra.Command {
	return &cobra.Command{
		Use:    "set-time",
		Short:  "Correct the clock while no time server answers (" + timekeeper.Unit + ")",
		Args:   cobra.NoArgs,
		Hidden: true,
		RunE: func(cmd *cobra.Command, _ []string) error {
			if !isService() {
				return &exit{exitUsage, fmt.Errorf("this command is for systemd: start %s instead", timekeeper.Unit)}
			}
			log := slog.New(hints.NewTextHandler(cmd.ErrOrStderr(), nil))
			setter := timekeeper.Setter{Clock: systemClock(), Set: setSystemClock, Log: log}
			if err := setter.Run(); err != nil {
				return &exit{exitFail, err}
			}
			return nil
		},
	}
}

func setSystemClock(to time.Time) error {
	value := unix.NsecToTimespec(to.UnixNano())
	return os.NewSyscallError("clock_settime", unix.ClockSettime(unix.CLOCK_REALTIME, &value))
}

func systemClock() timekeeper.Clock {
	return timekeeper.Clock{Root: "/", Now: time.Now, IsSynchronised: func() (bool, error) {
		state, err := host.ClockOf("/")
		return state.Synchronised, err
	}}
}

func keepTime(ctx context.Context, log *slog.Logger) {
	n := nodeToChange(log)
	members := func(ctx context.Context) ([]timekeeper.Sample, int) {
		joiner, unconfigured := n.Joiner()
		if unconfigured != nil {
			return nil, 1
		}
		return joiner.Agents(ctx, n.AgentPort, n.Firewall.IsPeer).Clocks(ctx, nodestatus.MemberHosts("/"))
	}
	timekeeper.Keeper{Clock: systemClock(), Members: members, Client: clientClock, RunUnit: n.Units.Run, Log: log}.Run(ctx)
}

func clientClock() timekeeper.Sample {
	counters, err := operator.ReadCounters(operator.CountersPath)
	if err != nil || counters == nil {
		return timekeeper.Sample{}
	}
	return counters.ClientClock
}
