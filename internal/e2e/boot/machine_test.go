//go:build boot

package boot

import (
	"context"
	"log/slog"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/strongroom/strongroom/internal/platform/lab/imagelab"
	"github.com/strongroom/strongroom/internal/platform/lab/qemu"
	"github.com/strongroom/strongroom/internal/testkit/must"
	"github.com/strongroom/strongroom/internal/testkit/vmlimit"
)

const (
	bootTimeout = 15 * time.Minute // emulated, a boot takes two minutes on fast cores, and over five on slow ones
	// answerTimeout limits the wait for something that a running node does.
	answerTimeout = 5 * time.Minute
	// Each request costs an emulated node time, so these tests ask less often than others.
	pollInterval = time.Second
)

func testLog() *slog.Logger {
	level := slog.LevelInfo
	if os.Getenv("STRONGROOM_DEBUG") != "" {
		level = slog.LevelDebug
	}
	return slog.New(slog.NewTextHandler(os.Stderr, &slog.HandlerOptions{Level: level}))
}

func newAuthority(t testing.TB) *imagelab.Authority {
	t.Helper()
	authority, err := imagelab.NewAuthority()
	if err != nil {
		t.Fatal(err)
	}
	return authority
}

// slot waits until n more machines may run. The test's end releases them, if the caller has not done so before.
func slot(t testing.TB, n int) (release func()) {
	t.Helper()
	release, err := vmlimit.Acquire(t.Context(), n)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(release)
	return release
}

// start boots a node that ends with the test.
func start(t testing.TB, config qemu.Config) *imagelab.Node {
	t.Helper()
	return startConfigured(t, imagelab.NodeConfig{Config: config})
}

func startConfigured(t testing.TB, config imagelab.NodeConfig) *imagelab.Node {
	t.Helper()
	return supervised(t, config, func(config imagelab.NodeConfig) (*imagelab.Node, error) {
		return imagelab.StartNode(t.Context(), newAuthority(t), config)
	})
}

// startAs boots a node with the credentials of the configuration only.
func startAs(t testing.TB, authority *imagelab.Authority, config qemu.Config) *imagelab.Node {
	t.Helper()
	return supervised(t, imagelab.NodeConfig{Config: config}, func(config imagelab.NodeConfig) (*imagelab.Node, error) {
		return imagelab.StartMachine(t.Context(), authority, config)
	})
}

// supervised boots a node when a machine may run, logs its progress, shows the console if the test fails, and ends the node with the test.
func supervised(t testing.TB, config imagelab.NodeConfig, start func(imagelab.NodeConfig) (*imagelab.Node, error)) *imagelab.Node {
	t.Helper()
	release := slot(t, 1)
	config.Log = testLog()
	config.ConsoleLog = filepath.Join(t.TempDir(), "console.log")
	node, err := start(config)
	if err != nil {
		release()
		t.Fatal(err)
	}
	go func() {
		<-node.Done()
		release()
	}()
	stop := node.LogProgress(config.Log, t.Name())
	t.Cleanup(func() {
		stop()
		if t.Failed() {
			text, _ := os.ReadFile(node.ConsoleLog())
			t.Logf("console:\n%s", text)
		}
		if err := node.Close(); err != nil {
			t.Error(err)
		}
	})
	return node
}

// await repeats try until it succeeds, for as long as the machine runs.
func await(t testing.TB, node *imagelab.Node, what string, limit time.Duration, try func(context.Context) error) {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), limit)
	defer cancel()
	if err := node.Poll(ctx, pollInterval, try); err != nil {
		t.Fatalf("wait for %s: %v", what, err)
	}
}

// turnOff presses the power button, and waits until the guest has shut down.
func turnOff(t *testing.T, node *imagelab.Node) {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), imagelab.PowerOffTimeout)
	defer cancel()
	_, err := node.PowerOff(ctx)
	must.NoError(t, err)
	must.NoError(t, node.Close())
}

// powerOff shuts down a node whose server runs. The shutdown must be orderly, and no sandbox may have refused anything
// since the boot.
func powerOff(t *testing.T, node *imagelab.Node) {
	t.Helper()
	turnOff(t, node)
	forbidConsole(t, node, "timed out. Killing", "Sending SIGKILL to PID", "Failed unmounting", "Failed to unmount")
	// hostcheck-leave.service ran while the server still did. One that is sealed or alone has no leadership to give up.
	console := consoleOf(t, node)
	if !strings.Contains(console, "no step-down needed: ") && !strings.Contains(console, "cannot step down: ") {
		t.Error("the console does not show that hostcheck leave queried the server")
	}
	forbidConsole(t, node, "no step-down needed: the local server does not respond")
	requireUndisturbed(t, node)
}

// requireReset waits until a machine has rebooted by itself, which ends QEMU. Its console must show the texts.
func requireReset(t *testing.T, node *imagelab.Node, texts ...string) {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), 2*bootTimeout)
	defer cancel()
	if how, err := node.Wait(ctx); err != nil || how.Reason != "guest-reset" {
		t.Fatalf("the machine has not rebooted: %+v, %v", how, err)
	}
	t.Logf("rebooted after %.0f s", node.Uptime().Seconds())
	requireConsole(t, node, texts...)
	must.NoError(t, node.Close())
}
