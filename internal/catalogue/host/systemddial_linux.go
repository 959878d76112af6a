package host

import (
	"context"
	"errors"
	"net"
	"os"
	"strconv"
	"time"

	"github.com/godbus/dbus/v5"
)

// SystemdSocket is systemd's private socket.
const SystemdSocket = "/run/systemd/private"

const (
	systemdName = "org.freedesktop.systemd1"
	managerPath = "/org/freedesktop/systemd1"
)

// DialSystemd connects to systemd's private socket, at a path that tests can choose; the connection ends with the context. A peer-to-peer
// connection has no Hello.
func DialSystemd(ctx context.Context, socket string) (*dbus.Conn, error) {
	conn, err := dbus.Dial("unix:path="+dbus.EscapeBusAddressValue(socket), dbus.WithContext(ctx))
	if err != nil {
		return nil, err
	}
	return greet(conn, func() error { return ping(ctx, conn) })
}

// DialSystemdForCalls is like [DialSystemd], but the connection receives no signals.
func DialSystemdForCalls(ctx context.Context, socket string) (*dbus.Conn, error) {
	stream, err := new(net.Dialer).DialContext(ctx, "unix", socket)
	if err != nil {
		return nil, err
	}
	conn, err := dbus.NewConn(newWithoutSignals(stream), dbus.WithContext(ctx))
	if err != nil {
		stream.Close()
		return nil, err
	}
	return greet(conn, func() error { return ping(ctx, conn) })
}

func dialBus(ctx context.Context) (*dbus.Conn, error) {
	conn, err := dbus.SystemBusPrivate(dbus.WithContext(ctx))
	if err != nil {
		return nil, err
	}
	return greet(conn, conn.Hello)
}

// greet authenticates and sends the first request.
func greet(conn *dbus.Conn, first func() error) (*dbus.Conn, error) {
	err := conn.Auth([]dbus.Auth{dbus.AuthExternal(strconv.Itoa(os.Geteuid()))})
	if err == nil {
		err = first()
	}
	if err != nil {
		conn.Close()
		return nil, err
	}
	return conn, nil
}

// ping repeats its request until there is a response. When PID 1 is busy, it reads the first request together with the end of the
// authentication, and leaves it in its buffer until more data arrives (bus_socket_auth_verify_server in systemd's bus-socket.c).
func ping(ctx context.Context, conn *dbus.Conn) error {
	for patience := 20 * time.Millisecond; ; patience *= 2 {
		attempt, cancel := context.WithTimeout(ctx, patience)
		err := conn.Object(systemdName, managerPath).CallWithContext(attempt, "org.freedesktop.DBus.Peer.Ping", 0).Err
		cancel()
		if ctx.Err() != nil || !errors.Is(err, context.DeadlineExceeded) {
			return err
		}
	}
}
