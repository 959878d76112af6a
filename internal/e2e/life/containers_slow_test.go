//go:build slow

package life

import (
	"fmt"
	"sync"
	"testing"

	"github.com/strongroom/strongroom/internal/clusterdir/bake"
	"github.com/strongroom/strongroom/internal/clusterdir/bake/baketest"
	"github.com/strongroom/strongroom/internal/image"
	"github.com/strongroom/strongroom/internal/testkit/servertest"
	"github.com/strongroom/strongroom/internal/testkit/world"
)

const (
	dataMiB      = 512
	mostMachines = 7
)

// containers is a room in which each address has a container, which the machine with that address boots.
type containers struct {
	*office
	image     *world.Image
	useSlots  sync.Once
	nodes     map[string]*world.Node // by address
	delivered byte
	world     *world.World
	// fit adds further hardware to a machine before its first boot. It may be nil.
	fit func(*world.Node)
}

// newContainers needs the test's own namespaces.
func newContainers(t testing.TB, programs string) *containers {
	w := world.New(t)
	c := &containers{world: w, office: newOffice(t, programs), nodes: map[string]*world.Node{}}
	c.image = w.NewImage(programs+"/hostcheck", c.server, map[string]string{"slots": "2"})
	for i := range mostMachines {
		c.nodes[c.address(i)] = w.NewNode(fmt.Sprint("prod-", i+1), c.address(i), c.image, dataMiB)
	}
	return c
}

// address counts the nodes from 0. Their network has 24 bits.
func (c *containers) address(node int) string { return fmt.Sprint(world.Subnet, 11+node) }

// answers returns the flags of init that describe the room. It names no gateway, because a container cannot set up its network.
func (c *containers) answers() string { return "--disk size:16MiB" }

// adapt adds a lock to a new directory, because Debian's archive cannot be reached. The template of a rack asks for the network firmware.
func (c *containers) adapt(p *person) {
	lock := baketest.Lock(servertest.Product().ID+"/metal", image.NetworkFirmware("debian/trixie")...)
	write(p.path("prod/"+bake.LockFile), lock.Bytes())
}
