// Package nstest puts a whole test ([Inside]), a thread ([Network]) or a command ([Command]) into Linux namespaces.
package nstest

import (
	"context"
	"fmt"
	"os"
	"os/exec"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/strongroom/strongroom/internal/testkit/proctest"
)

// Options are options of unshare(1), separated by spaces. Join them with +.
type Options string

// The namespaces that a command can get.
const (
	Mount Options = " --mount --propagation=private"
	Net   Options = " --net"
	// PID also ends all processes that the command has started when the command ends.
	PID Options = " --pid --fork --kill-child"
	// User lets any account create the other namespaces, in which it is root.
	User Options = " --map-root-user"
	// Container contains all namespaces that systemd needs, apart from the network.
	Container = Mount + PID + " --uts --ipc --cgroup"
)

// CommandLine returns a command line that runs argv in new namespaces.
func CommandLine(o Options, argv ...string) []string {
	return slices.Concat([]string{"unshare"}, strings.Fields(string(o)), []string{"--"}, argv)
}

// Command returns a command that runs argv in new namespaces.
func Command(ctx context.Context, o Options, argv ...string) *exec.Cmd {
	line := CommandLine(o, argv...)
	return exec.CommandContext(ctx, line[0], line[1:]...)
}

// StartHost starts a [Command] with the option [PID], whose first process prepares a root directory and then runs a
// program called systemd. It returns the id of that process once the program runs: an earlier [Join] would run its
// command on the files of this machine. The host ends with the test.
func StartHost(t testing.TB, command *exec.Cmd) (pid int) {
	t.Helper()
	unshare := proctest.Start(t, command)
	unshare.Await(t, "the host has started", func() (err error) {
		pid, err = childCalled("systemd", unshare.Pid)
		return err
	})
	return pid
}

// childCalled returns the id of the only child of a process, if it has this name.
func childCalled(name string, parent int) (int, error) {
	children, err := os.ReadFile(fmt.Sprintf("/proc/%d/task/%[1]d/children", parent))
	if err != nil {
		return 0, err
	}
	pid, err := strconv.Atoi(strings.TrimSpace(string(children)))
	if err != nil {
		return 0, fmt.Errorf("process %d has the children %q, want one", parent, children)
	}
	comm, err := os.ReadFile(fmt.Sprintf("/proc/%d/comm", pid))
	if err != nil {
		return 0, err
	}
	if got := strings.TrimSpace(string(comm)); got != name {
		return 0, fmt.Errorf("process %d is called %s, want %s", pid, got, name)
	}
	return pid, nil
}

// Join returns a command that runs argv in all namespaces and in the root directory of a process.
func Join(ctx context.Context, pid int, argv ...string) *exec.Cmd {
	options := []string{"--target", strconv.Itoa(pid), "--all", "--root", "--wdns=/", "--"}
	return exec.CommandContext(ctx, "nsenter", append(options, argv...)...)
}

// NeedRoot skips the test unless it runs as root.
func NeedRoot(t testing.TB) {
	t.Helper()
	if os.Geteuid() != 0 {
		t.Skip("SKIPPED, NOTHING WAS PROVEN: namespaces need root; run `make test` as root")
	}
}
