package host

import (
	"context"
	"fmt"
	"net"
	"os"
	"runtime"

	"golang.org/x/sys/unix"
)

// dialInNetworkOf connects to an IP address and port in the network namespace of a process. A socket stays in the
// namespace in which it was made, so one thread enters the namespace for that, and ends afterwards.
func dialInNetworkOf(ctx context.Context, pid int, address string) (net.Conn, error) {
	namespace, err := os.Open(fmt.Sprintf("/proc/%d/ns/net", pid))
	if err != nil {
		return nil, err
	}
	defer namespace.Close()
	var conn net.Conn
	onDisposableThread(func() {
		if err = unix.Setns(int(namespace.Fd()), unix.CLONE_NEWNET); err != nil {
			err = fmt.Errorf("enter the network namespace of process %d: %w", pid, err)
			return
		}
		conn, err = (&net.Dialer{Timeout: tlsTimeout}).DialContext(ctx, "tcp", address)
	})
	return conn, err
}

// onDisposableThread calls f on a thread that runs nothing else afterwards.
func onDisposableThread(f func()) {
	done := make(chan struct{})
	go func() {
		defer close(done)
		runtime.LockOSThread()
		if unix.Gettid() != unix.Getpid() {
			f()
			return
		}
		// The main thread cannot end, and /proc/self shows its namespaces. While it is locked, another one is chosen.
		defer runtime.UnlockOSThread()
		onDisposableThread(f)
	}()
	<-done
}
