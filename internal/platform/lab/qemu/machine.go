package qemu

import (
	"bytes"
	"cmp"
	"context"
	"crypto/rand"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"net"
	"net/netip"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"time"

	"golang.org/x/sys/unix"

	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/base/wait"
	"github.com/strongroom/strongroom/internal/platform/lab/network"
)

// PortSSH is reached from the host unless the config forwards other ports.
const PortSSH = 22

// DefaultName is the name of a machine that was given none.
const DefaultName = "node-1"

// Config says what machine to start.
type Config struct {
	Name         string // on the network; default DefaultName
	Architecture string // of the processor; default AMD64
	Network      *network.Network
	Disk         *Disk        // boot disk; nil: boot over the network, as set with network.SetBoot
	Watchdog     bool         // a hardware watchdog
	SecondPort   bool         // a second network card on the same cable, for a bond
	BIOS         bool         // SeaBIOS instead of UEFI; the network card has an iPXE ROM
	HTTPBoot     bool         // UEFI HTTP boot only, no PXE
	Extra        []*Disk      // further disks
	CD           string       // an ISO in a USB drive, as a BMC attaches it; it boots instead of Disk
	SeedCD       string       // an ISO in a drive on virtio-scsi, as Proxmox and OpenStack attach a seed
	TPM          *TPM         // nil: the machine has none
	SecureBoot   *SecureBoot  // nil: the firmware does not enforce it
	Kernel       *Kernel      // direct boot (QEMU's -kernel); nil: the firmware boots from Disk or the network
	OEMStrings   []string     // SMBIOS type 11, beside the credentials
	UUID         string       // firmware UUID, from which the guest derives its machine id
	Credentials  []Credential // systemd credentials, passed by SMBIOS
	MemoryMiB    int          // default 2048
	CPUs         int          // default 2; an emulated machine may get fewer: see Processors
	Alone        bool         // no other machine competes for the host's processors
	Forwards     []int        // guest TCP ports forwarded from the host's loopback; default SSH
	Dir          string       // working directory, created and removed with the machine; default a temporary one
	ConsoleLog   string       // file for the serial console; default inside Dir
	Live         io.Writer    // gets the serial console as it is written; may be nil
	Log          *slog.Logger

	// Variables is the file for the firmware's variables, if they are to outlast the machine. The boot order in it has
	// the network before the Extra disks.
	Variables string
	// Reboot uses Variables as an earlier machine has left it, so the firmware's own order decides what boots.
	Reboot bool
	// SecondSerial is a file that gets the output of a second serial port, on amd64.
	SecondSerial string
	// Tap is an open TAP device, to which the network card leads instead of Network. Nothing is forwarded, dialled or cut then.
	Tap *os.File
	// Arguments are added to QEMU's command line.
	Arguments []string
}

// Kernel is a kernel for direct boot.
type Kernel struct{ Image, Initrd, Arguments string }

func (c Config) withDefaults() Config {
	c.Name = cmp.Or(c.Name, DefaultName)
	c.Architecture = cmp.Or(c.Architecture, AMD64)
	c.MemoryMiB = cmp.Or(c.MemoryMiB, 2048)
	c.CPUs = cmp.Or(c.CPUs, 2)
	if c.Forwards == nil {
		c.Forwards = []int{PortSSH}
	}
	return c
}

// Machine is a running virtual machine.
type Machine struct {
	config   Config
	dir      string // firmware variables, credentials
	console  *console
	stderr   bytes.Buffer
	monitor  *monitor
	lease    *network.Lease
	cable    *network.Cable
	started  time.Time
	forwards map[int]string // guest port → address on the host's loopback
	release  []func()       // called by Close, last first

	cancel  context.CancelFunc // kills QEMU; nil before it was started
	done    chan struct{}      // QEMU has ended
	exitErr error              // valid after done

	mu       sync.Mutex
	shutdown *Shutdown
	closing  sync.Once
}

// Shutdown is how a machine ended, as QEMU's SHUTDOWN event reports it.
type Shutdown struct {
	Guest  bool   `json:"guest"`  // initiated by the guest
	Reason string `json:"reason"` // "guest-shutdown", "guest-reset", "guest-panic", "host-qmp-quit", …
}

var (
	// ErrStopped means that the machine is no longer running.
	ErrStopped = errors.New("the machine has stopped")
	// ErrBootFailed means that the machine runs, and its boot cannot complete.
	ErrBootFailed = errors.New("the boot has failed")
)

// Start boots a machine and returns as soon as its processors run. When ctx ends, so does the
// machine. The caller closes it.
func Start(ctx context.Context, config Config) (_ *Machine, err error) {
	m := &Machine{config: config.withDefaults(), forwards: map[int]string{}, done: make(chan struct{})}
	defer func() {
		if err != nil {
			m.Close()
		}
	}()
	p, err := m.config.platform()
	if err != nil {
		return nil, err
	}
	if err := m.makeDir(); err != nil {
		return nil, err
	}
	if m.console, err = newConsole(cmp.Or(config.ConsoleLog, filepath.Join(m.dir, "console.log")), config.Live); err != nil {
		return nil, err
	}
	if err := m.connect(); err != nil {
		return nil, err
	}
	arguments, err := m.arguments(p)
	if err != nil {
		return nil, err
	}
	control, err := m.spawn(ctx, p, arguments)
	if err != nil {
		return nil, err
	}
	// The monitor responds within milliseconds, or QEMU has rejected its arguments.
	starting, cancel := context.WithTimeout(ctx, 20*time.Second)
	defer cancel()
	if m.monitor, err = newMonitor(starting, control, m.event); err != nil {
		return nil, m.explainStart(starting, err)
	}
	// The processors start only now, so that no event of the boot is missed.
	if err := m.monitor.execute(starting, "cont", nil, nil); err != nil {
		return nil, m.explainStart(starting, err)
	}
	m.started = time.Now()
	config.Log.DebugContext(ctx, "machine started", "name", m.config.Name, "uuid", config.UUID, "console", m.console.log.Name(), "forwards", fmt.Sprint(m.forwards))
	return m, nil
}

func (m *Machine) makeDir() (err error) {
	if m.dir = m.config.Dir; m.dir == "" {
		m.dir, err = os.MkdirTemp("", "strongroom-vm-")
	} else {
		err = os.MkdirAll(m.dir, 0o700)
	}
	if err != nil {
		return fmt.Errorf("create the machine's directory: %w", err)
	}
	return nil
}

// tapMAC is the address of every machine on a TAP device, where it is alone.
var tapMAC = network.MAC{0x02, 0, 0, 0, 0, 1}

// connect leases an address for the machine and forwards its ports.
func (m *Machine) connect() (err error) {
	if m.config.Tap != nil {
		m.lease = &network.Lease{MAC: tapMAC}
		return nil
	}
	if m.lease, err = m.config.Network.Lease(m.config.Name, 0); err != nil {
		return err
	}
	for _, port := range m.config.Forwards {
		address, stop, err := m.config.Network.Forward(m.guest(port))
		if err != nil {
			return err
		}
		m.forwards[port] = address
		m.release = append(m.release, stop)
	}
	return nil
}

func (m *Machine) guest(port int) netip.AddrPort {
	return netip.AddrPortFrom(m.lease.Address, uint16(port))
}

// Dial connects to a TCP port of the guest.
func (m *Machine) Dial(ctx context.Context, port int) (net.Conn, error) {
	return m.config.Network.Dial(ctx, m.guest(port))
}

// Cut and Heal disconnect the machine from its network and reconnect it. The guest sees no link change.
func (m *Machine) Cut()  { m.cable.Cut() }
func (m *Machine) Heal() { m.cable.Heal() }

// IsCut reports whether the machine is disconnected from its network.
func (m *Machine) IsCut() bool { return m.cable.IsCut() }

// enlargeSendBuffer lets QEMU send some thousand frames before this process reads them. The kernel's default holds some hundred small ones,
// and QEMU was seen to send nothing more once that was full for a moment.
func enlargeSendBuffer(cable *os.File) error {
	const size = 4 << 20 // limited by net.core.wmem_max
	raw, err := cable.SyscallConn()
	if err != nil {
		return fmt.Errorf("set the send buffer of the network cable: %w", err)
	}
	var optionErr error
	err = raw.Control(func(fd uintptr) { optionErr = unix.SetsockoptInt(int(fd), unix.SOL_SOCKET, unix.SO_SNDBUF, size) })
	if err = errors.Join(err, optionErr); err != nil {
		return fmt.Errorf("set the send buffer of the network cable: %w", err)
	}
	return nil
}

// attachCable returns QEMU's end of a new cable to the network.
func (m *Machine) attachCable() (*os.File, error) {
	frames, framesEnd, err := socketPair()
	if err != nil {
		return nil, err
	}
	if err := enlargeSendBuffer(framesEnd); err != nil {
		frames.Close()
		framesEnd.Close()
		return nil, err
	}
	m.cable = m.config.Network.Attach(m.lease, frames)
	m.release = append(m.release, func() { m.cable.Close() })
	return framesEnd, nil
}

// spawn starts QEMU and a goroutine that waits for it. The monitor and the network cable are socket pairs that QEMU inherits, so nothing
// listens in the file system.
func (m *Machine) spawn(ctx context.Context, p platform, arguments []string) (control net.Conn, err error) {
	control, controlEnd, err := socketPair()
	if err != nil {
		return nil, err
	}
	defer controlEnd.Close()
	framesEnd := m.config.Tap
	if framesEnd == nil {
		framesEnd, err = m.attachCable()
		if err != nil {
			control.Close()
			return nil, err
		}
		defer framesEnd.Close()
	}
	inherited := []*os.File{controlEnd, framesEnd} // monitorDescriptor, networkDescriptor
	if m.config.TPM != nil {
		tpmEnd, stop, err := m.config.TPM.start(ctx)
		if err != nil {
			control.Close()
			return nil, err
		}
		defer tpmEnd.Close()
		m.release = append(m.release, stop)
		inherited = append(inherited, tpmEnd) // tpmDescriptor
	}
	ctx, m.cancel = context.WithCancel(ctx)
	cmd := exec.CommandContext(ctx, p.program, arguments...)
	cmd.Stdout = m.console
	cmd.Stderr = &m.stderr
	cmd.ExtraFiles = inherited
	cmd.WaitDelay = 5 * time.Second
	if err := StartChild(cmd, func(err error) {
		m.exitErr = err
		close(m.done)
	}); err != nil {
		close(m.done)
		control.Close()
		if errors.Is(err, exec.ErrNotFound) {
			return nil, hints.With(err, hints.Install("QEMU", p.pkg))
		}
		return nil, fmt.Errorf("start QEMU: %w", err)
	}
	return control, nil
}

// explainStart waits for QEMU's exit, because its monitor closes before all of its complaint has arrived.
func (m *Machine) explainStart(ctx context.Context, err error) error {
	select {
	case <-m.done:
	case <-ctx.Done():
	}
	return m.explain(err)
}

// explain adds what QEMU wrote to stderr, if it has exited.
func (m *Machine) explain(err error) error {
	select {
	case <-m.done:
		if text := bytes.TrimSpace(m.stderr.Bytes()); len(text) > 0 {
			return fmt.Errorf("QEMU exited: %s", text)
		}
		return fmt.Errorf("QEMU exited (%v): %w", m.exitErr, err)
	default:
		return err
	}
}

// event records how the machine ends.
func (m *Machine) event(name string, data json.RawMessage) {
	m.config.Log.Debug("machine event", "event", name, "data", string(data))
	if name != "SHUTDOWN" {
		return
	}
	var shutdown Shutdown
	if json.Unmarshal(data, &shutdown) == nil {
		m.mu.Lock()
		m.shutdown = &shutdown
		m.mu.Unlock()
	}
}

// Config is what the machine was started with, defaults included.
func (m *Machine) Config() Config { return m.config }

// Address is the address on the host's loopback that is forwarded to a guest port, one of Config.Forwards.
func (m *Machine) Address(guestPort int) string { return m.forwards[guestPort] }

// Poll is [wait.Until] for as long as the machine runs. Its error ends with the last lines of the console.
func (m *Machine) Poll(ctx context.Context, interval time.Duration, try func(context.Context) error) error {
	ctx, cancel := context.WithCancelCause(ctx)
	defer cancel(nil)
	go func() {
		shutdown, err := m.Wait(ctx)
		if err == nil {
			err = fmt.Errorf("%w: %s", ErrStopped, shutdown.Reason)
		}
		cancel(err)
	}()
	if err := wait.Until(ctx, interval, try); err != nil {
		return m.WithConsole(err)
	}
	return nil
}

// LastLine is the last line of the console, for progress messages.
func (m *Machine) LastLine() string {
	if tail := m.console.Tail(); len(tail) > 0 {
		return tail[len(tail)-1]
	}
	return ""
}

// ConsoleLog is the file with everything that the guest wrote to its serial console.
func (m *Machine) ConsoleLog() string { return m.console.log.Name() }

// Uptime is the time since the processors were started.
func (m *Machine) Uptime() time.Duration { return time.Since(m.started) }

// Done is closed when the machine has stopped.
func (m *Machine) Done() <-chan struct{} { return m.done }

// Status is the run state that QEMU reports: "running", "internal-error", ….
func (m *Machine) Status(ctx context.Context) (string, error) {
	var status struct {
		Status string `json:"status"`
	}
	err := m.monitor.execute(ctx, "query-status", nil, &status)
	return status.Status, err
}

// Wait waits until the machine has stopped, and returns how.
func (m *Machine) Wait(ctx context.Context) (Shutdown, error) {
	select {
	case <-ctx.Done():
		return Shutdown{}, fmt.Errorf("the machine is still running: %w", context.Cause(ctx))
	case <-m.done:
	}
	// The event was sent before QEMU ended, and is read up to the end of the connection.
	<-m.monitor.closed
	m.mu.Lock()
	defer m.mu.Unlock()
	if m.shutdown == nil {
		return Shutdown{}, m.explain(ErrStopped)
	}
	return *m.shutdown, nil
}

// PowerButton presses the ACPI power button and does not wait for the guest to react.
func (m *Machine) PowerButton(ctx context.Context) error {
	return m.monitor.execute(ctx, "system_powerdown", nil, nil)
}

// OnClose has Close call f after it has released everything else.
func (m *Machine) OnClose(f func()) { m.release = slices.Insert(m.release, 0, f) }

// Close terminates the machine if it is running, and removes everything but its disks and Config.ConsoleLog. It may be called twice.
func (m *Machine) Close() error {
	var err error
	m.closing.Do(func() {
		if m.monitor != nil {
			m.quit()
			defer m.monitor.Close()
		}
		if m.cancel != nil {
			m.cancel()
			<-m.done
		}
		for _, release := range slices.Backward(m.release) {
			release()
		}
		if m.console != nil {
			m.console.Close()
		}
		err = os.RemoveAll(m.dir)
	})
	return err
}

// Kill terminates the machine like a power cut: nothing is flushed. Its disk stays.
func (m *Machine) Kill() error {
	m.cancel()
	<-m.done
	return m.Close()
}

// quit has QEMU exit by itself: then it flushes the disks, which it does not when killed.
func (m *Machine) quit() {
	ctx, cancel := context.WithTimeout(context.Background(), 5*time.Second)
	defer cancel()
	if m.monitor.execute(ctx, "quit", nil, nil) != nil {
		return // QEMU has exited, or no longer responds
	}
	select {
	case <-m.done:
	case <-ctx.Done():
	}
}

// BootFailure is an error if the guest's boot cannot complete: a file system or another unit that the boot requires has failed.
func (m *Machine) BootFailure() error {
	if line := m.console.Lost(); line != "" {
		return fmt.Errorf("%w: %s", ErrBootFailed, line)
	}
	return nil
}

// WithConsole adds the first failures and the last lines of the console to an error: the reason is often there.
func (m *Machine) WithConsole(err error) error {
	if failures := m.console.Failures(); len(failures) > 0 {
		err = fmt.Errorf("%w\nfirst failures on the console:\n  %s", err, strings.Join(failures, "\n  "))
	}
	return fmt.Errorf("%w\nlast lines of the console:\n  %s", err, strings.Join(m.console.Tail(), "\n  "))
}

// LogProgress logs a line every few seconds until the machine has stopped or the returned function is called.
func (m *Machine) LogProgress(log *slog.Logger, message string) (stop func()) {
	ticker := time.NewTicker(progressInterval)
	stopped := make(chan struct{})
	go func() {
		for {
			select {
			case <-stopped:
				return
			case <-m.done:
				return
			case <-ticker.C:
				attributes := []any{"seconds", int(m.Uptime().Seconds())}
				if line := m.LastLine(); line != "" { // the firmware starts in silence
					attributes = append(attributes, "console", line)
				}
				log.Info(message, attributes...)
			}
		}
	}()
	return func() { ticker.Stop(); close(stopped) }
}

const progressInterval = 5 * time.Second

// NewUUID makes a random firmware UUID. To the guest, another UUID is another machine.
func NewUUID() string {
	var b [16]byte
	rand.Read(b[:])
	b[6], b[8] = b[6]&0x0f|0x40, b[8]&0x3f|0x80 // version 4, RFC 9562
	return fmt.Sprintf("%x-%x-%x-%x-%x", b[:4], b[4:6], b[6:8], b[8:10], b[10:])
}
