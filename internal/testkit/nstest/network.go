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
	NeedRoot(t)
	var file *os.File
	Network(ownNetwork).Do(func() {
		must.NoError(t, unix.Unshare(unix.CLONE_NEWNET))
		file = must.Get(os.Open(ownNetwork))
	})
	t.Cleanup(func() { file.Close() })
	return Network(fmt.Sprintf("/proc/%d/fd/%d", os.Getpid(), file.Fd()))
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
func (n Network) Do(f func()) {
	runtime.LockOSThread()
	own := must.Get(os.Open(ownNetwork))
	defer own.Close()
	other := must.Get(os.Open(string(n)))
	defer other.Close()
	must.Do(unix.Setns(int(other.Fd()), unix.CLONE_NEWNET))
	defer func() {
		must.Do(unix.Setns(int(own.Fd()), unix.CLONE_NEWNET))
		runtime.UnlockOSThread()
	}()
	f()
}

// Command returns a command that runs argv in the namespace.
func (n Network) Command(argv ...string) *exec.Cmd {
	return exec.Command("nsenter", append([]string{"--net=" + string(n), "--"}, argv...)...)
}
