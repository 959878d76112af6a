// Package stockdebian makes stock Debian machines, as a cloud or the installer provides them: an ext4 root, GRUB, an SSH
// server, and a build user with sudo. Tests harden them with the provisioner, and check them with `hostcheck verify`.
package stockdebian

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"net"
	"strings"
	"sync"
	"time"

	"golang.org/x/crypto/ssh"

	"github.com/strongroom/strongroom/internal/platform/lab/imagelab"
	"github.com/strongroom/strongroom/internal/platform/lab/network"
	"github.com/strongroom/strongroom/internal/platform/lab/qemu"
)

// Config says what machine to start.
type Config struct {
	Image   *Image
	Name    string           // on the network; default "plain"
	Network *network.Network // closed by the caller
	Dir     string           // for the disk and the console logs
	Extra   []*qemu.Disk     // further disks
	// Prepare is a script that root runs after the first boot, over SSH.
	Prepare string
	Log     *slog.Logger
}

// Machine is a stock Debian machine, over its reboots. Its address changes with each.
type Machine struct {
	config  Config
	boots   int
	running *qemu.Machine

	Disk *qemu.Disk
	UUID string
}

// Start boots a new machine and waits until the build user can log in over SSH. The end of ctx terminates the machine.
func Start(ctx context.Context, config Config) (*Machine, error) {
	config.Name = cmp.Or(config.Name, "plain")
	disk, err := qemu.NewDisk(ctx, config.Dir, config.Image.Disk)
	if err != nil {
		return nil, err
	}
	m := &Machine{config: config, Disk: disk, UUID: qemu.NewUUID()}
	if err := m.boot(ctx); err != nil {
		return nil, errors.Join(err, m.Close())
	}
	if config.Prepare != "" {
		if _, err := m.Run(ctx, "sudo sh -eu", config.Prepare); err != nil {
			return nil, errors.Join(fmt.Errorf("run the Prepare script: %w", err), m.Close())
		}
	}
	return m, nil
}

// Scripts for Prepare.
const (
	// NoExec mounts /tmp with noexec, now and after each boot.
	NoExec = `echo 'tmpfs /tmp tmpfs mode=1777,nosuid,nodev,noexec 0 0' >>/etc/fstab; systemctl daemon-reload; mount /tmp` + "\n"
	// NoBash has dash as the shell of the build user, who cannot execute bash.
	NoBash = `usermod --shell /bin/dash ` + User + `; chgrp root /usr/bin/bash; chmod 0700 /usr/bin/bash` + "\n"
	// SudoPassword is the build user's password, set by [AskPassword].
	SudoPassword = "correct horse battery staple"
	// AskPassword has sudo prompt the build user for a password.
	AskPassword = `echo '` + User + `:` + SudoPassword + `' | chpasswd; echo '` + User + ` ALL=(ALL) ALL' >/etc/sudoers.d/90-build` + "\n"
)

// boot starts QEMU on the disk and waits for SSH.
func (m *Machine) boot(ctx context.Context) error {
	m.boots++
	machine, err := qemu.Start(ctx, qemu.Config{
		Name: m.config.Name, Network: m.config.Network, Disk: m.Disk, Extra: m.config.Extra, UUID: m.UUID, Forwards: []int{qemu.PortSSH},
		ConsoleLog: m.ConsoleLog(), Log: m.config.Log,
	})
	if err != nil {
		return err
	}
	m.running = machine
	client, err := m.connect(ctx)
	if err != nil {
		return err
	}
	return client.Close()
}

// ConsoleLog is the file with the serial console since the last start.
func (m *Machine) ConsoleLog() string {
	return fmt.Sprintf("%s/%s-boot-%d.log", m.config.Dir, m.config.Name, m.boots)
}

// Address is the address of the SSH server, on the host's loopback.
func (m *Machine) Address() string { return m.running.Address(qemu.PortSSH) }

const (
	pollInterval = 500 * time.Millisecond
	bootTimeout  = 6 * time.Minute // emulated, a boot takes one or two on idle cores
)

// connect waits for the SSH server.
func (m *Machine) connect(ctx context.Context) (client *ssh.Client, err error) {
	ctx, cancel := context.WithTimeout(ctx, bootTimeout)
	defer cancel()
	err = m.running.Poll(ctx, pollInterval, func(ctx context.Context) (err error) {
		client, err = m.SSH(ctx)
		return err
	})
	if err != nil {
		return nil, fmt.Errorf("connect to the machine by SSH: %w", err)
	}
	return client, nil
}

// SSH connects without waiting for the SSH server.
func (m *Machine) SSH(ctx context.Context) (*ssh.Client, error) {
	const timeout = time.Minute // for the handshake with an emulated guest
	dialer := net.Dialer{Timeout: timeout}
	conn, err := dialer.DialContext(ctx, "tcp", m.Address())
	if err != nil {
		return nil, err
	}
	conn.SetDeadline(time.Now().Add(timeout))
	c, channels, requests, err := ssh.NewClientConn(conn, m.Address(), &ssh.ClientConfig{
		User: User, Auth: []ssh.AuthMethod{ssh.PublicKeys(m.config.Image.signer)},
		HostKeyCallback: ssh.InsecureIgnoreHostKey(), // the network is inside this process
	})
	if err != nil {
		conn.Close()
		return nil, err
	}
	conn.SetDeadline(time.Time{})
	return ssh.NewClient(c, channels, requests), nil
}

// Run runs a command as the build user and returns its stdout and stderr, which an error includes.
func (m *Machine) Run(ctx context.Context, command, stdin string) (string, error) {
	var output combinedOutput
	err := m.run(ctx, command, stdin, &output, &output)
	text := strings.TrimSpace(output.String())
	if err != nil {
		return text, fmt.Errorf("%s: %w: %s", command, err, text)
	}
	return text, nil
}

// Output is like [Machine.Run], but returns only stdout, for a caller that parses it.
func (m *Machine) Output(ctx context.Context, command, stdin string) (string, error) {
	var stdout strings.Builder
	var both combinedOutput
	if err := m.run(ctx, command, stdin, io.MultiWriter(&stdout, &both), &both); err != nil {
		return "", fmt.Errorf("%s: %w: %s", command, err, strings.TrimSpace(both.String()))
	}
	return strings.TrimSpace(stdout.String()), nil
}

func (m *Machine) run(ctx context.Context, command, stdin string, stdout, stderr io.Writer) error {
	client, err := m.connect(ctx)
	if err != nil {
		return err
	}
	defer client.Close()
	defer context.AfterFunc(ctx, func() { client.Close() })()
	session, err := client.NewSession()
	if err != nil {
		return fmt.Errorf("open an SSH session: %w", err)
	}
	defer session.Close()
	session.Stdin = strings.NewReader(stdin)
	session.Stdout = stdout
	session.Stderr = stderr
	return session.Run(command)
}

// combinedOutput collects stdout and stderr in the order in which they are written.
type combinedOutput struct {
	mu   sync.Mutex
	text strings.Builder
}

func (t *combinedOutput) Write(p []byte) (int, error) {
	t.mu.Lock()
	defer t.mu.Unlock()
	return t.text.Write(p)
}

func (t *combinedOutput) String() string {
	t.mu.Lock()
	defer t.mu.Unlock()
	return t.text.String()
}

// Stop runs `systemctl poweroff` or `systemctl reboot` in the guest, and waits until the machine has stopped.
func (m *Machine) Stop(ctx context.Context, verb string) (qemu.Shutdown, error) {
	// The connection may end before the exit status is sent.
	var missing *ssh.ExitMissingError
	if _, err := m.Run(ctx, "sudo systemctl "+verb, ""); err != nil && !errors.As(err, &missing) && !errors.Is(err, io.EOF) {
		return qemu.Shutdown{}, err
	}
	shutdown, err := m.running.Wait(ctx)
	if err != nil {
		return shutdown, err
	}
	return shutdown, m.running.Close()
}

// Reboot reboots the machine, which gets a new QEMU process.
func (m *Machine) Reboot(ctx context.Context) error {
	shutdown, err := m.Stop(ctx, "reboot")
	if err != nil {
		return err
	}
	if shutdown.Reason != "guest-reset" {
		return fmt.Errorf("reboot: the machine ended with %q, want guest-reset", shutdown.Reason)
	}
	return m.boot(ctx)
}

// StartNode boots the machine as a node, after Stop. The caller closes the node.
func (m *Machine) StartNode(ctx context.Context, authority *imagelab.Authority) (*imagelab.Node, error) {
	m.boots++
	return imagelab.StartNode(ctx, authority, imagelab.NodeConfig{Config: qemu.Config{
		Name: m.config.Name, Network: m.config.Network, Disk: m.Disk, Extra: m.config.Extra, UUID: m.UUID, ConsoleLog: m.ConsoleLog(), Log: m.config.Log,
	}})
}

// Close terminates the machine if it is running.
func (m *Machine) Close() error {
	if m.running == nil {
		return nil
	}
	return m.running.Close()
}
