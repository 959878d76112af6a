package imagelab

import (
	"cmp"
	"context"
	"fmt"
	"io"
	"log/slog"
	"os"
	"time"

	"github.com/strongroom/strongroom/internal/base/atomicfile"
	"github.com/strongroom/strongroom/internal/catalogue/check"
	"github.com/strongroom/strongroom/internal/catalogue/report"
	"github.com/strongroom/strongroom/internal/platform/lab/qemu"
)

// Options of [Prove].
type Options struct {
	Disk         string        // the image: raw, qcow2, vmdk or vhd
	Services     Services      // the ports of the image
	Architecture string        // of the image; default amd64
	Report       string        // file for the node's report; empty: not saved
	ConsoleLog   string        // file for the serial console; empty: not saved
	MemoryMiB    int           // default 2048
	CPUs         int           // default 2; an emulated machine may get fewer: see vm.Config.Processors
	Timeout      time.Duration // of the boot; default 10 minutes
	Log          *slog.Logger  // for progress
}

// Proof is the result of a boot.
type Proof struct {
	Report  *report.Document
	Metrics []byte // the agent's page for Prometheus
	Steps   []Step
}

// Step is one part of the proof, and its duration.
type Step struct {
	Name     string
	Duration time.Duration
}

// VerdictError means that the node is up and its verdict is not pass.
type VerdictError struct{ Report *report.Document }

func (e *VerdictError) Error() string {
	return fmt.Sprintf("the node's verdict at stage %s is %s: %s", e.Report.Stage, e.Report.Verdict, e.Report.Blocking())
}

// PowerOffTimeout is twice systemd's default timeout for stopping a service.
const PowerOffTimeout = 3 * time.Minute

// Prove boots an image on a temporary disk, waits for the node's verdict, and presses the power button. It fails unless the verdict is pass and
// the guest shuts down. With an error it returns the proof as far as it got.
func Prove(ctx context.Context, o Options) (*Proof, error) {
	proof := &Proof{}
	dir, err := os.MkdirTemp("", "strongroom-proof-")
	if err != nil {
		return proof, fmt.Errorf("create a directory for the disk: %w", err)
	}
	defer os.RemoveAll(dir)
	disk, err := qemu.NewDisk(ctx, dir, o.Disk)
	if err != nil {
		return proof, err
	}
	authority, err := NewAuthority()
	if err != nil {
		return proof, err
	}
	started := time.Now()
	step := func(name string) {
		now := time.Now()
		proof.Steps = append(proof.Steps, Step{name, now.Sub(started)})
		o.Log.InfoContext(ctx, name, "seconds", fmt.Sprintf("%.1f", now.Sub(started).Seconds()))
		started = now
	}
	node, err := StartNode(ctx, authority, NodeConfig{Services: o.Services, Config: qemu.Config{
		Architecture: o.Architecture, Disk: disk, UUID: qemu.NewUUID(), MemoryMiB: o.MemoryMiB, CPUs: o.CPUs, Alone: true, ConsoleLog: o.ConsoleLog, Log: o.Log,
	}})
	if err != nil {
		return proof, err
	}
	defer node.Close()
	expected := "seconds"
	if qemu.Emulated(node.Config().Architecture) {
		expected = "minutes: QEMU emulates the processor"
	}
	o.Log.InfoContext(ctx, "booting the image in QEMU", "processors", node.Config().Processors(), "takes", expected)
	stop := node.LogProgress(o.Log, "waiting for the node")
	defer stop()

	bootCtx, cancel := context.WithTimeout(ctx, cmp.Or(o.Timeout, 10*time.Minute))
	defer cancel()
	bootCtx, cancel = node.unlessServerFails(bootCtx)
	defer cancel()
	document, body, err := node.AwaitVerdict(bootCtx)
	if err != nil {
		return proof, node.explainServer(ctx, dir, err)
	}
	proof.Report = document
	step("boot to verdict")
	if err := saveReport(o.Report, body); err != nil {
		return proof, err
	}
	if proof.Metrics, err = node.Metrics(bootCtx); err != nil {
		return proof, fmt.Errorf("read the node's metrics: %w", err)
	}
	if document.Verdict != check.Pass {
		return proof, &VerdictError{document}
	}
	stopCtx, cancel := context.WithTimeout(ctx, PowerOffTimeout)
	defer cancel()
	if _, err := node.PowerOff(stopCtx); err != nil {
		return proof, err
	}
	step("power off")
	return proof, nil
}

// saveReport does nothing without a path.
func saveReport(path string, content []byte) error {
	if path == "" {
		return nil
	}
	write := func(w io.Writer) error { _, err := w.Write(content); return err }
	if err := atomicfile.Write(path, 0o644, write); err != nil {
		return fmt.Errorf("save the report: %w", err)
	}
	return nil
}
