package supervisor

import (
	"bufio"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"net"
	"os"
	"os/signal"
	"path/filepath"
	"sync"
	"syscall"
	"time"

	"github.com/strongroom/strongroom/internal/base/atomicfile"
	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/platform/lab/drill"
	"github.com/strongroom/strongroom/internal/platform/lab/imagelab"
)

// Lab is implemented by [imagelab.Cluster].
type Lab interface {
	drill.Site
	Up(ctx context.Context) error
	Status(ctx context.Context) imagelab.Status
	Kill(name string) error
	Start(ctx context.Context, name string) error
	Cut(name string) error
	Heal(name string) error
	Replace(ctx context.Context, name string) error
	PowerOff(ctx context.Context, name string) error
	Keys() imagelab.Keys
	CA() []byte
	Close() error
}

// NewLab makes the lab that the supervisor serves.
type NewLab func(ctx context.Context, o imagelab.ClusterOptions) (Lab, error)

// inherited is the descriptor of the connection to `lab up`.
const inherited = 3

// upRequest is the first line that Up sends.
type upRequest struct {
	Dir     string                  `json:"dir"`
	Options imagelab.ClusterOptions `json:"options"`
}

// server is a running supervisor.
type server struct {
	lab      Lab
	drills   *drill.Session
	state    *state
	log      *slog.Logger
	progress *broadcast
	cancel   context.CancelCauseFunc // takes the lab down
	group    sync.WaitGroup
}

// errDown is the reason that is logged after a Down request.
var errDown = errors.New("`lab down` was called")

// Serve runs the supervisor until the lab is taken down. Up starts the process that calls it, with a connection as descriptor 3.
func Serve(newLab NewLab) error {
	var stat syscall.Stat_t
	if err := syscall.Fstat(inherited, &stat); err != nil || stat.Mode&syscall.S_IFMT != syscall.S_IFSOCK {
		return errors.New("`lab supervise` is started by `lab up` only")
	}
	file := os.NewFile(inherited, "up")
	up, err := net.FileConn(file)
	file.Close()
	if err != nil {
		return fmt.Errorf("use the connection to `lab up`: %w", err)
	}
	defer up.Close()
	return serveConnection(up, newLab)
}

func serveConnection(up io.ReadWriter, newLab NewLab) error {
	reader := bufio.NewReader(up)
	out := newReplyWriter(up)
	var o upRequest
	if err := receive(reader, &o); err != nil {
		return fmt.Errorf("read the options of `lab up`: %w", err)
	}
	if err := serve(o, newLab, reader, out); err != nil {
		out.send(Reply{Done: true, Error: err.Error()})
		return err
	}
	return nil
}

func receive(r *bufio.Reader, into any) error {
	line, err := r.ReadBytes('\n')
	if err != nil {
		return err
	}
	return json.Unmarshal(line, into)
}

func serve(o upRequest, newLab NewLab, up *bufio.Reader, out *replyWriter) (err error) {
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM, syscall.SIGHUP)
	defer stop()
	ctx, cancel := context.WithCancelCause(ctx)
	defer cancel(nil)
	s := &server{cancel: cancel}
	if s.state, err = lockState(o.Dir); err != nil {
		return err
	}
	defer func() { err = errors.Join(err, s.state.remove()) }()
	logFile, err := os.OpenFile(filepath.Join(o.Dir, logName), os.O_CREATE|os.O_WRONLY|os.O_APPEND, 0o600)
	if err != nil {
		return fmt.Errorf("open the lab's log: %w", err)
	}
	defer logFile.Close()
	s.progress = newBroadcast()
	s.log = slog.New(slog.NewMultiHandler(
		slog.NewTextHandler(logFile, nil),
		slog.NewTextHandler(s.progress, &slog.HandlerOptions{ReplaceAttr: withoutTime}),
	))
	listener, err := s.state.listen()
	if err != nil {
		return err
	}
	o.Options.Dir, o.Options.Log = o.Dir, s.log
	if s.lab, err = newLab(ctx, o.Options); err != nil {
		listener.Close()
		return err
	}
	defer func() { err = errors.Join(err, s.lab.Close()) }()
	s.drills = drill.NewSession(s.lab, filepath.Join(o.Dir, drillName), s.log)
	defer s.drills.Close()
	if _, err := s.writeAccess(); err != nil {
		listener.Close()
		return err
	}
	s.group.Add(1)
	go func() {
		defer s.group.Done()
		s.accept(ctx, listener)
	}()
	defer s.group.Wait()
	defer listener.Close()

	if err := s.up(ctx, up, out); err != nil {
		return err
	}
	<-ctx.Done()
	s.log.Info("taking the lab down", "reason", context.Cause(ctx).Error())
	return nil
}

// up brings the lab up and sends its status to `lab up`. It fails, which takes the lab down, unless that command confirms the status.
func (s *server) up(ctx context.Context, up *bufio.Reader, out *replyWriter) error {
	confirmed := make(chan error, 1)
	ctx, cancel := context.WithCancelCause(ctx)
	defer cancel(nil)
	go func() {
		var r request
		err := receive(up, &r)
		if err != nil {
			cancel(errors.New("`lab up` was interrupted"))
		}
		confirmed <- err
	}()
	remove := s.progress.add(out)
	err := s.lab.Up(ctx)
	remove()
	if ctx.Err() != nil {
		return context.Cause(ctx)
	}
	status := s.status(ctx)
	last := Reply{Done: true, Status: &status}
	if err != nil {
		last.Error = err.Error()
	}
	if err := out.send(last); err != nil {
		return fmt.Errorf("send the status to `lab up`: %w", err)
	}
	select {
	case err := <-confirmed:
		if err != nil {
			return errors.New("`lab up` was interrupted")
		}
		return nil
	case <-ctx.Done():
		return nil
	}
}

func (s *server) status(ctx context.Context) imagelab.Status {
	ctx, cancel := context.WithTimeout(ctx, 30*time.Second)
	defer cancel()
	return s.lab.Status(ctx)
}

// withoutTime omits the time, and the level of info messages.
func withoutTime(groups []string, a slog.Attr) slog.Attr {
	if len(groups) == 0 && (a.Key == slog.TimeKey || a.Key == slog.LevelKey && a.Value.String() == slog.LevelInfo.String()) {
		return slog.Attr{}
	}
	return a
}

func (s *server) accept(ctx context.Context, listener net.Listener) {
	for {
		conn, err := listener.Accept()
		if err != nil {
			return
		}
		s.group.Add(1)
		go func() {
			defer s.group.Done()
			defer conn.Close()
			// A client that sends nothing must not delay `lab down`.
			stop := context.AfterFunc(ctx, func() { conn.SetReadDeadline(time.Now()) })
			defer stop()
			s.handle(ctx, conn)
		}()
	}
}

// handle serves one request.
func (s *server) handle(ctx context.Context, conn io.ReadWriter) {
	var r request
	out := newReplyWriter(conn)
	if err := receive(bufio.NewReader(conn), &r); err != nil {
		return
	}
	remove := s.progress.add(out)
	last, err := s.do(ctx, r)
	remove()
	last.Done = true
	if err != nil {
		last.Error = err.Error()
	}
	out.send(last)
}

func (s *server) do(ctx context.Context, r request) (Reply, error) {
	switch r.Verb {
	case Status:
		status := s.status(ctx)
		return Reply{Status: &status}, nil
	case Env:
		return s.environment(ctx)
	case Down:
		s.cancel(errDown)
		return Reply{}, nil
	case Kill:
		return Reply{}, s.lab.Kill(r.Node)
	case Start:
		return Reply{}, s.lab.Start(ctx, r.Node)
	case Cut:
		return Reply{}, s.lab.Cut(r.Node)
	case Heal:
		return Reply{}, s.heal(r.Node)
	case Replace:
		return Reply{}, s.lab.Replace(ctx, r.Node)
	case PowerOff:
		return Reply{}, s.lab.PowerOff(ctx, r.Node)
	case StageDrill:
		return textReply(s.drills.Stage(ctx, r.Node))
	case DrillStep:
		return Reply{}, s.drills.Do(ctx, r.Node)
	case CheckDrill:
		return textReply(s.drills.Check(ctx))
	}
	return Reply{}, hints.With(fmt.Errorf("unsupported request %q", r.Verb), "the lab was started by another version of imagebuild: use that version")
}

// heal reconnects one node, or all that are up.
func (s *server) heal(name string) error {
	if name != "" {
		return s.lab.Heal(name)
	}
	for _, name := range s.lab.Names() {
		var down *imagelab.DownError
		if err := s.lab.Heal(name); err != nil && !errors.As(err, &down) {
			return err
		}
	}
	return nil
}

func textReply(text string, err error) (Reply, error) { return Reply{Text: text}, err }

// writeAccess writes the CA certificates and the context, both of which a drill can change. It returns the path of the
// context, if there is one.
func (s *server) writeAccess() (string, error) {
	if err := atomicfile.WriteFile(filepath.Join(s.state.dir, caName), s.lab.CA(), 0o600); err != nil {
		return "", fmt.Errorf("write the lab's CA certificate: %w", err)
	}
	access, path := s.lab.Access(), filepath.Join(s.state.dir, contextName)
	if access.Operators.CA == nil {
		return "", nil
	}
	return path, access.WriteContext(path)
}

func (s *server) environment(ctx context.Context) (Reply, error) {
	contextFile, err := s.writeAccess()
	if err != nil {
		return Reply{}, err
	}
	e := &Environment{CA: filepath.Join(s.state.dir, caName), Token: string(s.lab.Keys().RootToken.Reveal()), Context: contextFile}
	for _, n := range s.status(ctx).Nodes {
		if n.API != "" && (e.Address == "" || n.Role == "leader") {
			e.Address = "https://" + n.API
		}
	}
	if e.Address == "" {
		return Reply{}, hints.With(errors.New("no node of the lab is up"), "`imagebuild lab start NODE`")
	}
	return Reply{Env: e}, nil
}
