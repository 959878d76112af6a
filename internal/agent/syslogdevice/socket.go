package syslogdevice

import (
	"errors"
	"fmt"
	"time"
	"unsafe"

	"golang.org/x/sys/unix"
)

// maxDatagram is more than a sender's buffer allows, unless a site raises net.core.wmem_default a lot.
const maxDatagram = 4 << 20

// socket is a bound datagram socket. It stays out of Go's poller, which would wake the process for every entry.
type socket struct {
	fd     int
	buffer []byte
}

// await reports whether a datagram is waiting within a time.
func (s *socket) await(limit time.Duration) bool {
	// After an error, the next receive reports the cause.
	ready, _ := unix.Poll([]unix.PollFd{{Fd: int32(s.fd), Events: unix.POLLIN}}, int(limit.Milliseconds()))
	return ready > 0
}

// receive returns the next datagram, which is valid until the next call, or nil if none is waiting.
func (s *socket) receive() ([]byte, error) {
	if s.buffer == nil {
		s.buffer = make([]byte, maxDatagram)
	}
	n, _, err := unix.Recvfrom(s.fd, s.buffer, unix.MSG_DONTWAIT)
	if errors.Is(err, unix.EAGAIN) {
		return nil, nil
	}
	if err != nil {
		return nil, fmt.Errorf("cannot receive an audit entry: %w", err)
	}
	return s.buffer[:n], nil
}

// refuse makes every write of the server fail at once. systemd holds the socket open, so closing it would not do that. A
// connected socket accepts only its peer's datagrams, and this one becomes its own peer. Waiting datagrams stay.
func (s *socket) refuse() error {
	own, err := unix.Getsockname(s.fd)
	if err != nil {
		return err
	}
	return unix.Connect(s.fd, own)
}

// accept undoes refuse. The kernel then drops what has waited since before that.
func (s *socket) accept() error {
	nobody := unix.RawSockaddr{Family: unix.AF_UNSPEC} // unix.Connect has no type for it.
	_, _, errno := unix.Syscall(unix.SYS_CONNECT, uintptr(s.fd), uintptr(unsafe.Pointer(&nobody)), unsafe.Sizeof(nobody))
	if errno != 0 {
		return errno
	}
	return nil
}
