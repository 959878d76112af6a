//go:build unix

package commandline

import (
	"fmt"
	"os"
	"slices"
	"strconv"
	"strings"

	"golang.org/x/sys/unix"
)

// wrappers run a command as their child, so the command was typed if the wrapper was.
var wrappers = []string{"aws-vault", "doas", "op", "runuser", "sudo", "time", "timeout"}

// wasTyped reports whether a person has typed this command at a shell's prompt. Such a shell gives each command a process
// group of its own. A script's command stays in the script's group, and the command of "ssh -t" leads a whole session.
func wasTyped() bool {
	command, found := readProcess("self")
	if !found {
		return ownProcess().leadsJob()
	}
	for {
		parent, _ := readProcess(strconv.Itoa(command.parent)) // A hidden parent is neither a wrapper nor a shell.
		if !slices.Contains(wrappers, parent.name) {
			inForeground := command.group == command.foregroundGroup
			return command.leadsJob() && inForeground || parent.isInteractiveShell()
		}
		command = parent
	}
}

type process struct {
	name            string
	id              int
	parent          int
	group           int
	session         int
	foregroundGroup int    // of its terminal
	ignoredSignals  uint64 // the lowest bit is signal 1
}

func (p process) leadsJob() bool { return p.id == p.group && p.id != p.session }

// isInteractiveShell recognizes the parent of a command that was typed with & or within $( ).
func (p process) isInteractiveShell() bool {
	const jobControl = 1<<(unix.SIGTSTP-1) | 1<<(unix.SIGTTOU-1)
	return p.id == p.group && p.ignoredSignals&jobControl == jobControl
}

// ownProcess needs no /proc. Its calls cannot fail for the calling process.
func ownProcess() process {
	p := process{id: os.Getpid()}
	p.group, _ = unix.Getpgid(0)
	p.session, _ = unix.Getsid(0)
	return p
}

// readProcess reads the file that proc_pid_stat(5) describes.
func readProcess(id string) (p process, found bool) {
	content, err := os.ReadFile("/proc/" + id + "/stat")
	if err != nil {
		return process{}, false
	}
	pid, rest, _ := strings.Cut(string(content), " (")
	endOfName := strings.LastIndex(rest, ")")
	fields := strings.Fields(rest[endOfName+1:])
	if endOfName < 0 || len(fields) < 31 {
		return process{}, false
	}
	p.name = rest[:endOfName]
	numbers := strings.Join([]string{pid, fields[1], fields[2], fields[3], fields[5], fields[30]}, " ")
	_, err = fmt.Sscan(numbers, &p.id, &p.parent, &p.group, &p.session, &p.foregroundGroup, &p.ignoredSignals)
	return p, err == nil
}
