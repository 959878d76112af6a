package hypervisor

import (
	"context"
	"io"

	"github.com/strongroom/strongroom/internal/platform/lab/container"
)

// Container returns the container with a name, which need not exist.
func (l Lab) Container(name string) container.Machine { return container.Machine(l.path(name)) }

// bootContainer gives each boot a new network namespace, so that neither addresses nor firewall rules outlast it.
func (s *server) bootContainer(ctx context.Context, name string, console io.Writer) (bootEnd, error) {
	lease, err := s.network.Lease(name, 0)
	if err != nil {
		return nil, err
	}
	namespace, err := s.network.NewNamespace(lease)
	if err != nil {
		return nil, err
	}
	return func() (bool, error) {
		defer namespace.Close()
		return s.lab.Container(name).Run(ctx, s.roots, container.Options{Network: namespace.File, Console: console})
	}, nil
}
