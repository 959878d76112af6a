// Package nstest puts a whole test ([Inside]), a thread ([Network]) or a command ([Command]) into Linux namespaces.
package nstest

import (
	"context"
	"os"
	"os/exec"
	"slices"
	"strconv"
	"strings"
	"testing"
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
