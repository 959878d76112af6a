// Package userns starts a program of an ordinary user as root of a user namespace, with the user's subordinate ids. It does
// what "unshare --map-root-user --map-auto" does since util-linux 2.38, which Ubuntu 22.04 and RHEL 9 do not have.
package userns

import (
	"bytes"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"os/user"
	"slices"
	"strconv"
	"strings"

	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/base/text"
)

// leastIDs is the number of ids that a namespace needs besides 0: Debian's ids are below 65536.
const leastIDs = 65535

// mapping gives a namespace its users or its groups.
type mapping struct {
	program      string
	own          int // becomes 0
	first, count int // the subordinate ids, which become 1 and so on
}

// Check returns an error unless the user has enough subordinate ids. newuidmap would only say "Operation not permitted".
func Check() error {
	_, err := mappings()
	return err
}

func mappings() ([]mapping, error) {
	u, err := user.Current()
	if err != nil {
		return nil, fmt.Errorf("cannot look up the current user: %w", err)
	}
	var all []mapping
	var missing []string
	for _, kind := range []struct {
		file, flag, program string
		own                 int
	}{
		{"/etc/subuid", "--add-subuids", "newuidmap", os.Geteuid()},
		{"/etc/subgid", "--add-subgids", "newgidmap", os.Getegid()},
	} {
		content, err := text.ReadFile(kind.file)
		if err != nil && !os.IsNotExist(err) {
			return nil, fmt.Errorf("cannot read %s: %w", kind.file, err)
		}
		first, count := subordinateIDs(string(content), u.Username, u.Uid)
		if count == 0 {
			missing = append(missing, kind.flag+" 100000-165535")
		}
		all = append(all, mapping{kind.program, kind.own, first, count})
	}
	if len(missing) > 0 {
		return nil, hints.With(fmt.Errorf("%s has fewer than %d subordinate ids in /etc/subuid or /etc/subgid", u.Username, leastIDs),
			"sudo usermod "+strings.Join(missing, " ")+" "+u.Username)
	}
	return all, nil
}

// subordinateIDs returns the user's first range in subuid(5) that is large enough, or zeros.
func subordinateIDs(content, name, uid string) (first, count int) {
	for line := range strings.Lines(content) {
		fields := strings.Split(strings.TrimSpace(line), ":")
		if len(fields) != 3 || fields[0] != name && fields[0] != uid {
			continue
		}
		first, firstErr := strconv.Atoi(fields[1])
		count, countErr := strconv.Atoi(fields[2])
		if firstErr == nil && countErr == nil && count >= leastIDs {
			return first, count
		}
	}
	return 0, 0
}

func (m mapping) apply(pid int) error {
	var arguments []string
	for _, number := range []int{pid, 0, m.own, 1, 1, m.first, m.count} {
		arguments = append(arguments, strconv.Itoa(number))
	}
	cmd := exec.Command(m.program, arguments...)
	cmd.Env = []string{"LC_ALL=C"}
	if output, err := cmd.CombinedOutput(); err != nil {
		return fmt.Errorf("%s: %w: %s", m.program, err, bytes.TrimSpace(output))
	}
	return nil
}

// handshake reports that the namespace exists, and waits for its ids. Only a program that is executed afterwards gets the
// capabilities of root. Its arguments are the two file descriptors.
const handshake = `echo >&%[1]d && read -r _ <&%[2]d && exec "$@" %[1]d>&- %[2]d<&-`

// Start is [exec.Cmd.Start], for an ordinary user in a new user namespace. After an error, the command's Stderr may contain
// the reason.
//
// A launcher is the beginning of a command line that runs outside the namespace. It must execute the rest in its own
// process, with its file descriptors, as "systemd-run --scope" does.
func Start(cmd *exec.Cmd, launcher ...string) error {
	if os.Geteuid() == 0 {
		if err := wrap(cmd, launcher); err != nil {
			return err
		}
		return cmd.Start()
	}
	all, err := mappings()
	if err != nil {
		return err
	}
	descriptor := 3 + len(cmd.ExtraFiles)
	script := fmt.Sprintf(handshake, descriptor, descriptor+1)
	if err := wrap(cmd, slices.Concat(launcher, []string{"unshare", "--user", "--", "/bin/sh", "-c", script, "sh"})); err != nil {
		return err
	}
	entered, reportsEntered, err := os.Pipe()
	if err != nil {
		return err
	}
	defer entered.Close()
	awaitsMapped, mapped, err := os.Pipe()
	if err != nil {
		return errors.Join(err, reportsEntered.Close())
	}
	defer mapped.Close()

	cmd.ExtraFiles = append(cmd.ExtraFiles, reportsEntered, awaitsMapped)
	err = cmd.Start()
	reportsEntered.Close()
	awaitsMapped.Close()
	if err != nil {
		return err
	}
	if err := mapIDs(cmd.Process.Pid, all, entered, mapped); err != nil {
		mapped.Close() // This ends the shell.
		_ = cmd.Wait()
		return err
	}
	return nil
}

// wrap makes a command the last arguments of another one.
func wrap(cmd *exec.Cmd, outer []string) error {
	if len(outer) == 0 {
		return nil
	}
	path, err := exec.LookPath(outer[0])
	if err != nil {
		return err
	}
	cmd.Args = slices.Concat(outer, []string{cmd.Path}, cmd.Args[1:])
	cmd.Path = path
	return nil
}

func mapIDs(pid int, all []mapping, entered, mapped *os.File) error {
	if _, err := entered.Read(make([]byte, 1)); err != nil {
		return errors.New("no user namespace was created")
	}
	for _, m := range all {
		if err := m.apply(pid); err != nil {
			return err
		}
	}
	_, err := mapped.WriteString("\n")
	return err
}
