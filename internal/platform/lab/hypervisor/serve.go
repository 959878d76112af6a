package hypervisor

import (
	"context"
	"log/slog"
	"os"
	"sync"
	"time"

	"github.com/strongroom/strongroom/internal/base/wait"
	"github.com/strongroom/strongroom/internal/platform/lab/container"
	"github.com/strongroom/strongroom/internal/platform/lab/drill"
	"github.com/strongroom/strongroom/internal/platform/lab/network"
	"github.com/strongroom/strongroom/internal/platform/lab/supervisor"
)

// server implements [supervisor.Backend].
type server struct {
	lab     Lab
	log     *slog.Logger
	network *network.Network
	roots   *container.Roots
	proxy   string
	drills  *drill.Application

	mu       sync.Mutex
	machines map[string]*power

	opening   sync.Mutex
	entrances entrances
}

// Serve runs the lab until [Lab.Stop] is called, the context ends, or the directory is deleted. isExposed says which
// ports of this computer the machines may reach.
func (l Lab) Serve(ctx context.Context, log *slog.Logger, isExposed func(port uint16) bool) error {
	lock, err := l.lock()
	if err != nil {
		return err
	}
	defer lock.Close()
	s := &server{lab: l, log: log, roots: container.NewRoots(l.path(rootsDir)), machines: map[string]*power{}}
	s.network, err = network.New(log)
	if err != nil {
		return err
	}
	defer s.network.Close()
	s.network.ExposeWhen(isExposed)
	if err := s.startProxy(); err != nil {
		return err
	}
	defer s.roots.Close()
	defer s.killAll()
	s.drills = drill.NewApplication()
	defer s.drills.Close()
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	go func() {
		awaitDeletion(ctx, lock)
		cancel()
	}()
	return supervisor.Run(ctx, string(l), s)
}

// awaitDeletion also returns when the file has been moved, because the machines could not reboot then.
func awaitDeletion(ctx context.Context, file *os.File) {
	opened, _ := file.Stat() // After an error, no file is the same.
	for range wait.Every(time.Second).Attempts(ctx) {
		named, err := os.Stat(file.Name())
		if err != nil || !os.SameFile(opened, named) {
			return
		}
	}
}

func (s *server) startProxy() error {
	return s.lab.keepPort(portFile, func(port int) (_ string, err error) {
		s.proxy, err = s.network.ProxyAt(port)
		return s.proxy, err
	})
}

func (s *server) Handle(ctx context.Context, r supervisor.Request) (reply supervisor.Reply, err error) {
	switch r.Verb {
	case supervisor.Status:
		reply.Status = new(s.status())
		reply.Status.Entrances, err = s.openEntrances(r.Routes)
	case supervisor.Start:
		err = s.switchOn(ctx, r.Machine)
	case supervisor.LoadDrill:
		reply.Drill, err = s.drills.LoadDrill(ctx)
	case supervisor.SaveDrill:
		err = s.drills.SaveDrill(ctx, r.Drill)
	default:
		err = supervisor.Unsupported(r.Verb)
	}
	return reply, err
}

func (s *server) status() supervisor.Power {
	status := supervisor.Power{Proxy: s.proxy, Restarts: map[string]int{}}
	for _, name := range s.Names() {
		p, err := s.running(name)
		if err != nil {
			continue
		}
		status.On = append(status.On, name)
		status.Restarts[name] = int(p.restarts.Load())
		if p.boot.Load().cable.IsCut() {
			status.Cut = append(status.Cut, name)
		}
	}
	return status
}
