package host

import (
	"bytes"
	"errors"
	"fmt"
	"os"
	"path"
	"slices"
	"strconv"

	"golang.org/x/sys/unix"

	"github.com/strongroom/strongroom/internal/catalogue/secrets"
)

// Processes implements Host.
func (l *LiveHost) Processes() ([]ProcessSummary, error) {
	v, err := l.processes.get(l.readProcesses)
	return slices.Clone(v), err
}

func (l *LiveHost) readProcesses() ([]ProcessSummary, error) {
	proc, pids, err := l.openProc()
	if err != nil {
		return nil, err
	}
	defer proc.close()
	out := make([]ProcessSummary, 0, 32)
	names := map[string]string{}
	for _, pid := range pids {
		p, ok, err := proc.summary(pid, names)
		if err != nil {
			p.Unreadable = err.Error()
		}
		if ok {
			out = append(out, p)
		}
	}
	return out, nil
}

// procDir reads files of many processes. It holds /proc open, since resolving each path from the root
// twice, as ReadFile does, would cost more than the reading; and it has one buffer for all.
type procDir struct {
	fd  int
	buf []byte
}

// openProc opens /proc and lists the process ids in it.
func (l *LiveHost) openProc() (*procDir, []int, error) {
	fd, err := l.open("open", "/proc", unix.O_RDONLY|unix.O_DIRECTORY)
	if err != nil {
		return nil, nil, err
	}
	listing, err := unix.Openat(fd, ".", unix.O_RDONLY|unix.O_DIRECTORY|unix.O_CLOEXEC, 0)
	if err != nil {
		unix.Close(fd)
		return nil, nil, fmt.Errorf("cannot list /proc: %w", err)
	}
	f := os.NewFile(uintptr(listing), "/proc")
	defer f.Close()
	names, err := f.Readdirnames(-1)
	if err != nil {
		unix.Close(fd)
		return nil, nil, fmt.Errorf("cannot list /proc: %w", err)
	}
	var pids []int
	for _, name := range names {
		if pid, err := strconv.Atoi(name); err == nil && pid > 0 {
			pids = append(pids, pid)
		}
	}
	slices.Sort(pids)
	return &procDir{fd: fd, buf: make([]byte, 16<<10)}, pids, nil
}

func (d *procDir) close() { unix.Close(d.fd) }

// read gives a file of a process. The bytes are valid until the next read.
func (d *procDir) read(pid int, name string) ([]byte, error) {
	fd, err := unix.Openat(d.fd, strconv.Itoa(pid)+"/"+name, unix.O_RDONLY|unix.O_CLOEXEC|unix.O_NOFOLLOW, 0)
	if err != nil {
		return nil, fmt.Errorf("%s: %w", name, err)
	}
	defer unix.Close(fd)
	for n := 0; ; {
		if n == len(d.buf) {
			if n >= MaxFile {
				return nil, fmt.Errorf("%s: %w", name, ErrTooLarge)
			}
			d.buf = append(d.buf, make([]byte, n)...)
		}
		m, err := unix.Read(fd, d.buf[n:])
		switch {
		case errors.Is(err, unix.EINTR):
		case err != nil:
			return nil, fmt.Errorf("%s: %w", name, err)
		case m == 0:
			return d.buf[:n], nil
		default:
			n += m
		}
	}
}

// gone reports whether a process ended while it was read.
func gone(err error) bool { return errors.Is(err, unix.ENOENT) || errors.Is(err, unix.ESRCH) }

// summary reads one process. ok is false for kernel threads and processes that have ended, and true with an error, since the
// process exists.
func (d *procDir) summary(pid int, names map[string]string) (ProcessSummary, bool, error) {
	p := ProcessSummary{PID: pid}
	b, err := d.read(pid, "stat")
	if err != nil {
		return p, !gone(err), err
	}
	stat, err := parseStat(b)
	if err != nil {
		return p, true, fmt.Errorf("stat: %w", err)
	}
	if stat.kernelThread || stat.dead {
		return p, false, nil
	}
	p.Name, p.Parent = stat.name, stat.parent
	if b, err = d.read(pid, "status"); err != nil {
		return p, !gone(err), err
	}
	if p.UID, err = effectiveUID(b); err != nil {
		return p, true, fmt.Errorf("status: %w", err)
	}
	if b, err = d.read(pid, "cgroup"); err != nil {
		return p, !gone(err), err
	}
	if p.ControlGroup, err = parseControlGroup(b); err != nil {
		return p, true, fmt.Errorf("cgroup: %w", err)
	}
	if b, err = d.read(pid, "cmdline"); err != nil {
		return p, !gone(err), err
	}
	p.Secrets, p.InCommand = argumentSecrets(splitZero(b)), secrets.InArguments(b)
	if b, err = d.read(pid, "environ"); err != nil {
		return p, !gone(err), err
	}
	p.Environment = environmentNames(b, names)
	p.Secrets = append(p.Secrets, environmentSecrets(b)...)
	return p, true, nil
}

// stat is the part of /proc/PID/stat that is used.
type stat struct {
	name         string
	parent       int
	kernelThread bool
	dead         bool
}

// parseStat reads "pid (name) state ppid pgrp session tty tpgid flags …". The name may hold blanks and
// parentheses, so it ends at the last one.
func parseStat(b []byte) (stat, error) {
	const kthread = 0x00200000 // PF_KTHREAD of the kernel's sched.h; execve clears it
	begin, end := bytes.IndexByte(b, '('), bytes.LastIndexByte(b, ')')
	if begin < 0 || end < begin {
		return stat{}, errors.New("no name in parentheses")
	}
	fields := bytes.Fields(b[end+1:])
	if len(fields) < 7 || len(fields[0]) != 1 {
		return stat{}, errors.New("too few fields")
	}
	parent, err := strconv.Atoi(string(fields[1]))
	if err != nil {
		return stat{}, fmt.Errorf("parent: %w", err)
	}
	flags, err := strconv.ParseUint(string(fields[6]), 10, 64)
	if err != nil {
		return stat{}, fmt.Errorf("flags: %w", err)
	}
	return stat{
		name: printable(b[begin+1 : end]), parent: parent,
		kernelThread: flags&kthread != 0, dead: bytes.ContainsAny(fields[0], "ZXx"),
	}, nil
}

// effectiveUID reads the second id of the row Uid of /proc/PID/status.
func effectiveUID(b []byte) (uint64, error) {
	for line := range bytes.Lines(b) {
		if rest, ok := bytes.CutPrefix(line, []byte("Uid:")); ok {
			if ids := bytes.Fields(rest); len(ids) == 4 {
				return strconv.ParseUint(string(ids[1]), 10, 32)
			}
		}
	}
	return 0, errors.New("no row Uid with four ids")
}

// argumentSecrets finds secrets on a command line, where every process of the machine can read them: tokens by their format,
// and the secrets that the CLI of Vault and OpenBao accepts as arguments.
func argumentSecrets(arguments [][]byte) []string {
	var out []string
	verb := ""
	for i, a := range arguments {
		what := ""
		switch {
		case secrets.HoldsToken(a):
			what = "a Vault token"
		case verb != "" && secrets.TakesValue(string(arguments[i-1])): // -method userpass
		case verb == "unseal" && len(a) > 0 && a[0] != '-':
			what = "an unseal key"
		case verb == "login" && (bytes.HasPrefix(a, []byte("password=")) || bytes.HasPrefix(a, []byte("token="))):
			what = "a password"
		case verb == "login" && len(a) > 0 && a[0] != '-' && !bytes.ContainsRune(a, '='):
			what = "a token"
		}
		if what != "" {
			out = append(out, fmt.Sprintf("argument %d: %s", i, what))
		}
		if i == 0 {
			continue
		}
		if program := path.Base(string(arguments[0])); (program == "vault" || program == "bao") && (string(a) == "unseal" || string(a) == "login") {
			verb = string(a)
		}
	}
	return out
}

// environmentSecrets finds tokens in the values of variables, whatever the variables are called.
func environmentSecrets(environ []byte) []string {
	if !secrets.HoldsToken(environ) {
		return nil
	}
	var out []string
	for _, item := range splitZero(environ) {
		if name, value, ok := bytes.Cut(item, []byte{'='}); ok && secrets.HoldsToken(value) {
			out = append(out, "environment "+redactText(printable(name))+": a Vault token")
		}
	}
	return out
}
