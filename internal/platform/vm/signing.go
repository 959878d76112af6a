package vm

import (
	"sync"

	"github.com/strongroom/strongroom/internal/base/hints"
)

// signings run beside the wait for other machines, because each lasts until its node has started, which can take minutes.
type signings struct {
	running  map[string]chan error // by the machine's name
	failures map[string]error      // of each machine's last attempt
	group    sync.WaitGroup
}

func newSignings() *signings {
	return &signings{running: map[string]chan error{}, failures: map[string]error{}}
}

func (s *signings) start(name string, sign func() error) {
	result := make(chan error, 1)
	s.running[name] = result
	s.group.Go(func() { result <- sign() })
}

// collect notes those that have ended.
func (s *signings) collect() {
	for name, result := range s.running {
		select {
		case err := <-result:
			s.failures[name] = err
			delete(s.running, name)
		default:
		}
	}
}

func (s *signings) hasFailed(name string) bool { return s.failures[name] != nil }

// reason returns what a node without a certificate waits for. A failure may pass, because the node is still starting.
func (s *signings) reason(name string) string {
	if err := s.failures[name]; err != nil {
		return "cannot start the node with a certificate yet: " + hints.Render(err)
	}
	return getsCertificate
}
