package imagelab

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"

	"github.com/strongroom/strongroom/internal/base/disk/gpt"
	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/base/text"
	"github.com/strongroom/strongroom/internal/base/wait"
	"github.com/strongroom/strongroom/internal/catalogue/server"
	"github.com/strongroom/strongroom/internal/platform/lab/qemu"
)

// ErrServerFails means that the gate is open, and the server fails every time that systemd starts it.
var ErrServerFails = errors.New("the server does not start")

const (
	// gatePassed is what the gate writes to the console before each start of the server.
	gatePassed = "verdict PASS at stage boot"
	// attemptsOfALoop have begun when the server has failed twice. A single failure can be a timeout on a busy host.
	attemptsOfALoop = 3

	journalPartition = "strongroom-var"
	serverLogLines   = 12
)

// failedServer returns the server's unit if the console shows that it has failed to start, and that at least so many attempts have begun.
// systemd reports only the first failure there, but the gate runs again before every attempt.
func (n *Node) failedServer(attempts int) (unit string) {
	console, err := text.ReadFile(n.ConsoleLog())
	if err != nil || bytes.Count(console, []byte(gatePassed)) < attempts {
		return ""
	}
	plain := qemu.PlainText(console)
	for _, p := range server.Products {
		if strings.Contains(plain, "Failed to start "+p.Unit) {
			return p.Unit
		}
	}
	return ""
}

// unlessServerFails returns a context that ends with [ErrServerFails] when the server restarts in a loop. That is final only for a node
// whose server waits for no other machine, such as that of its seal.
func (n *Node) unlessServerFails(ctx context.Context) (context.Context, context.CancelFunc) {
	ctx, cancel := context.WithCancelCause(ctx)
	go func() {
		for range wait.Every(pollInterval).Attempts(ctx) {
			if n.failedServer(attemptsOfALoop) != "" {
				cancel(ErrServerFails)
				return
			}
		}
	}()
	return ctx, func() { cancel(nil) }
}

// explainServer adds the server's log to the error of a wait for the verdict, if the server has failed. A server that hangs may fail only
// once before the time is up.
func (n *Node) explainServer(ctx context.Context, dir string, err error) error {
	unit := n.failedServer(1)
	switch {
	case errors.Is(err, ErrServerFails):
		return n.withServerLog(ctx, dir, unit, fmt.Errorf("%w: %s restarts in a loop", ErrServerFails, unit))
	case errors.Is(err, context.DeadlineExceeded) && unit != "":
		return n.withServerLog(ctx, dir, unit, fmt.Errorf("%w\n%s has failed to start", err, unit))
	}
	return err
}

// withServerLog shuts the node down, and adds the end of the server's log to an error: a node has no shell, and keeps that log off its console.
// It puts its files in dir.
func (n *Node) withServerLog(ctx context.Context, dir, unit string, failure error) error {
	stopCtx, cancel := context.WithTimeout(ctx, PowerOffTimeout)
	defer cancel()
	var log string
	_, err := n.PowerOff(stopCtx)
	if err == nil {
		log, err = unitLog(ctx, n.Config().Disk, unit, dir)
	}
	if err != nil {
		return fmt.Errorf("%w, and its log cannot be read: %w", failure, err)
	}
	return fmt.Errorf("%w\nlast lines of its log:\n  %s", failure, strings.ReplaceAll(log, "\n", "\n  "))
}

// unitLog reads the last lines of a unit from the journal on the disk of a stopped node. Nothing is mounted, so it needs no root.
func unitLog(ctx context.Context, disk *qemu.Disk, unit, dir string) (string, error) {
	// debugfs splits its request at spaces and a file's name at a question mark: the tools get relative names.
	tool := func(pkg, name string, arguments ...string) (string, error) {
		path, err := exec.LookPath(name)
		if err != nil {
			if path, err = exec.LookPath("/sbin/" + name); err != nil {
				return "", hints.With(fmt.Errorf("%s is not installed", name), hints.Install(name, pkg))
			}
		}
		var stderr bytes.Buffer
		cmd := exec.CommandContext(ctx, path, arguments...)
		cmd.Dir, cmd.Stderr = dir, &stderr
		out, err := cmd.Output()
		if err != nil {
			return "", fmt.Errorf("%s: %w: %s", name, err, bytes.TrimSpace(stderr.Bytes()))
		}
		return strings.TrimSpace(string(out)), nil
	}
	const raw = "stopped.raw"
	overlay, err := filepath.Abs(disk.Path)
	if err != nil {
		return "", err
	}
	if _, err := tool("qemu-utils", "qemu-img", "convert", "-f", "qcow2", "-O", "raw", overlay, raw); err != nil {
		return "", err
	}
	start, err := PartitionStart(filepath.Join(dir, raw), journalPartition)
	if err != nil {
		return "", err
	}
	if _, err := tool("e2fsprogs", "debugfs", "-R", "rdump /log/journal .", fmt.Sprintf("%s?offset=%d", raw, start)); err != nil {
		return "", err
	}
	return tool("systemd", "journalctl", "--directory=journal", "--unit="+unit, "--output=cat", "--no-pager", fmt.Sprint("--lines=", serverLogLines))
}

// PartitionStart is where a partition of a raw disk begins, in bytes.
func PartitionStart(raw, label string) (int64, error) {
	f, err := os.Open(raw)
	if err != nil {
		return 0, err
	}
	defer f.Close()
	info, err := f.Stat()
	if err != nil {
		return 0, err
	}
	table, err := gpt.Read(f, info.Size())
	if err != nil {
		return 0, err
	}
	if best := table.Best(); best != nil {
		for _, p := range best.Partitions {
			if p.Label == label {
				return p.Start, nil
			}
		}
	}
	return 0, fmt.Errorf("the disk has no partition %s", label)
}
