// Package qemutest provides a machine without QEMU, for the tests of code that waits for a machine.
package qemutest

import (
	"encoding/json"
	"io"
	"log/slog"
	"net"
	"path/filepath"
	"testing"

	"github.com/strongroom/strongroom/internal/platform/lab/qemu"
)

// Machine is a machine whose guest is played by the test.
type Machine struct {
	*qemu.Machine
	Console  io.Writer // the guest's serial console
	emulator net.Conn  // QEMU's end of the monitor
}

// New returns a running machine that ends with the test. Forwards maps its ports to addresses of the host.
func New(t testing.TB, forwards map[int]string) *Machine {
	t.Helper()
	monitor, emulator := net.Pipe()
	go acknowledge(emulator)
	config := qemu.Config{ConsoleLog: filepath.Join(t.TempDir(), "console.log"), Log: slog.New(slog.DiscardHandler)}
	machine, console, err := qemu.Attach(t.Context(), config, monitor, forwards)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { machine.Close() })
	return &Machine{machine, console, emulator}
}

// acknowledge replies to every command of the monitor, and ends the connection after "quit".
func acknowledge(emulator net.Conn) {
	defer emulator.Close()
	var command struct {
		Execute string
		ID      int
	}
	for commands := json.NewDecoder(emulator); command.Execute != "quit" && commands.Decode(&command) == nil; {
		_ = json.NewEncoder(emulator).Encode(map[string]any{"id": command.ID, "return": struct{}{}})
	}
}

// Stop ends the machine in the given way, and returns when it has stopped.
func (m *Machine) Stop(how qemu.Shutdown) {
	_ = json.NewEncoder(m.emulator).Encode(map[string]any{"event": "SHUTDOWN", "data": how})
	m.emulator.Close()
	<-m.Done()
}
