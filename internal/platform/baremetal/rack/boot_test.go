package rack

import (
	"context"
	"testing"
	"testing/synctest"

	"github.com/strongroom/strongroom/internal/clusterdir/inventory"
)

// inSelfTest is a BMC that refuses to change the boot source for as long as it is asked.
type inSelfTest struct {
	controller
	ejected bool
}

func (*inSelfTest) CancelBoot(ctx context.Context) error {
	<-ctx.Done()
	return ctx.Err()
}

func (c *inSelfTest) Eject(ctx context.Context, _ string) error {
	c.ejected = ctx.Err() == nil
	return ctx.Err()
}

func TestTheMediumIsEjectedEvenIfTheBootCannotBeCancelled(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := &Rack{Inventory: &inventory.Inventory{}, Say: func(string, string) {}}
		c := &inSelfTest{}
		s := &server{rack: r}
		s.disarm(t.Context(), &installWindow{machine: &machine{Machine: &inventory.Machine{}, rack: r, bmc: c}, armed: true})
		if !c.ejected {
			t.Error("the medium is still in the drive")
		}
	})
}
