package host

import (
	"bufio"
	"encoding/binary"
	"io"

	"github.com/godbus/dbus/v5"
)

// withoutSignals is a connection to systemd that skips signals before godbus decodes them. systemd sends all its signals to
// every client of its private socket, and each verification causes dozens of them, because it has systemd load units.
type withoutSignals struct {
	io.WriteCloser
	in   *bufio.Reader
	left int64 // of the current message or line
}

func newWithoutSignals(conn io.ReadWriteCloser) *withoutSignals {
	return &withoutSignals{WriteCloser: conn, in: bufio.NewReaderSize(conn, 16<<10)}
}

// Read implements io.Reader.
func (c *withoutSignals) Read(p []byte) (int, error) {
	for c.left == 0 {
		length, isSignal, err := c.peek()
		if err != nil {
			return 0, err
		}
		if !isSignal {
			c.left = length
			break
		}
		if _, err := io.CopyN(io.Discard, c.in, length); err != nil {
			return 0, err
		}
	}
	n, err := c.in.Read(p[:min(int64(len(p)), c.left)])
	c.left -= int64(n)
	return n, err
}

// peek returns the length of the next message, or of the next line of the authentication. A message begins with its byte
// order, "l" or "B", and no line of a server does. See "Message Format" in the specification of D-Bus.
func (c *withoutSignals) peek() (length int64, isSignal bool, err error) {
	const (
		fixedLength    = 16
		typeAt         = 1
		bodyLengthAt   = 4
		fieldsLengthAt = 12
	)
	first, err := c.in.Peek(1)
	if err != nil {
		return 0, false, err
	}
	var order binary.ByteOrder
	switch first[0] {
	case 'l':
		order = binary.LittleEndian
	case 'B':
		order = binary.BigEndian
	default:
		length, err = c.peekLine()
		return length, false, err
	}
	header, err := c.in.Peek(fixedLength)
	if err != nil {
		return 0, false, err
	}
	fields := int64(order.Uint32(header[fieldsLengthAt:]))
	padding := (8 - fields%8) % 8
	body := int64(order.Uint32(header[bodyLengthAt:]))
	return fixedLength + fields + padding + body, dbus.Type(header[typeAt]) == dbus.TypeSignal, nil
}

// peekLine fails for a line that is longer than the buffer.
func (c *withoutSignals) peekLine() (length int64, err error) {
	for n := 1; ; n++ {
		line, err := c.in.Peek(n)
		if err != nil {
			return 0, err
		}
		if line[n-1] == '\n' {
			return int64(n), nil
		}
	}
}
