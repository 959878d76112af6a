package supervisor

import (
	"bufio"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net"
	"os"
	"path/filepath"
	"sync"
	"time"

	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/platform/lab/imagelab"
)

// Machines are the machines of a lab, with the faults that they can have.
type Machines interface {
	Names() []string
	Kill(name string) error
	PowerOff(ctx context.Context, name string) error
	// Cut and Heal return an [imagelab.DownError] for a machine that is off.
	Cut(name string) error
	Heal(name string) error
}

// Backend is one kind of lab. Calls may overlap.
type Backend interface {
	Machines
	// Handle serves the remaining verbs. The context ends with the lab.
	Handle(ctx context.Context, r Request) (Reply, error)
}

// Unsupported is the error for a verb that a backend does not know.
func Unsupported(verb Verb) error {
	return hints.With(fmt.Errorf("unsupported request %q", verb), "the lab was started by another version of imagebuild: use that version")
}

// Run serves a lab until a client sends [Down], or the context ends. The caller has locked the state directory.
func Run(ctx context.Context, dir string, lab Backend) error {
	listener, err := listen(dir)
	if err != nil {
		return err
	}
	defer os.Remove(filepath.Join(dir, socketName))
	ctx, cancel := context.WithCancelCause(ctx)
	stop := server{lab, cancel}.start(ctx, listener)
	defer stop()
	<-ctx.Done()
	return nil
}

type server struct {
	lab    Backend
	cancel context.CancelCauseFunc // takes the lab down
}

// errDown is the reason that is logged after a Down request.
var errDown = errors.New("a command has stopped the lab")

// start accepts connections in the background. stop cancels their requests, and waits for them.
func (s server) start(ctx context.Context, listener net.Listener) (stop func()) {
	var group sync.WaitGroup
	group.Go(func() {
		for {
			conn, err := listener.Accept()
			if err != nil {
				s.cancel(err)
				return
			}
			group.Go(func() {
				defer conn.Close()
				// A client that sends nothing must not delay the end of the lab.
				stop := context.AfterFunc(ctx, func() { conn.SetReadDeadline(time.Now()) })
				defer stop()
				s.handle(ctx, conn)
			})
		}
	})
	return func() {
		listener.Close()
		group.Wait()
	}
}

// handle serves one request.
func (s server) handle(ctx context.Context, conn io.ReadWriter) {
	var r Request
	if err := receive(bufio.NewReader(io.LimitReader(conn, maxRequest)), &r); err != nil {
		return
	}
	last, err := s.do(ctx, r)
	last.Done = true
	if err != nil {
		last.Error = hints.Render(err)
	}
	_ = json.NewEncoder(conn).Encode(last) // The client may have disconnected.
}

func receive(r *bufio.Reader, into any) error {
	line, err := r.ReadBytes('\n')
	if err != nil {
		return err
	}
	return json.Unmarshal(line, into)
}

func (s server) do(ctx context.Context, r Request) (Reply, error) {
	switch r.Verb {
	case Down:
		s.cancel(errDown)
		return Reply{}, nil
	case Kill:
		return Reply{}, s.lab.Kill(r.Node)
	case PowerOff:
		return Reply{}, s.lab.PowerOff(ctx, r.Node)
	case Cut:
		return Reply{}, s.lab.Cut(r.Node)
	case Heal:
		return Reply{}, s.heal(r.Node)
	}
	return s.lab.Handle(ctx, r)
}

// heal reconnects one node, or all that are up.
func (s server) heal(name string) error {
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
