package hypervisor

import (
	"context"
	"encoding/json"
	"errors"
	"io"
	"log/slog"
	"maps"
	"net"
	"net/url"
	"os"
	"slices"
	"strconv"
	"time"

	"github.com/strongroom/strongroom/internal/base/text"
	"github.com/strongroom/strongroom/internal/base/wait"
	"github.com/strongroom/strongroom/internal/platform/lab/container"
	"github.com/strongroom/strongroom/internal/platform/lab/network"
)

// server is the background process. It handles one request at a time.
type server struct {
	lab      Lab
	log      *slog.Logger
	network  *network.Network
	roots    *container.Roots
	proxy    string
	machines map[string]*power
}

// Serve runs the lab until [Lab.Stop] is called, the context ends, or the directory is deleted.
func (l Lab) Serve(ctx context.Context, log *slog.Logger) error {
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
	if err := s.startProxy(); err != nil {
		return err
	}
	defer s.roots.Close()
	defer s.cutAll()
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	go func() {
		awaitDeletion(ctx, lock)
		cancel()
	}()
	return s.listen(ctx)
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

// startProxy prefers the port of the last time, which the user's shell may still have in its variables.
func (s *server) startProxy() (err error) {
	last, _ := text.ReadFile(s.lab.path(portFile))
	port, _ := strconv.Atoi(string(last)) // 0 is any port.
	s.proxy, err = s.network.ProxyAt(port)
	if err != nil {
		s.proxy, err = s.network.Proxy()
	}
	if err != nil {
		return err
	}
	location, err := url.Parse(s.proxy)
	if err != nil {
		return err
	}
	return os.WriteFile(s.lab.path(portFile), []byte(location.Port()), 0o600)
}

func (s *server) listen(ctx context.Context) error {
	dir, err := os.Open(string(s.lab))
	if err != nil {
		return err
	}
	defer dir.Close()
	// Only the directory's mode keeps other users from the socket.
	if err := errors.Join(dir.Chmod(0o700), os.RemoveAll(s.lab.path(socketFile))); err != nil {
		return err
	}
	listener, err := net.Listen("unix", socketIn(dir))
	if err != nil {
		return err
	}
	defer listener.Close()
	context.AfterFunc(ctx, func() { listener.Close() })
	for {
		conn, err := listener.Accept()
		if errors.Is(err, net.ErrClosed) {
			return nil
		}
		if err != nil {
			return err
		}
		if quit := s.handle(ctx, conn); quit {
			return nil
		}
	}
}

func (s *server) handle(ctx context.Context, conn net.Conn) (quit bool) {
	defer conn.Close()
	_ = conn.SetDeadline(time.Now().Add(requestTimeout)) // It fails only for a closed connection.
	var r request
	if err := json.NewDecoder(io.LimitReader(conn, maxMessage)).Decode(&r); err != nil {
		return false
	}
	var answer reply
	if r.SwitchOn != nil {
		if err := s.switchOn(ctx, *r.SwitchOn); err != nil {
			answer.Error = err.Error()
		}
	}
	if p := s.machines[r.CutPower]; p != nil {
		p.cut()
	}
	answer.Status.Proxy = s.proxy
	answer.Status.Restarts = map[string]int{}
	for _, name := range slices.Sorted(maps.Keys(s.machines)) {
		if s.machines[name].isOn() {
			answer.Status.On = append(answer.Status.On, name)
			answer.Status.Restarts[name] = int(s.machines[name].restarts.Load())
		}
	}
	_ = json.NewEncoder(conn).Encode(answer) // The client may have been interrupted.
	return r.Quit
}

func (s *server) cutAll() {
	for _, p := range s.machines {
		p.cut()
	}
}
