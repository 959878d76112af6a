package network

import (
	"encoding/binary"
	"errors"
	"fmt"
	"net"
	"os"
	"os/exec"
	"runtime"
	"slices"
	"strings"
	"sync"

	"golang.org/x/sys/unix"

	"github.com/strongroom/strongroom/internal/base/hints"
)

// Plug connects this process's network namespace to the segment, by a new TAP interface with the addresses of a lease.
// It refuses a namespace that is connected to anything else, so the segment stays isolated.
func (n *Network) Plug(name string, l *Lease) error {
	interfaces, err := net.Interfaces()
	if err != nil {
		return fmt.Errorf("list the network interfaces: %w", err)
	}
	connected := func(i net.Interface) bool { return i.Flags&(net.FlagUp|net.FlagLoopback) == net.FlagUp }
	if i := slices.IndexFunc(interfaces, connected); i >= 0 {
		return fmt.Errorf("the lab needs a network namespace of its own, but this one has %s", interfaces[i].Name)
	}
	if _, err := n.attachTAP(name, l); err != nil {
		return err
	}
	return configure(name, fmt.Sprintf("link set lo up\nlink set %s up\naddress add %s/%d dev %[1]s\n", name, l.Address, Subnet.Bits()))
}

// Namespace is a network namespace whose only port is on the segment.
type Namespace struct {
	File *os.File
	*Cable
}

// Close removes the port.
func (s Namespace) Close() error { return errors.Join(s.Cable.Close(), s.File.Close()) }

// NewNamespace makes the network of a container. Its port eth0 has the MAC address of the lease, and is down.
func (n *Network) NewNamespace(l *Lease) (s Namespace, err error) {
	var thread sync.WaitGroup
	thread.Go(func() {
		runtime.LockOSThread() // It stays locked, so the thread ends with the goroutine.
		s, err = n.enterNamespace(l)
	})
	thread.Wait()
	return s, err
}

func (n *Network) enterNamespace(l *Lease) (Namespace, error) {
	if err := unix.Unshare(unix.CLONE_NEWNET); err != nil {
		return Namespace{}, fmt.Errorf("create a network namespace: %w", err)
	}
	file, err := os.Open("/proc/thread-self/ns/net")
	if err != nil {
		return Namespace{}, err
	}
	cable, err := n.attachTAP("eth0", l)
	if err != nil {
		return Namespace{}, errors.Join(err, file.Close())
	}
	return Namespace{file, cable}, nil
}

func configure(name, commands string) error {
	ip := exec.Command("ip", "-batch", "-")
	ip.Stdin = strings.NewReader(commands)
	output, err := ip.CombinedOutput()
	if errors.Is(err, exec.ErrNotFound) {
		return hints.With(err, hints.Install("ip", "iproute2"))
	}
	if err != nil {
		return fmt.Errorf("configure the network interface %s: %w: %s", name, err, output)
	}
	return nil
}

// attachTAP creates an interface in the namespace of this thread. It lasts as long as its cable.
func (n *Network) attachTAP(name string, l *Lease) (*Cable, error) {
	tap, err := openTAP(name)
	if err != nil {
		return nil, hints.With(fmt.Errorf("create the network interface %s: %w", name, err),
			"load the kernel module tun; a container also needs the device /dev/net/tun")
	}
	if err := n.track(tap); err != nil {
		return nil, err
	}
	if err := configure(name, fmt.Sprintf("link set %s address %s\n", name, l.MAC)); err != nil {
		return nil, errors.Join(err, n.release(tap))
	}
	near, far := net.Pipe()
	cable := n.Attach(l, far)
	n.run(func() {
		for buffer := make([]byte, 4+longestFrame); ; {
			length, err := tap.Read(buffer[4:])
			if err != nil {
				return
			}
			binary.BigEndian.PutUint32(buffer, uint32(length))
			if _, err := near.Write(buffer[:4+length]); err != nil {
				return
			}
		}
	})
	n.run(func() {
		defer n.release(tap)
		for {
			frame, err := readFrame(near)
			if err != nil {
				return
			}
			_, _ = tap.Write(frame) // lost if the interface is down
		}
	})
	return cable, nil
}

func openTAP(name string) (*os.File, error) {
	request, err := unix.NewIfreq(name)
	if err != nil {
		return nil, err
	}
	request.SetUint16(unix.IFF_TAP | unix.IFF_NO_PI)
	fd, err := unix.Open("/dev/net/tun", unix.O_RDWR|unix.O_CLOEXEC|unix.O_NONBLOCK, 0)
	if err != nil {
		return nil, err
	}
	if err := unix.IoctlIfreq(fd, unix.TUNSETIFF, request); err != nil {
		unix.Close(fd)
		return nil, err
	}
	return os.NewFile(uintptr(fd), name), nil
}
