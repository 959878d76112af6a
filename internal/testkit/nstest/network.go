package nstest

import (
	"fmt"
	"os"
	"os/exec"
	"runtime"
	"testing"

	"golang.org/x/sys/unix"

	"github.com/strongroom/strongroom/internal/testkit/must"
)

const ownNetwork = "/proc/thread-self/ns/net"

// Network is the path of a network namespace, which ip(8) accepts after the word netns.
type Network string

// NetworkOf returns the network namespace of a process.
func NetworkOf(pid int) Network { return Network(fmt.Sprintf("/proc/%d/ns/net", pid)) }

// NewNetwork creates an empty network namespace that lasts until the test ends.
func NewNetwork(t testing.TB) Network {
	t.Helper()
	return Network(unshare(t, ownNetwork, unix.CLONE_NEWNET))
}

// EnterNewNetwork moves the calling goroutine into an empty network namespace for good. Other goroutines, including
// those of subtests, stay outside.
func EnterNewNetwork(t testing.TB) {
	t.Helper()
	NeedRoot(t)
	runtime.LockOSThread() // never unlocked, so the thread ends with the goroutine
	must.NoError(t, unix.Unshare(unix.CLONE_NEWNET))
}

// Do calls f in the namespace, where the sockets and processes that f creates stay. Any goroutine may call it. It panics
// if it cannot enter or leave the namespace.
func (n Network) Do(f func()) { within(string(n), ownNetwork, f) }

// within calls f on a thread that has left its own namespace for another of the same type.
func within(namespace, ownNamespace string, f func()) {
	runtime.LockOSThread()
	own := must.Get(os.Open(ownNamespace))
	defer own.Close()
	other := must.Get(os.Open(namespace))
	defer other.Close()
	must.Do(unix.Setns(int(other.Fd()), 0))
	defer func() {
		must.Do(unix.Setns(int(own.Fd()), 0))
		runtime.UnlockOSThread()
	}()
	f()
}

// unshare returns the path of a new namespace that lasts until the test ends.
func unshare(t testing.TB, ownNamespace string, flag int) string {
	t.Helper()
	NeedRoot(t)
	var file *os.File
	within(ownNamespace, ownNamespace, func() {
		must.NoError(t, unix.Unshare(flag))
		file = must.Get(os.Open(ownNamespace))
	})
	t.Cleanup(func() { file.Close() })
	return pathOf(file)
}

// pathOf returns a path by which other processes can open a file too.
func pathOf(file *os.File) string { return fmt.Sprintf("/proc/%d/fd/%d", os.Getpid(), file.Fd()) }

// Command returns a command that runs argv in the namespace.
func (n Network) Command(argv ...string) *exec.Cmd {
	return exec.Command("nsenter", append([]string{"--net=" + string(n), "--"}, argv...)...)
}
