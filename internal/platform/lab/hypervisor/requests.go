package hypervisor

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net"
	"os"
	"sync"
	"time"

	"github.com/strongroom/strongroom/internal/base/hints"
)

// answer serves requests until the context ends, and waits for those that it has begun.
func (s *server) answer(ctx context.Context) error {
	listener, err := listen(string(s.lab))
	if err != nil {
		return err
	}
	defer os.Remove(s.lab.path(socketFile))
	context.AfterFunc(ctx, func() { listener.Close() })
	var requests sync.WaitGroup
	defer requests.Wait()
	for {
		conn, err := listener.Accept()
		if errors.Is(err, net.ErrClosed) {
			return nil
		}
		if err != nil {
			s.stop()
			return err
		}
		requests.Go(func() { s.handle(ctx, conn) })
	}
}

// handle serves one request.
func (s *server) handle(ctx context.Context, conn net.Conn) {
	defer conn.Close()
	// A client that sends nothing must not delay the end of the lab.
	stop := context.AfterFunc(ctx, func() { conn.SetReadDeadline(time.Now()) })
	defer stop()
	var r Request
	if err := json.NewDecoder(io.LimitReader(conn, maxRequest)).Decode(&r); err != nil {
		return
	}
	reply, err := s.do(ctx, r)
	if err != nil {
		reply.Error = hints.Render(err)
	}
	_ = json.NewEncoder(conn).Encode(reply) // The client may have disconnected.
}

func (s *server) do(ctx context.Context, r Request) (reply Reply, err error) {
	switch r.Verb {
	case Status:
		reply.Status = new(s.status())
		reply.Status.Entrances, err = s.openEntrances(r.Routes)
	case Down:
		s.stop()
	case Start:
		err = s.switchOn(ctx, r.Machine)
	case Reserve:
		s.network.Reserve(r.Machine.Name, r.Machine.Address, r.Machine.MAC)
	case Kill:
		s.kill(r.Node)
	case PowerOff:
		err = s.powerOff(ctx, r.Node)
	case Cut:
		err = s.withCable(r.Node, cable.Cut)
	case Heal:
		err = s.heal(r.Node)
	case LoadDrill:
		reply.Drill, err = s.drills.LoadDrill(ctx)
	case SaveDrill:
		err = s.drills.SaveDrill(ctx, r.Drill)
	default:
		err = hints.With(fmt.Errorf("unsupported request %q", r.Verb), "the lab was started by another version of imagebuild: use that version")
	}
	return reply, err
}
