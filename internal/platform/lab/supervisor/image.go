package supervisor

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"net"
	"os"
	"os/signal"
	"path/filepath"
	"slices"
	"syscall"
	"time"

	"github.com/strongroom/strongroom/internal/base/atomicfile"
	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/platform/lab/drill"
	"github.com/strongroom/strongroom/internal/platform/lab/imagelab"
)

// Lab is implemented by [imagelab.Cluster].
type Lab interface {
	Machines
	drill.Site
	Up(ctx context.Context) error
	Status(ctx context.Context) imagelab.Status
	Start(ctx context.Context, name string) error
	Replace(ctx context.Context, name string) error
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

// imageLab is the [Backend] of `lab up`.
type imageLab struct {
	Lab
	drills   *drill.Session
	state    *state
	progress *broadcast
}

// Serve runs the lab of an image until it is taken down. Up starts the process that calls it, with a connection as descriptor 3.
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
		out.send(Reply{Done: true, Error: hints.Render(err)})
		return err
	}
	return nil
}

func serve(o upRequest, newLab NewLab, up *bufio.Reader, out *replyWriter) (err error) {
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM, syscall.SIGHUP)
	defer stop()
	ctx, cancel := context.WithCancelCause(ctx)
	defer cancel(nil)
	s := &imageLab{}
	if s.state, err = lockState(o.Dir); err != nil {
		return err
	}
	defer func() { err = errors.Join(err, s.state.remove()) }()
	logFile, err := os.OpenFile(filepath.Join(o.Dir, LogName), os.O_CREATE|os.O_WRONLY|os.O_APPEND, 0o600)
	if err != nil {
		return fmt.Errorf("open the lab's log: %w", err)
	}
	defer logFile.Close()
	s.progress = newBroadcast()
	log := slog.New(slog.NewMultiHandler(
		hints.NewTextHandler(logFile, nil),
		hints.NewTextHandler(s.progress, &slog.HandlerOptions{ReplaceAttr: withoutTime}),
	))
	listener, err := listen(o.Dir)
	if err != nil {
		return err
	}
	o.Options.Dir = o.Dir
	o.Options.Log = log
	if s.Lab, err = newLab(ctx, o.Options); err != nil {
		listener.Close()
		return err
	}
	defer func() { err = errors.Join(err, s.Close()) }()
	s.drills = drill.OnImage(s.Lab, filepath.Join(o.Dir, drillName), log)
	defer s.drills.Close()
	if _, err := s.writeAccess(); err != nil {
		listener.Close()
		return err
	}
	stopServing := server{s, cancel}.start(ctx, listener)
	defer stopServing()

	if err := s.up(ctx, up, out); err != nil {
		return err
	}
	<-ctx.Done()
	log.Info("taking the lab down", "reason", context.Cause(ctx).Error())
	return nil
}

// up brings the lab up and sends its status to `lab up`. It fails, which takes the lab down, unless that command confirms the status.
func (s *imageLab) up(ctx context.Context, up *bufio.Reader, out *replyWriter) error {
	confirmed := make(chan error, 1)
	ctx, cancel := context.WithCancelCause(ctx)
	defer cancel(nil)
	go func() {
		var r Request
		err := receive(up, &r)
		if err != nil {
			cancel(errors.New("`lab up` was interrupted"))
		}
		confirmed <- err
	}()
	remove := s.progress.add(out)
	err := s.Up(ctx)
	remove()
	if ctx.Err() != nil {
		return context.Cause(ctx)
	}
	last := Reply{Done: true, Status: s.status(ctx)}
	if err != nil {
		last.Error = hints.Render(err)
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

func (s *imageLab) status(ctx context.Context) *Report {
	ctx, cancel := context.WithTimeout(ctx, 30*time.Second)
	defer cancel()
	return &Report{Status: s.Status(ctx)}
}

// withoutTime omits the time, and the level of info messages.
func withoutTime(groups []string, a slog.Attr) slog.Attr {
	if len(groups) == 0 && (a.Key == slog.TimeKey || a.Key == slog.LevelKey && a.Value.String() == slog.LevelInfo.String()) {
		return slog.Attr{}
	}
	return a
}

// Handle implements [Backend].
func (s *imageLab) Handle(ctx context.Context, r Request, progress io.Writer) (Reply, error) {
	remove := s.progress.add(progress)
	defer remove()
	switch r.Verb {
	case Status:
		return Reply{Status: s.status(ctx)}, nil
	case Env:
		return s.environment(ctx)
	case Start:
		return Reply{}, s.Start(ctx, r.Node)
	case Replace:
		return Reply{}, s.Replace(ctx, r.Node)
	}
	text, err := RunDrill(ctx, s.drills, r.Verb, r.Node)
	return Reply{Text: text}, err
}

// writeAccess writes the CA certificates and the context, both of which a drill can change. It returns the path of the
// context, if there is one.
func (s *imageLab) writeAccess() (string, error) {
	if err := atomicfile.WriteFile(filepath.Join(s.state.dir, caName), s.CA(), 0o600); err != nil {
		return "", fmt.Errorf("write the lab's CA certificate: %w", err)
	}
	access, path := s.Access(), filepath.Join(s.state.dir, contextName)
	if access.Operators.CA == nil {
		return "", nil
	}
	admin := slices.Concat(access.Operators.Admin.Certificate, access.Operators.Admin.Key)
	if err := atomicfile.WriteFile(filepath.Join(s.state.dir, operatorName), admin, 0o600); err != nil {
		return "", fmt.Errorf("write the lab's certificate for the agents: %w", err)
	}
	return path, access.WriteContext(path)
}

func (s *imageLab) environment(ctx context.Context) (Reply, error) {
	contextFile, err := s.writeAccess()
	if err != nil {
		return Reply{}, err
	}
	e := &Environment{CA: filepath.Join(s.state.dir, caName), Token: string(s.Keys().RootToken.Reveal()), Context: contextFile}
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
