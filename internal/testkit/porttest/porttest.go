// Package porttest reserves TCP ports for tests that must know a port before a server listens on it, that start a
// server again on the same port, or that need a port on which nothing listens.
//
// Listening on port 0 and closing the socket does not work for these tests, because the kernel may give the port to the
// next socket of any process. A test that keeps its listener open can still use port 0.
package porttest

import (
	"errors"
	"fmt"
	"io"
	"math/rand/v2"
	"net"
	"os"
	"strconv"
	"syscall"
	"testing"
)

// span is a range of ports that includes both ends.
type span struct{ first, last int }

// pool is below the kernel's usual ephemeral ports, and contains no port that a test or the product uses by number.
var pool = span{22000, 26999}

// Reserve returns a port that is free on all addresses. Neither the kernel nor this function, in any process, hands it
// out again until the test has ended. The same holds for the next port, where Vault listens for its cluster by default.
func Reserve(t testing.TB) int {
	t.Helper()
	ephemeral, err := ephemeralPorts()
	if err != nil {
		t.Fatalf("read the range of ephemeral ports: %v", err)
	}
	port, lock, err := reserve(pool, ephemeral)
	if err != nil {
		t.Fatalf("reserve a port: %v", err)
	}
	t.Cleanup(func() { lock.Close() })
	return port
}

// Address returns HOST:PORT with a port from [Reserve].
func Address(t testing.TB, host string) string {
	t.Helper()
	return net.JoinHostPort(host, strconv.Itoa(Reserve(t)))
}

func ephemeralPorts() (span, error) {
	content, err := os.ReadFile("/proc/sys/net/ipv4/ip_local_port_range")
	if err != nil {
		return span{}, err
	}
	var s span
	_, err = fmt.Sscan(string(content), &s.first, &s.last)
	return s, err
}

// reserve locks a pair of free ports, and returns the first. It begins at a random pair, so that a late client of one
// test is unlikely to reach the server of the next.
func reserve(from, ephemeral span) (int, io.Closer, error) {
	pairs := (from.last - from.first + 1) / 2
	begin := rand.IntN(pairs)
	for i := range pairs {
		port := from.first + 2*((begin+i)%pairs)
		if port+1 >= ephemeral.first && port <= ephemeral.last {
			continue
		}
		// Like a port, an abstract socket belongs to a network namespace and ends with its process.
		lock, err := net.Listen("unix", fmt.Sprint("@strongroom-test-port-", port))
		if errors.Is(err, syscall.EADDRINUSE) {
			continue
		}
		if err != nil {
			return 0, nil, err
		}
		if !inUse(port) && !inUse(port+1) {
			return port, lock, nil
		}
		lock.Close()
	}
	return 0, nil, fmt.Errorf("all ports from %d to %d are taken or ephemeral; net.ipv4.ip_local_port_range must not include them",
		from.first, from.last)
}

func inUse(port int) bool {
	v4 := tryBind(syscall.AF_INET, &syscall.SockaddrInet4{Port: port})
	v6 := tryBind(syscall.AF_INET6, &syscall.SockaddrInet6{Port: port})
	return v4 != nil || errors.Is(v6, syscall.EADDRINUSE) // a machine may lack IPv6
}

func tryBind(family int, address syscall.Sockaddr) error {
	// A child that is forked now would inherit the socket, and with it the port.
	syscall.ForkLock.RLock()
	defer syscall.ForkLock.RUnlock()
	socket, err := syscall.Socket(family, syscall.SOCK_STREAM, 0)
	if err != nil {
		return err
	}
	defer syscall.Close(socket)
	return syscall.Bind(socket, address)
}
