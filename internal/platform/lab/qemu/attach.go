package qemu

import (
	"context"
	"io"
	"net"
	"time"
)

// Attach returns the machine behind a QMP connection, for a caller that runs the emulator itself. The caller has
// forwarded the guest's ports to these addresses of the host, and writes the guest's serial console to the returned
// writer. The machine counts as stopped when the connection ends. Config.ConsoleLog and Config.Log are required.
func Attach(ctx context.Context, config Config, qmp net.Conn, forwards map[int]string) (_ *Machine, console io.Writer, err error) {
	m := &Machine{config: config.withDefaults(), forwards: forwards, started: time.Now(), done: make(chan struct{})}
	if m.console, err = newConsole(config.ConsoleLog, config.Live); err != nil {
		return nil, nil, err
	}
	if m.monitor, err = newMonitor(ctx, qmp, m.event); err != nil {
		m.console.Close()
		return nil, nil, err
	}
	m.cancel = func() { qmp.Close() }
	go func() {
		<-m.monitor.closed
		close(m.done)
	}()
	return m, m.console, nil
}
