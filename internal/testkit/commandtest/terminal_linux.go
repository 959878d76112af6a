package commandtest

import (
	"cmp"
	"fmt"
	"io"
	"os"
	"os/exec"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"golang.org/x/sys/unix"

	"github.com/strongroom/strongroom/internal/testkit/must"
)

// Terminal opens a pseudo terminal until the test ends.
func Terminal(t testing.TB) (master, slave *os.File) {
	t.Helper()
	master, err := os.OpenFile("/dev/ptmx", os.O_RDWR|unix.O_NOCTTY, 0)
	must.NoError(t, err)
	t.Cleanup(func() { master.Close() })
	must.NoError(t, unix.IoctlSetPointerInt(int(master.Fd()), unix.TIOCSPTLCK, 0))
	n, err := unix.IoctlGetInt(int(master.Fd()), unix.TIOCGPTN)
	must.NoError(t, err)
	slave, err = os.OpenFile(fmt.Sprintf("/dev/pts/%d", n), os.O_RDWR|unix.O_NOCTTY, 0)
	must.NoError(t, err)
	t.Cleanup(func() { slave.Close() })
	return master, slave
}

// Question is how a command asks.
const Question = "Type yes to continue: "

// Answer is [Session] for a command that a person types: a shell with job control starts it.
func Answer(t testing.TB, cmd *exec.Cmd, keys string) (code int, screen string) {
	t.Helper()
	asJob := []string{"sh", "-mc", `"$@"; exit`, "sh"}
	underItsName := []string{"bash", "-c", `exec -a "$0" "$@"`, cmd.Args[0], cmd.Path}
	cmd.Args = slices.Concat(asJob, underItsName, cmd.Args[1:])
	cmd.Path = "/bin/sh"
	return Session(t, cmd, keys)
}

// Session runs a program on a terminal of its own, as "ssh -t" does, and presses keys when it asks. Outputs that are set
// stay redirected.
func Session(t testing.TB, cmd *exec.Cmd, keys string) (code int, screen string) {
	t.Helper()
	master, slave := Terminal(t)
	cmd.Stdin = slave
	cmd.Stdout = cmp.Or[io.Writer](cmd.Stdout, slave)
	cmd.Stderr = cmp.Or[io.Writer](cmd.Stderr, slave)
	cmd.SysProcAttr = &syscall.SysProcAttr{Setsid: true, Setctty: true}
	must.NoError(t, cmd.Start())
	slave.Close()
	defer time.AfterFunc(2*time.Minute, func() { _ = cmd.Process.Kill() }).Stop()
	buffer := make([]byte, 4096)
	for {
		n, err := master.Read(buffer)
		if err != nil { // The program has closed the terminal.
			break
		}
		screen += string(buffer[:n])
		if strings.HasSuffix(screen, Question) {
			_, err := master.WriteString(keys)
			must.NoError(t, err)
		}
	}
	_ = cmd.Wait() // The caller checks the exit status.
	return cmd.ProcessState.ExitCode(), screen
}
