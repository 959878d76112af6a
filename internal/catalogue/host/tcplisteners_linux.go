package host

import (
	"bufio"
	"encoding/binary"
	"encoding/hex"
	"errors"
	"fmt"
	"io"
	"net"
	"os"
	"path/filepath"
	"strconv"
	"strings"
)

const tcpListen = 0x0a // TCP_LISTEN of the kernel's tcp_states.h

// readTCPListeners reads /proc/1/net/tcp or tcp6.
func (l *LiveHost) readTCPListeners(name string) ([]Listener, error) {
	file, err := os.Open(filepath.Join(l.dir, "proc/1/net", name))
	if err != nil {
		return nil, err
	}
	defer file.Close()
	return parseTCPListeners(file)
}

// parseTCPListeners stops at the first connection, because the kernel lists all listening sockets before it (see
// Documentation/networking/proc_net_tcp.rst). procfs reads to the end, for which the kernel walks its whole hash table of
// connections twice, however empty it is, and prints every connection of a busy server.
func parseTCPListeners(table io.Reader) ([]Listener, error) {
	lines := bufio.NewScanner(table)
	// The kernel looks for as many sockets as fit into the buffer. This one holds the usual listeners.
	lines.Buffer(make([]byte, 1024), bufio.MaxScanTokenSize)
	lines.Scan() // the headings
	var out []Listener
	for lines.Scan() {
		socket, listens, err := parseTCPSocket(lines.Text())
		if err != nil {
			return nil, fmt.Errorf("line %q: %w", lines.Text(), err)
		}
		if !listens {
			break
		}
		out = append(out, socket)
	}
	return out, lines.Err()
}

// parseTCPSocket reads "sl local_address rem_address st tx_queue:rx_queue tr:when retrnsmt uid …".
func parseTCPSocket(line string) (_ Listener, listens bool, _ error) {
	fields := strings.Fields(line)
	if len(fields) < 8 {
		return Listener{}, false, errors.New("too few fields")
	}
	hexAddress, hexPort, _ := strings.Cut(fields[1], ":")
	address, addressErr := parseSocketAddress(hexAddress)
	port, portErr := strconv.ParseUint(hexPort, 16, 16)
	state, stateErr := strconv.ParseUint(fields[3], 16, 8)
	uid, uidErr := strconv.ParseUint(fields[7], 10, 32)
	if err := errors.Join(addressErr, portErr, stateErr, uidErr); err != nil {
		return Listener{}, false, err
	}
	return Listener{"tcp", address.String(), uint16(port), uint32(uid)}, state == tcpListen, nil
}

// parseSocketAddress reads an address that the kernel has printed as 32-bit numbers in this machine's byte order.
func parseSocketAddress(text string) (net.IP, error) {
	address, err := hex.DecodeString(text)
	if err != nil {
		return nil, err
	}
	if len(address) != net.IPv4len && len(address) != net.IPv6len {
		return nil, fmt.Errorf("address of %d bytes", len(address))
	}
	for i := 0; i < len(address); i += 4 {
		binary.NativeEndian.PutUint32(address[i:], binary.BigEndian.Uint32(address[i:]))
	}
	return address, nil
}
