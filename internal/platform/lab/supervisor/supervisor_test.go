package supervisor

import (
	"bufio"
	"bytes"
	"context"
	"errors"
	"io"
	"io/fs"
	"log/slog"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/node/reference"
	"github.com/strongroom/strongroom/internal/platform/lab/drill"
	"github.com/strongroom/strongroom/internal/platform/lab/imagelab"
	"github.com/strongroom/strongroom/internal/testkit/eventually"
	"github.com/strongroom/strongroom/internal/testkit/must"
)

// The test program is the supervisor too, of a lab without machines.
func TestMain(m *testing.M) {
	if len(os.Args) == 2 && os.Args[1] == "supervise" {
		if err := Serve(newFake); err != nil {
			os.Exit(1)
		}
		os.Exit(0)
	}
	os.Exit(m.Run())
}

// fake is a lab that boots at once, or fails as the name of its image says.
type fake struct {
	drill.Site // no test of this package gets as far as using it
	o          imagelab.ClusterOptions
	mu         sync.Mutex
	cut        map[string]bool
}

func (*fake) Access() imagelab.Access { return imagelab.Access{} }

func newFake(_ context.Context, o imagelab.ClusterOptions) (Lab, error) {
	if o.Image == "absent" {
		return nil, hints.With(errors.New("no image at absent"), "bake it")
	}
	if err := os.WriteFile(filepath.Join(o.Dir, "disk.qcow2"), []byte("secret"), 0o600); err != nil {
		return nil, err
	}
	return &fake{o: o, cut: map[string]bool{}}, nil
}

func (f *fake) Up(ctx context.Context) error {
	f.o.Log.Info("booting", "node", "node-1")
	switch f.o.Image {
	case "slow":
		<-ctx.Done()
		return context.Cause(ctx)
	case "unfit":
		return errors.New("no node's verdict is pass")
	}
	return nil
}

func (f *fake) Status(context.Context) imagelab.Status {
	f.mu.Lock()
	defer f.mu.Unlock()
	s := imagelab.Status{Image: f.o.Image}
	for _, name := range f.Names() {
		n := imagelab.NodeStatus{Name: name, State: "running", Role: "follower", API: "127.0.0.1:1" + name[5:]}
		if f.cut[name] {
			n.State = "cut"
		}
		if name == "node-2" {
			n.Role = "leader"
		}
		s.Nodes = append(s.Nodes, n)
	}
	return s
}

func (f *fake) set(name string, cut bool) error {
	f.mu.Lock()
	defer f.mu.Unlock()
	if !slices.Contains(f.Names(), name) {
		return &imagelab.UnknownNodeError{Name: name, Known: f.Names()}
	}
	f.cut[name] = cut
	return nil
}

func (f *fake) Names() []string        { return []string{"node-1", "node-2"} }
func (f *fake) Cut(name string) error  { return f.set(name, true) }
func (f *fake) Heal(name string) error { return f.set(name, false) }
func (f *fake) Kill(name string) error { return &imagelab.DownError{Name: name} }
func (f *fake) Keys() imagelab.Keys {
	return imagelab.Keys{RootToken: reference.NewSecret([]byte("root"))}
}
func (f *fake) CA() []byte   { return []byte("an authority") }
func (f *fake) Close() error { return nil }
func (f *fake) Start(_ context.Context, name string) error {
	f.o.Log.Info("booting", "node", name)
	return nil
}
func (f *fake) Replace(context.Context, string) error  { return nil }
func (f *fake) PowerOff(context.Context, string) error { return nil }

func command(t *testing.T) []string {
	t.Helper()
	program, err := os.Executable()
	if err != nil {
		t.Fatal(err)
	}
	return []string{program, "supervise"}
}

// labDir is a directory for a lab, whose path is longer than that of a socket may be.
func labDir(t *testing.T) string {
	t.Helper()
	dir := filepath.Join(t.TempDir(), strings.Repeat("long", 30), "lab")
	t.Cleanup(func() { TakeDown(context.Background(), dir) })
	return dir
}

func bringUp(t *testing.T, dir string) {
	t.Helper()
	var progress bytes.Buffer
	status, err := Up(t.Context(), command(t), dir, imagelab.ClusterOptions{Image: "fit"}, &progress)
	if err != nil || status == nil || len(status.Nodes) != 2 {
		t.Fatalf("status %+v, error %v", status, err)
	}
	if !strings.Contains(progress.String(), "msg=booting node=node-1") {
		t.Errorf("progress %q", progress.String())
	}
}

func requireGone(t *testing.T, dir string) {
	t.Helper()
	if entries, err := os.ReadDir(dir); !errors.Is(err, fs.ErrNotExist) {
		t.Errorf("left behind in %s: %v, %v", dir, entries, err)
	}
}

func TestLifecycle(t *testing.T) {
	dir := labDir(t)
	bringUp(t, dir)
	if info, err := os.Stat(dir); err != nil || info.Mode().Perm() != 0o700 {
		t.Errorf("the directory has mode %v, %v; others must not read it", info.Mode(), err)
	}
	if _, err := Up(t.Context(), command(t), dir, imagelab.ClusterOptions{Image: "fit"}, io.Discard); err == nil || !strings.Contains(err.Error(), "a lab is up in") {
		t.Errorf("a second lab in the same place: %v", err)
	}
	if _, err := Do(t.Context(), dir, Cut, "node-1", io.Discard); err != nil {
		t.Fatal(err)
	}
	reply, err := Do(t.Context(), dir, Status, "", io.Discard)
	if err != nil || reply.Status.Nodes[0].State != "cut" {
		t.Errorf("status %+v, %v", reply.Status, err)
	}
	if _, err := Do(t.Context(), dir, Heal, "", io.Discard); err != nil {
		t.Error(err)
	}
	if reply, err := Do(t.Context(), dir, Status, "", io.Discard); err != nil || reply.Status.Nodes[0].State != "running" {
		t.Errorf("after heal: status %+v, %v", reply.Status, err)
	}
	var progress bytes.Buffer
	if _, err := Do(t.Context(), dir, Start, "node-2", &progress); err != nil || !strings.Contains(progress.String(), "booting") {
		t.Errorf("start: %v, progress %q", err, progress.String())
	}
	for verb, want := range map[Verb]string{Kill: "node-1 is not running", "dance": "unsupported request"} {
		if _, err := Do(t.Context(), dir, verb, "node-1", io.Discard); err == nil || !strings.Contains(hints.Render(err), want) {
			t.Errorf("%s: %v, want %q", verb, err, want)
		}
	}
	if _, err := Do(t.Context(), dir, Cut, "node-9", io.Discard); err == nil || !strings.Contains(err.Error(), "want one of node-1, node-2") {
		t.Errorf("unknown node: %v", err)
	}
	reply, err = Do(t.Context(), dir, Env, "", io.Discard)
	if err != nil || reply.Env.Address != "https://127.0.0.1:12" || reply.Env.Token != "root" {
		t.Errorf("environment %+v, %v; want the leader's", reply.Env, err)
	}
	if content, err := os.ReadFile(reply.Env.CA); err != nil || string(content) != "an authority" {
		t.Errorf("authority %q, %v", content, err)
	}
	if err := TakeDown(t.Context(), dir); err != nil {
		t.Fatal(err)
	}
	requireGone(t, dir)
	if err := TakeDown(t.Context(), dir); !errors.Is(err, ErrNoLab) {
		t.Errorf("down without a lab: %v", err)
	}
	if _, err := Do(t.Context(), dir, Status, "", io.Discard); !errors.Is(err, ErrNoLab) {
		t.Errorf("status without a lab: %v", err)
	}
}

// A killed supervisor leaves files. The next command recognises that, and the next up or down removes them.
func TestCrash(t *testing.T) {
	for name, after := range map[string]func(string) error{
		"down": func(dir string) error { return TakeDown(t.Context(), dir) },
		"up": func(dir string) error {
			bringUp(t, dir)
			return TakeDown(t.Context(), dir)
		},
	} {
		t.Run(name, func(t *testing.T) {
			dir := labDir(t)
			bringUp(t, dir)
			pid := lockOwner(dir)
			if pid < 2 {
				t.Fatalf("process %d", pid)
			}
			if err := syscall.Kill(pid, syscall.SIGKILL); err != nil {
				t.Fatal(err)
			}
			eventually.True(t, "the killed lab is reported as down", 10*time.Second, func() bool {
				_, err := Do(t.Context(), dir, Status, "", io.Discard)
				return errors.Is(err, ErrNoLab)
			})
			if _, err := os.Stat(filepath.Join(dir, "disk.qcow2")); err != nil {
				t.Fatalf("the test proves nothing: %v", err)
			}
			if err := after(dir); err != nil {
				t.Fatal(err)
			}
			requireGone(t, dir)
		})
	}
}

func TestTerminated(t *testing.T) {
	dir := labDir(t)
	bringUp(t, dir)
	if err := syscall.Kill(lockOwner(dir), syscall.SIGTERM); err != nil {
		t.Fatal(err)
	}
	eventually.Within(10*time.Second, func() bool {
		_, err := os.Stat(dir)
		return errors.Is(err, fs.ErrNotExist)
	})
	requireGone(t, dir)
}

// The test is a supervisor that loses the processor between the removal of its lock file and that of its directory.
func TestDownLeavesNoEmptyDirectory(t *testing.T) {
	dir := labDir(t)
	s := must.Get(lockState(dir))
	defer s.lock.Close()
	listener := must.Get(listen(dir))
	defer listener.Close()
	go func() {
		conn := must.Get(listener.Accept())
		defer conn.Close()
		must.Do(receive(bufio.NewReader(conn), &Request{}))
		must.Do(s.clear())
		must.Do(os.Remove(s.lock.Name()))
		must.Do(newReplyWriter(conn).send(Reply{Done: true}))
	}()
	must.NoError(t, TakeDown(t.Context(), dir))
	requireGone(t, dir)
}

// The test is a supervisor that another down has just ended, so that it does not answer.
func TestDownSucceedsIfTheSupervisorEndsWithoutAnAnswer(t *testing.T) {
	dir := labDir(t)
	s := must.Get(lockState(dir))
	listener := must.Get(listen(dir))
	defer listener.Close()
	go func() {
		must.Get(listener.Accept()).Close()
		must.Do(s.remove())
	}()
	must.NoError(t, TakeDown(t.Context(), dir))
	requireGone(t, dir)
}

func TestDownEndsALabWhoseLockFileWasDeleted(t *testing.T) {
	dir := labDir(t)
	bringUp(t, dir)
	must.NoError(t, os.Remove(filepath.Join(dir, lockName)))
	must.NoError(t, TakeDown(t.Context(), dir))
	eventually.True(t, "the lab is down", 10*time.Second, func() bool {
		_, err := Do(t.Context(), dir, Status, "", io.Discard)
		return errors.Is(err, ErrNoLab)
	})
}

func TestDownKeepsALinkToTheDirectoryAndEmptiesItsTarget(t *testing.T) {
	target := t.TempDir()
	link := filepath.Join(t.TempDir(), "lab")
	must.NoError(t, os.Symlink(target, link))
	bringUp(t, link)
	must.NoError(t, TakeDown(t.Context(), link))
	if entries, err := os.ReadDir(link); err != nil || len(entries) > 0 {
		t.Errorf("the link leads to %v, %v; want an empty directory", entries, err)
	}
}

// Ctrl-C during up takes everything down before up returns.
func TestInterruptedUp(t *testing.T) {
	dir := labDir(t)
	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	seen := writerFunc(func(p []byte) {
		if bytes.Contains(p, []byte("booting")) {
			cancel()
		}
	})
	if _, err := Up(ctx, command(t), dir, imagelab.ClusterOptions{Image: "slow"}, seen); !errors.Is(err, context.Canceled) {
		t.Errorf("error %v", err)
	}
	requireGone(t, dir)
}

type writerFunc func([]byte)

func (f writerFunc) Write(p []byte) (int, error) { f(p); return len(p), nil }

func TestUpFails(t *testing.T) {
	dir := labDir(t)
	status, err := Up(t.Context(), command(t), dir, imagelab.ClusterOptions{Image: "absent"}, io.Discard)
	if status != nil || err == nil || !strings.Contains(hints.Render(err), "no image at absent\n  hint: ") {
		t.Errorf("status %+v, error %v", status, err)
	}
	if _, err := Do(t.Context(), dir, Status, "", io.Discard); !errors.Is(err, ErrNoLab) {
		t.Errorf("status of a lab that never was: %v", err)
	}
	// A lab whose nodes do not pass stays up for inspection.
	status, err = Up(t.Context(), command(t), dir, imagelab.ClusterOptions{Image: "unfit"}, io.Discard)
	if status == nil || err == nil || !strings.Contains(hints.Render(err), "no node's verdict is pass") {
		t.Errorf("status %+v, error %v", status, err)
	}
	if _, err := Do(t.Context(), dir, Status, "", io.Discard); err != nil {
		t.Errorf("a lab that does not pass: %v", err)
	}
	if err := TakeDown(t.Context(), dir); err != nil {
		t.Error(err)
	}
	requireGone(t, dir)
}

// A directory with something else in it is never emptied.
func TestForeignDirectory(t *testing.T) {
	dir := t.TempDir()
	precious := filepath.Join(dir, "thesis.txt")
	if err := os.WriteFile(precious, nil, 0o600); err != nil {
		t.Fatal(err)
	}
	if _, err := Up(t.Context(), command(t), dir, imagelab.ClusterOptions{Image: "fit"}, io.Discard); err == nil || !strings.Contains(err.Error(), "is not empty, and not the state directory") {
		t.Errorf("error %v", err)
	}
	if err := TakeDown(t.Context(), dir); !errors.Is(err, ErrNoLab) {
		t.Errorf("down: %v", err)
	}
	if _, err := os.Stat(precious); err != nil {
		t.Errorf("it is gone: %v", err)
	}
}

func TestDefaultDir(t *testing.T) {
	t.Setenv("HOME", "/home/somebody")
	for given, want := range map[string]string{
		"": "/home/somebody/.local/state/strongroom/lab", "/var/state": "/var/state/strongroom/lab", "relative": "/home/somebody/.local/state/strongroom/lab",
	} {
		t.Setenv("XDG_STATE_HOME", given)
		if got, err := DefaultDir(); err != nil || got != want {
			t.Errorf("%q: %q, %v", given, got, err)
		}
	}
}

func FuzzReceive(f *testing.F) {
	f.Add([]byte(`{"verb":"kill","node":"node-1"}` + "\n"))
	f.Add([]byte("{}"))
	f.Fuzz(func(t *testing.T, line []byte) {
		f := &fake{cut: map[string]bool{}}
		lab := &imageLab{Lab: f, drills: drill.OnImage(f, "/nowhere", nil), state: &state{dir: "/nowhere"}, progress: newBroadcast()}
		s := server{lab, func(error) {}}
		f.o.Log = slog.New(slog.DiscardHandler)
		var out bytes.Buffer
		s.handle(t.Context(), struct {
			io.Reader
			io.Writer
		}{bytes.NewReader(line), &out})

	})
}
