package watch

import (
	"context"
	"log/slog"
	"time"

	"github.com/strongroom/strongroom/internal/base/wait"
	"github.com/strongroom/strongroom/internal/catalogue/host"
)

// Source is a source of change notifications.
type Source string

// The sources.
const (
	Mounts   Source = "mounts"   // the mount table of PID 1's namespace
	Swaps    Source = "swaps"    // /proc/swaps
	Nftables Source = "nftables" // nftables, by netlink
	Routes   Source = "routes"   // links, addresses and routes, by netlink
	Systemd  Source = "systemd"  // units, over systemd's private socket
	Files    Source = "files"    // sysctls, and files on writable file systems, by inotify
	Memory   Source = "memory"   // memory limits and OOM kills of cgroups, by inotify
)

// Sources lists all sources.
var Sources = []Source{Mounts, Swaps, Nftables, Routes, Systemd, Files, Memory}

// retryInterval is how long to wait before a failed source is opened again.
const retryInterval = 30 * time.Second

// Listener has the callbacks. They are called from several goroutines and must not block.
type Listener struct {
	// Changed is called after a change.
	Changed func(Source)
	// Listening is called when a source has been opened or has failed.
	Listening func(Source, bool)
}

// source receives notifications until the context ends or it fails. It calls ready when it is set up.
type source func(ctx context.Context, ready, changed func()) error

// Run receives notifications until the context ends. It opens the sources concurrently. files may be empty at first.
func Run(ctx context.Context, ignored Ignored, files *Paths, l Listener, log *slog.Logger) {
	sources := map[Source]source{
		Mounts:   table("/proc/1/mountinfo"),
		Swaps:    table("/proc/swaps"),
		Nftables: nftables,
		Routes:   routes,
		Systemd:  units(host.SystemdSocket, ignored),
		Files: func(ctx context.Context, ready, _ func()) error {
			return files.listen(ctx, ready, l.Changed)
		},
	}
	done := make(chan struct{})
	for name, listen := range sources {
		go func() {
			defer func() { done <- struct{}{} }()
			keepListening(ctx, name, listen, l, log)
		}()
	}
	for range sources {
		<-done
	}
}

func keepListening(ctx context.Context, name Source, listen source, l Listener, log *slog.Logger) {
	var lastError string
	for range wait.Every(retryInterval).Attempts(ctx) {
		err := listen(ctx, func() {
			lastError = ""
			l.Listening(name, true)
			l.Changed(name) // there may have been changes before
		}, func() { l.Changed(name) })
		l.Listening(name, false)
		if ctx.Err() != nil {
			return
		}
		if text := err.Error(); text != lastError {
			lastError = text
			log.WarnContext(ctx, "cannot receive change notifications: changes are found by the periodic verification only", "source", string(name), "error", err)
		}
	}
}
