package host_test

import (
	"fmt"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"testing"

	"github.com/godbus/dbus/v5"

	"github.com/strongroom/strongroom/internal/catalogue/host"
	"github.com/strongroom/strongroom/internal/catalogue/host/hosttest"
	"github.com/strongroom/strongroom/internal/testkit/benchtest"
)

// reading returns an operation that reads a list of at least a size from a new host, which has cached nothing.
func reading[T any](b *testing.B, root string, size int, read func(*host.LiveHost) ([]T, error)) func() {
	return func() {
		live, err := host.Live(host.LiveOptions{Root: root})
		if err != nil {
			b.Fatal(err)
		}
		defer live.Close()
		if list, err := read(live); err != nil || len(list) < size {
			b.Fatalf("%d of %d: %v", len(list), size, err)
		}
	}
}

func BenchmarkGrowthOfProcesses(b *testing.B) {
	benchtest.Growth(b, "read %d processes", 100, func(b *testing.B, size int) func() {
		for range size {
			cmd := exec.Command("/bin/sleep", "300")
			if err := cmd.Start(); err != nil {
				b.Fatal(err)
			}
			b.Cleanup(func() { _ = cmd.Process.Kill(); _ = cmd.Wait() })
		}
		return reading(b, "/", size, (*host.LiveHost).Processes)
	})
}

// The kernel has listeners and the connections of Vault's clients in one table.
func BenchmarkGrowthOfSockets(b *testing.B) {
	benchtest.Growth(b, "read %d sockets", 300, func(b *testing.B, size int) func() {
		for range size {
			listener, err := net.Listen("tcp", "127.0.0.1:0")
			if err != nil {
				b.Fatal(err)
			}
			b.Cleanup(func() { listener.Close() })
		}
		return reading(b, "/", size, (*host.LiveHost).Listeners)
	})
}

func BenchmarkGrowthOfUnits(b *testing.B) {
	benchtest.Growth(b, "list %d units, with a mock of systemd", 300, func(b *testing.B, size int) func() {
		var rows []listed
		for i := range size {
			rows = append(rows, listed{fmt.Sprintf("unit%d.service", i), "", "loaded", "active", "running", "", "/unit", 0, "", "/"})
		}
		root := b.TempDir()
		socket := filepath.Join(root, host.SystemdSocket)
		if err := os.MkdirAll(filepath.Dir(socket), 0o755); err != nil {
			b.Fatal(err)
		}
		hosttest.ServeSystemd(b, socket, func(string, dbus.ObjectPath) (string, []any, string) { return "a(ssssssouso)", []any{rows}, "" })
		return reading(b, root, size, func(l *host.LiveHost) ([]host.UnitStatus, error) { return l.Units(b.Context()) })
	})
}
