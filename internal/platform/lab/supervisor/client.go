package supervisor

import (
	"bufio"
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"syscall"
	"time"

	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/base/wait"
	"github.com/strongroom/strongroom/internal/platform/lab/imagelab"
	"github.com/strongroom/strongroom/internal/vault/variables"
)

// downTimeout is enough, since machines are killed and not shut down.
const downTimeout = 30 * time.Second

// Up starts a supervisor and waits until the lab is up; when ctx ends first, it takes the lab down. The command is a program with its
// arguments, and has to call Serve. A lab whose nodes do not pass or do not join stays up for inspection: then Up returns both status and error.
func Up(ctx context.Context, command []string, dir string, o imagelab.ClusterOptions, progress io.Writer) (*imagelab.Status, error) {
	ends, err := syscall.Socketpair(syscall.AF_UNIX, syscall.SOCK_STREAM|syscall.SOCK_CLOEXEC, 0)
	if err != nil {
		return nil, fmt.Errorf("create a socket pair: %w", err)
	}
	ours, theirs := os.NewFile(uintptr(ends[0]), "supervisor"), os.NewFile(uintptr(ends[1]), "up")
	conn, err := net.FileConn(ours)
	ours.Close()
	if err != nil {
		theirs.Close()
		return nil, fmt.Errorf("use a socket pair: %w", err)
	}
	defer conn.Close()
	cmd := Command(command, variables.OnlyLicense(os.Environ()))
	cmd.ExtraFiles = []*os.File{theirs} // inherited
	err = cmd.Start()
	theirs.Close()
	if err != nil {
		return nil, fmt.Errorf("start the lab's supervisor: %w", err)
	}
	go cmd.Wait() // reaps it if it exits first
	if err := json.NewEncoder(conn).Encode(upRequest{dir, o}); err != nil {
		return nil, fmt.Errorf("send the options to the lab's supervisor: %w", err)
	}
	// When interrupted, end the request and wait until the lab is down.
	stop := context.AfterFunc(ctx, func() {
		conn.(*net.UnixConn).CloseWrite()
		conn.SetReadDeadline(time.Now().Add(downTimeout))
	})
	last, err := readReplies(conn, progress)
	if !stop() {
		drain(conn)
		return nil, context.Cause(ctx)
	}
	if err != nil {
		return nil, hints.With(fmt.Errorf("the lab's supervisor exited, and the lab is down: %w", err), "see "+filepath.Join(dir, LogName)+", then remove the lab's files with `imagebuild lab remove`")
	}
	if last.Status == nil {
		return nil, last.err()
	}
	if err := json.NewEncoder(conn).Encode(Request{Verb: "stay"}); err != nil {
		return nil, fmt.Errorf("the lab's supervisor exited: %w", err)
	}
	return &last.Status.Status, last.err()
}

// Command prepares the background process, which gets no signals of the terminal. It outlives its caller, so the
// environment must not contain a token.
func Command(argv, environment []string) *exec.Cmd {
	cmd := exec.Command(argv[0], argv[1:]...)
	cmd.Env = environment
	cmd.SysProcAttr = &syscall.SysProcAttr{Setsid: true}
	return cmd
}

// Do is [Send] for a request that names at most a node.
func Do(ctx context.Context, dir string, verb Verb, node string, progress io.Writer) (Reply, error) {
	return Send(ctx, dir, Request{Verb: verb, Node: node}, progress)
}

// Send sends a request to the supervisor of a state directory. Progress messages go to the writer.
func Send(ctx context.Context, dir string, r Request, progress io.Writer) (Reply, error) {
	conn, err := dial(dir)
	if err != nil {
		return Reply{}, err
	}
	defer conn.Close()
	stop := context.AfterFunc(ctx, func() { conn.SetDeadline(time.Now()) })
	defer stop()
	if err := json.NewEncoder(conn).Encode(withEarlierFields(r)); err != nil {
		return Reply{}, fmt.Errorf("connect to the lab: %w", err)
	}
	last, err := readReplies(conn, progress)
	if ctx.Err() != nil {
		return Reply{}, context.Cause(ctx)
	}
	if err != nil {
		return Reply{}, fmt.Errorf("the lab is down: %w", err)
	}
	return last, cmp.Or(last.err(), checkUnderstood(r.Verb, last))
}

// TakeDown terminates a lab, or removes the files of a crashed one, and waits until they are removed.
func TakeDown(ctx context.Context, dir string) error {
	_, err := Do(ctx, dir, Down, "", io.Discard)
	requested := err == nil || hasHungUp(err)
	if !requested && !errors.Is(err, ErrNoLab) {
		return err
	}
	deadline := time.Now().Add(downTimeout)
	for range wait.Every(20 * time.Millisecond).Attempts(ctx) {
		var running *RunningError
		switch err := Clean(dir); {
		case requested && errors.Is(err, ErrNoLab):
			// The supervisor removes its lock file first. The directory may be gone by now, or belong to a new lab.
			removeIfEmpty(dir)
			return nil
		case !errors.As(err, &running):
			return err
		case time.Now().After(deadline):
			return fmt.Errorf("take the lab down: timeout: %w", err)
		}
	}
	return context.Cause(ctx)
}

// hasHungUp reports whether the supervisor closed the connection without a reply, as it does when it ends.
func hasHungUp(err error) bool {
	return errors.Is(err, io.EOF) || errors.Is(err, syscall.EPIPE) || errors.Is(err, syscall.ECONNRESET)
}

// readReplies writes progress messages to the writer, and returns the last reply.
func readReplies(conn io.Reader, progress io.Writer) (Reply, error) {
	decoder := json.NewDecoder(bufio.NewReader(conn))
	for {
		var r Reply
		if err := decoder.Decode(&r); err != nil {
			return Reply{}, err
		}
		if r.Line == "" {
			return r, nil
		}
		io.WriteString(progress, r.Line)
	}
}

// drain waits until the other side has closed the connection.
func drain(conn io.Reader) { io.Copy(io.Discard, conn) }

func (r Reply) err() error {
	if r.Error == "" {
		return nil
	}
	return errors.New(r.Error)
}
