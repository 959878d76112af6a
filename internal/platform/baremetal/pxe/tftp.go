package pxe

import (
	"bufio"
	"bytes"
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"log/slog"
	"net"
	"strconv"
	"strings"
	"sync"
	"time"
)

// TFTPPort is where a TFTP server receives requests.
const TFTPPort = 69

const (
	tftpRequest = 1
	tftpData    = 3
	tftpAck     = 4
	tftpError   = 5
	tftpOptions = 6

	// largestPacket is the UDP payload of one Ethernet frame.
	largestPacket = 1500 - 20 - 8
	tftpBlock     = largestPacket - 4

	tftpTimeout   = 2 * time.Second
	tftpAttempts  = 10
	mostTransfers = 256
)

// TFTP is a read-only TFTP server (RFC 1350, with the options of RFC 2348 and 2349). The existing libraries open their
// own sockets on the host, but the lab's network is inside the process.
type TFTP struct {
	Files  fs.FS                          // nil: there are none
	Listen func() (net.PacketConn, error) // opens the socket of one transfer
	Log    *slog.Logger
}

// Serve answers the requests that arrive at a socket until the context ends. It closes the socket.
func (t TFTP) Serve(ctx context.Context, conn net.PacketConn) {
	defer conn.Close()
	defer context.AfterFunc(ctx, func() { conn.Close() })()
	var transfers sync.WaitGroup
	defer transfers.Wait()
	places := make(chan struct{}, mostTransfers)
	for buffer := make([]byte, largestPacket); ; {
		length, peer, err := conn.ReadFrom(buffer)
		if err != nil {
			return
		}
		request, err := parseRequest(buffer[:length])
		if err != nil {
			t.Log.Debug("invalid TFTP request", "client", peer.String(), "error", err)
			continue
		}
		select {
		case places <- struct{}{}:
		default:
			continue // the client will ask again
		}
		transfers.Go(func() {
			defer func() { <-places }()
			if err := t.send(ctx, request, peer); ctx.Err() == nil {
				// Firmware asks for a file's size by a transfer that it aborts, so a failure is no cause for a warning.
				t.Log.Debug("TFTP transfer ended", "client", peer.String(), "file", request.name, "error", err)
			}
		})
	}
}

// fileRequest is a TFTP read request.
type fileRequest struct {
	name    string
	options map[string]string
}

func parseRequest(packet []byte) (fileRequest, error) {
	if len(packet) < 4 || binary.BigEndian.Uint16(packet) != tftpRequest || packet[len(packet)-1] != 0 {
		return fileRequest{}, errors.New("not a read request")
	}
	fields := strings.Split(string(packet[2:len(packet)-1]), "\x00")
	if len(fields)%2 != 0 || !strings.EqualFold(fields[1], "octet") {
		return fileRequest{}, fmt.Errorf("read request with %d fields, want mode octet", len(fields))
	}
	r := fileRequest{name: strings.TrimPrefix(fields[0], "/"), options: map[string]string{}}
	for i := 2; i < len(fields); i += 2 {
		r.options[strings.ToLower(fields[i])] = fields[i+1]
	}
	return r, nil
}

// negotiate returns the block size and the option acknowledgement, which is nil for a request without options.
func (r fileRequest) negotiate(size int64) (block int, ack []byte) {
	block = 512
	options := []byte{0, tftpOptions}
	add := func(name string, value int64) { options = fmt.Appendf(options, "%s\x00%d\x00", name, value) }
	if requested, err := strconv.Atoi(r.options["blksize"]); err == nil && requested >= 8 {
		block = min(requested, tftpBlock)
		add("blksize", int64(block))
	}
	if _, requested := r.options["tsize"]; requested {
		add("tsize", size)
	}
	if len(options) == 2 {
		return block, nil
	}
	return block, options
}

// open opens a regular file.
func (t TFTP) open(name string) (file fs.File, size int64, err error) {
	if t.Files == nil || !fs.ValidPath(name) {
		return nil, 0, fs.ErrNotExist
	}
	if file, err = t.Files.Open(name); err != nil {
		return nil, 0, err
	}
	info, err := file.Stat()
	if err != nil || !info.Mode().IsRegular() {
		file.Close()
		return nil, 0, errors.Join(fs.ErrNotExist, err)
	}
	return file, info.Size(), nil
}

// send is one transfer, from its own port.
func (t TFTP) send(ctx context.Context, request fileRequest, peer net.Addr) error {
	conn, err := t.Listen()
	if err != nil {
		return err
	}
	defer conn.Close()
	defer context.AfterFunc(ctx, func() { conn.Close() })()
	file, size, err := t.open(request.name)
	if err != nil {
		_, _ = conn.WriteTo([]byte("\x00\x05\x00\x01no such file\x00"), peer)
		return err
	}
	defer file.Close()
	block, options := request.negotiate(size)
	if options != nil {
		if err := sendReliably(conn, peer, options, 0); err != nil {
			return err
		}
	}
	content, packet := bufio.NewReaderSize(file, 64<<10), make([]byte, 4+block)
	packet[1] = tftpData
	for number := uint16(1); ; number++ { // the number wraps to 0 in a large file, as firmware expects
		binary.BigEndian.PutUint16(packet[2:], number)
		part := int(min(size, int64(block)))
		size -= int64(part)
		if _, err := io.ReadFull(content, packet[4:4+part]); err != nil {
			_, _ = conn.WriteTo([]byte("\x00\x05\x00\x00cannot read the file\x00"), peer)
			return err
		}
		if err := sendReliably(conn, peer, packet[:4+part], number); err != nil || part < block {
			return err
		}
	}
}

// sendReliably repeats a packet until the client acknowledges it.
func sendReliably(conn net.PacketConn, peer net.Addr, packet []byte, number uint16) error {
	want := binary.BigEndian.AppendUint16([]byte{0, tftpAck}, number)
	buffer := make([]byte, 128)
	for range tftpAttempts {
		if _, err := conn.WriteTo(packet, peer); err != nil {
			return err
		}
		if err := conn.SetReadDeadline(time.Now().Add(tftpTimeout)); err != nil {
			return err
		}
		for {
			length, from, err := conn.ReadFrom(buffer)
			if e, ok := errors.AsType[net.Error](err); ok && e.Timeout() {
				break
			}
			switch {
			case err != nil:
				return err
			case from.String() != peer.String():
			case bytes.HasPrefix(buffer[:length], want):
				return nil
			case length >= 4 && buffer[1] == tftpError:
				return fmt.Errorf("aborted by the client: %q", buffer[4:length])
			}
		}
	}
	return errors.New("timeout: no acknowledgement from the client")
}
