package image

import (
	"bufio"
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"log/slog"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"time"

	"github.com/strongroom/strongroom/internal/base/filelock"
	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/base/userns"
)

// toolPath replaces PATH for host tools: that of an ordinary user often lacks sbin.
const toolPath = "/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin"

// The work directory has the same path in every sandbox, because apt, mmdebstrap and other tools give a meaning to
// characters that a user's paths may contain. Its parent exists on every host, and holds nothing that a bake needs.
const (
	workParent = "/dev/shm"
	workDir    = workParent + "/strongroom"
)

// sandbox is a mount, a PID and a UTS namespace, for an ordinary user also a user namespace, with a tmpfs as work directory. The namespaces exist as
// long as the keeper process. When it exits, the kernel kills every process in the PID namespace and frees the mounts, so that nothing remains on
// the host.
type sandbox struct {
	keeper *exec.Cmd
	pipe   io.WriteCloser // the keeper exits when it is closed, also because this process was killed
	files  *os.Root       // the work directory as seen from outside; not for paths in the tree, whose links would resolve here
	log    *slog.Logger
	ended  chan error
	onDisk *diskWork // nil for a work directory in memory
	closed bool
}

// openSandbox starts the keeper and mounts the work directory.
func openSandbox(cacheDir string, need int64, log *slog.Logger) (*sandbox, error) {
	if os.Geteuid() != 0 {
		if err := requireSubordinateIDs(); err != nil {
			return nil, err
		}
	}
	b := &sandbox{log: log, ended: make(chan error, 1)}
	// The keeper is cat: its echo signals that the namespaces are ready, and it exits at end of file.
	b.keeper = exec.Command("unshare", "--mount", "--pid", "--uts", "--fork", "--kill-child", "--mount-proc", "--", "cat")
	b.keeper.Env = toolEnvironment()
	b.keeper.SysProcAttr = ownProcessGroup() // not interrupted by Ctrl-C in the terminal, which this process handles
	var stderr bytes.Buffer
	b.keeper.Stderr = &stderr
	in, err := b.keeper.StdinPipe()
	if err != nil {
		return nil, err
	}
	out, err := b.keeper.StdoutPipe()
	if err != nil {
		return nil, err
	}
	b.pipe = in
	refused := func(err error) error {
		output := firstOf(stderr.String(), err.Error())
		return hints.With(fmt.Errorf("cannot create the namespaces of the sandbox: %s", output), namespaceHint(output))
	}
	err = userns.Start(b.keeper)
	if err != nil && b.keeper.Process == nil {
		return nil, fmt.Errorf("cannot start unshare: %w", err)
	}
	if err != nil {
		return nil, refused(err)
	}
	if _, err = io.WriteString(in, "ready\n"); err == nil {
		_, err = bufio.NewReader(out).ReadString('\n')
	}
	if err != nil {
		in.Close()
		b.keeper.Wait()
		return nil, refused(err)
	}
	go func() { b.ended <- b.keeper.Wait() }()
	if err := b.openWork(cacheDir, need); err != nil {
		return nil, errors.Join(err, b.close())
	}
	// Packages and provisioners write the host's name into their files. This one resolves everywhere.
	if err := b.run(b.command(context.Background(), "hostname", "localhost")); err != nil {
		return nil, errors.Join(err, b.close())
	}
	return b, nil
}

// openWork mounts the work directory as a tmpfs, or creates it on disk if there is not enough memory.
func (b *sandbox) openWork(cacheDir string, need int64) (err error) {
	b.sweepWork(cacheDir)
	from := "/"
	source := []string{"-t", "tmpfs", "-o", fmt.Sprintf("mode=0755,size=%d", 4*need), "strongroom"}
	if have := memoryAvailable(); have < need {
		b.log.Warn("not enough memory for the work directory, using the disk", "available_mib", have>>20, "wanted_mib", need>>20)
		if b.onDisk, err = makeWork(cacheDir); err != nil {
			return fmt.Errorf("cannot create the work directory: %w", err)
		}
		from = b.onDisk.dir
		source = []string{"--no-canonicalize", "--bind", "."}
	}
	// The shell enters the directory first, because it may be below the one that gets covered.
	const script = `cd -- "$1" && shift && mount -t tmpfs -o mode=1777 strongroom ` + workParent + ` && mkdir ` + workDir + ` && mount "$@" ` + workDir
	if err := b.run(b.command(context.Background(), append([]string{"sh", "-c", script, "sh", from}, source...)...)); err != nil {
		return fmt.Errorf("cannot mount the work directory: %w", err)
	}
	b.files, err = os.OpenRoot(fmt.Sprintf("/proc/%d/root%s", b.keeper.Process.Pid, workDir))
	if err != nil {
		return fmt.Errorf("cannot open the work directory: %w", err)
	}
	if err := b.files.Mkdir("tmp", 0o777); err != nil {
		return err
	}
	return b.files.Chmod("tmp", os.ModeSticky|0o777) // independent of the umask: apt uses it as another user
}

// path returns the absolute path of a file in the work directory, for the command line of a tool.
func (b *sandbox) path(elem ...string) string {
	return filepath.Join(append([]string{workDir}, elem...)...)
}

// command returns a command that runs a host tool in the sandbox. Cancelling ctx kills its whole process group.
func (b *sandbox) command(ctx context.Context, argv ...string) *exec.Cmd {
	pid := b.keeper.Process.Pid
	args := []string{"--target", fmt.Sprint(pid), "--mount", "--uts", fmt.Sprintf("--pid=/proc/%d/ns/pid_for_children", pid)}
	if os.Geteuid() != 0 {
		args = append(args, "--user")
	}
	args = append(args, "--", "sh", "-c", withUmask, "sh")
	cmd := exec.CommandContext(ctx, "nsenter", append(args, argv...)...)
	cmd.Env = append(toolEnvironment(), "TMPDIR="+b.path("tmp"))
	cmd.SysProcAttr = ownProcessGroup()
	cmd.Cancel = func() error { return killProcessGroup(cmd.Process) }
	cmd.WaitDelay = 5 * time.Second
	return cmd
}

// withUmask sets a fixed umask, so that file modes in the image do not depend on the user.
const withUmask = `umask 022 && exec "$@"`

// chroot returns a command that runs in the sandbox with a directory of the work directory as its root.
func (b *sandbox) chroot(ctx context.Context, tree string, argv ...string) *exec.Cmd {
	cmd := b.command(ctx, append([]string{"chroot", b.path(tree)}, argv...)...)
	cmd.Env = toolEnvironment()
	return cmd
}

// install writes a file into a tree, with the directories above it. All modes are independent of the user's umask.
func (b *sandbox) install(ctx context.Context, tree, name string, content []byte) error {
	cmd := b.chroot(ctx, tree, "install", "-D", "--mode=0644", "/dev/stdin", name)
	cmd.Stdin = bytes.NewReader(content)
	return b.run(cmd)
}

// run runs a command and logs its output. An error includes the last lines of it.
func (b *sandbox) run(cmd *exec.Cmd) error {
	out := &tail{log: b.log, name: toolName(cmd)}
	if cmd.Stdout == nil {
		cmd.Stdout = out
	}
	cmd.Stderr = out
	b.log.Debug("running", "tool", toolName(cmd), "arguments", cmd.Args[1:])
	err := cmd.Run()
	out.flush()
	if err == nil {
		return nil
	}
	return &toolError{Tool: toolName(cmd), Output: out.text(), Err: err}
}

// output runs a command and returns its standard output.
func (b *sandbox) output(cmd *exec.Cmd) ([]byte, error) {
	var out bytes.Buffer
	cmd.Stdout = &out
	err := b.run(cmd)
	return out.Bytes(), err
}

// close terminates the keeper, and with it everything in the sandbox.
func (b *sandbox) close() error {
	if b.closed {
		return nil
	}
	b.closed = true
	var err error
	if b.onDisk != nil {
		err = errors.Join(
			b.run(b.command(context.Background(), "umount", "--lazy", workParent)),                       // with all mounts below it
			b.run(b.command(context.Background(), "rm", "-rf", "--one-file-system", "--", b.onDisk.dir)), // in the sandbox, see sweepWork
			b.onDisk.lock.Close(),
		)
	}
	if b.files != nil {
		b.files.Close()
	}
	b.pipe.Close()
	select {
	case <-b.ended:
	case <-time.After(5 * time.Second):
		b.keeper.Process.Kill()
		<-b.ended
	}
	return err
}

const (
	workPrefix    = "work-"
	newWorkPrefix = "new-" + workPrefix // not locked yet
)

// diskWork is a work directory in the cache.
type diskWork struct {
	dir  string
	lock *os.File
}

// makeWork creates a work directory on disk, with its lock. Another bake removes those that are not locked, so it has its name only afterwards.
func makeWork(cacheDir string) (*diskWork, error) {
	unnamed, err := os.MkdirTemp(cacheDir, newWorkPrefix)
	if err != nil {
		return nil, err
	}
	lock, err := os.Open(unnamed)
	if err != nil {
		return nil, err
	}
	dir := filepath.Join(cacheDir, strings.TrimPrefix(filepath.Base(unnamed), "new-"))
	err = errors.Join(filelock.Try(lock), removeACLs(unnamed))
	if err := errors.Join(err, os.Chmod(unnamed, 0o755), os.Rename(unnamed, dir)); err != nil { // 0755 for users of the tree
		return nil, errors.Join(err, lock.Close(), os.Remove(unnamed))
	}
	return &diskWork{dir, lock}, nil
}

// withPrefix returns the paths in a directory whose names have a prefix. Unlike filepath.Glob, it takes the directory's path literally.
func withPrefix(dir, prefix string) []string {
	names, _ := fs.Glob(os.DirFS(dir), prefix+"*") // The pattern is valid.
	for i, name := range names {
		names[i] = filepath.Join(dir, name)
	}
	return names
}

// abandonedWork returns the work directories of killed bakes, locked.
func abandonedWork(cacheDir string) []*os.File {
	var abandoned []*os.File
	for _, dir := range withPrefix(cacheDir, workPrefix) {
		f, err := os.Open(dir)
		if err != nil {
			continue // removed by another bake
		}
		if filelock.Try(f) != nil {
			f.Close()
			continue
		}
		abandoned = append(abandoned, f)
	}
	return abandoned
}

// sweepWork removes work directories of killed bakes from the disk.
func (b *sandbox) sweepWork(cacheDir string) {
	for _, dir := range withPrefix(cacheDir, newWorkPrefix) {
		if info, err := os.Stat(dir); err == nil && time.Since(info.ModTime()) > time.Hour {
			_ = os.Remove(dir)
		}
	}
	for _, dir := range abandonedWork(cacheDir) {
		// In the sandbox, because files of the tree belong to subordinate ids, which an ordinary user cannot remove.
		if err := b.run(b.command(context.Background(), "rm", "-rf", "--one-file-system", "--", dir.Name())); err != nil {
			b.log.Warn("cannot remove the work directory of a killed bake", "directory", dir.Name(), "error", err)
		}
		dir.Close()
	}
}

// toolEnvironment returns a fixed environment with the caller's proxy settings.
func toolEnvironment() []string {
	return append([]string{"PATH=" + toolPath, "LC_ALL=C.UTF-8", "TZ=UTC", "HOME=/root", "DEBIAN_FRONTEND=noninteractive"}, proxyEnvironment()...)
}

// toolName returns the program of a sandboxed command without nsenter, sh and chroot.
func toolName(cmd *exec.Cmd) string {
	for i, a := range cmd.Args {
		if a != "--" {
			continue
		}
		rest := cmd.Args[i+1:]
		if len(rest) > 4 && rest[2] == withUmask {
			rest = rest[4:]
		}
		if len(rest) > 2 && rest[0] == "chroot" {
			rest = rest[2:]
		}
		if len(rest) > 0 {
			return filepath.Base(rest[0])
		}
	}
	return filepath.Base(cmd.Path)
}

// firstOf returns the first text that is not blank, trimmed.
func firstOf(texts ...string) string {
	for _, t := range texts {
		if t = strings.TrimSpace(t); t != "" {
			return t
		}
	}
	return ""
}
