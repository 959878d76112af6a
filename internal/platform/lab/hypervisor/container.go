package hypervisor

import (
	"context"
	"io"

	"github.com/strongroom/strongroom/internal/platform/lab/container"
)

// Container returns the container with a name, which need not exist.
func (l Lab) Container(name string) container.Machine { return container.Machine(l.path(name)) }

// bootContainer gives each boot a new network namespace, so that neither addresses nor firewall rules outlast it.
func (s *server) bootContainer(ctx context.Context, m Machine, console io.Writer) (*boot, error) {
	lease, err := s.network.Lease(m.Name, 0)
	if err != nil {
		return nil, err
	}
	namespace, err := s.network.NewNamespace(lease)
	if err != nil {
		return nil, err
	}
	button, press := context.WithCancel(context.Background())
	pressButton := func(context.Context) error {
		press()
		return nil
	}
	options := container.Options{Network: namespace.File, Console: console, WithoutSeed: m.WithoutSeed, PowerButton: button.Done()}
	return &boot{cable: namespace, pressButton: pressButton, awaitEnd: func() (bool, error) {
		defer namespace.Close()
		return s.lab.Container(m.Name).Run(ctx, s.roots, options)
	}}, nil
}
