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
)

// server is the supervisor. Its requests may overlap.
type server struct {
	lab     Lab
	log     *slog.Logger
	network *network.Network
	roots   *container.Roots
	proxy   string
	drills  *drill.Application
	stop    context.CancelFunc // ends the lab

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
	ctx, s.stop = context.WithCancel(ctx)
	defer s.stop()
	go func() {
		awaitDeletion(ctx, lock)
		s.stop()
	}()
	return s.answer(ctx)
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

func (s *server) status() Power {
	status := Power{Proxy: s.proxy, Restarts: map[string]int{}}
	for _, name := range s.names() {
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
