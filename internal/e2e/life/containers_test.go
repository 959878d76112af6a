package life

import (
	"fmt"
	"os"
	"sync"
	"testing"

	"github.com/strongroom/strongroom/internal/clusterdir/bake"
	"github.com/strongroom/strongroom/internal/clusterdir/bake/baketest"
	"github.com/strongroom/strongroom/internal/image"
	"github.com/strongroom/strongroom/internal/testkit/must"
	"github.com/strongroom/strongroom/internal/testkit/nstest"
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

func tellInContainers(t testing.TB, chapters []chapter) {
	nstest.NeedRoot(t)
	server := servertest.Program(t)
	programs := world.Build(t, "hostcheck", "imagebuild")
	if !nstest.Inside(t) {
		return
	}
	w := world.New(t)
	c := &containers{world: w, office: newOffice(t, programs, must.Get(os.Executable()), 2*world.Patience), nodes: map[string]*world.Node{},
		image: w.NewImage(programs+"/hostcheck", server, map[string]string{"slots": "2"})}
	for i := range mostMachines {
		c.nodes[c.address(i)] = w.NewNode(fmt.Sprint("prod-", i+1), c.address(i), c.image, dataMiB)
	}
	tell(c.office, c, chapters)
}

func (c *containers) address(node int) string { return fmt.Sprint(world.Subnet, 11+node) }

// answers names no gateway, because a container cannot set up its network.
func (c *containers) answers() string { return "--disk size:16MiB" }

// adapt adds a lock, because Debian's archive cannot be reached. The template of a rack asks for the network firmware.
func (c *containers) adapt(p *person) {
	lock := baketest.Lock(servertest.Product().ID+"/metal", image.NetworkFirmware("debian/trixie")...)
	write(p.path("prod/"+bake.LockFile), lock.Bytes())
}
