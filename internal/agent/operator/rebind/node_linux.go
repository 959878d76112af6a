package rebind

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"time"

	"golang.org/x/sys/unix"

	"github.com/strongroom/strongroom/internal/base/atomicfile"
	"github.com/strongroom/strongroom/internal/base/filelock"
	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/base/wait"
	"github.com/strongroom/strongroom/internal/catalogue/server"
	"github.com/strongroom/strongroom/internal/node/binding"
	"github.com/strongroom/strongroom/internal/node/slot"
)

const lockPath = "/run/hostcheck/binding.lock"

// Node is a node with encrypted partitions.
type Node struct {
	Root   string // "/" on a node
	Server server.Product
	// Enroll runs systemd-cryptenroll.
	Enroll func(ctx context.Context, stdin string, arguments ...string) error
	// IsMounted reports whether a directory is on a device.
	IsMounted func(directory, device string) bool
	// RebindShares seals the remembered shares to each of the lists of PCRs.
	RebindShares func(ctx context.Context, first string, more ...string) error
	// DropInterimShares leaves only the copy that is sealed to the usual PCRs.
	DropInterimShares func() error
	Now               func() time.Time
	Say               func(format string, args ...any)
}

// IsMounted implements that field of [Node].
func IsMounted(directory, device string) bool {
	var files, node unix.Stat_t
	return unix.Stat(directory, &files) == nil && unix.Stat(device, &node) == nil && files.Dev == node.Rdev
}

type partition struct {
	label, device, directory string

	locked, mounted bool // Neither is set before the first boot has created it.
	hasShares       bool
}

func (n Node) partitions() []partition {
	data := n.partition(n.Server.Account, n.Server.Data)
	data.hasShares = true
	return []partition{data, n.partition("audit", n.Server.Audit)}
}

func (n Node) partition(name, directory string) partition {
	label := "strongroom-" + name
	opened := n.path("/dev/mapper/" + label)
	p := partition{label: label, device: n.path("/dev/disk/by-partlabel/" + label), directory: n.path(directory)}
	p.locked = exists(p.device) && !exists(opened)
	p.mounted = n.IsMounted(p.directory, opened)
	return p
}

// each goes on after a failure, because the partitions do not depend on each other.
func (n Node) each(do func(partition) error) error {
	var errs []error
	for _, p := range n.partitions() {
		if err := do(p); err != nil {
			errs = append(errs, fmt.Errorf("%s: %w", p.label, err))
		}
	}
	return errors.Join(errs...)
}

func (n Node) path(name string) string { return filepath.Join(n.Root, name) }

func exists(path string) bool {
	_, err := os.Stat(path)
	return err == nil
}

// mayFallBack reports whether an upgrade is under way, whose previous image needs the old key slot.
func (n Node) mayFallBack() bool {
	state, err := slot.Node{Root: n.Root}.State()
	return err == nil && state.Trial != nil
}

// lock waits for its turn, which lasts until the file is closed.
func (n Node) lock(ctx context.Context) (*os.File, error) {
	lock, err := os.OpenFile(n.path(lockPath), os.O_CREATE|os.O_RDWR, 0o600)
	if err != nil {
		return nil, err
	}
	err = wait.Until(ctx, 100*time.Millisecond, func(context.Context) error { return filelock.Try(lock) })
	if err != nil {
		lock.Close()
		return nil, fmt.Errorf("another change of the key slots has not ended: %w", err)
	}
	return lock, nil
}

// publish writes the status. problem may be nil.
func (n Node) publish(problem error) error {
	var s binding.Status
	if problem != nil {
		s.Problem = hints.Render(problem)
	}
	now, err := n.readBoot()
	if err != nil {
		s.Obstacle = hints.Render(err)
	}
	for _, p := range n.partitions() {
		s.Locked = s.Locked || p.locked
		if r := p.readRecord(); r != nil && !r.Until.IsZero() {
			s.Announced = &r.Announcement
			s.Outdated = !r.AnyCode && now.Keys == r.Before.Keys && now != r.Before
		}
	}
	content, err := json.Marshal(s)
	if err != nil {
		return err
	}
	return atomicfile.WriteFile(n.path(binding.StatusPath), content, 0o644)
}
