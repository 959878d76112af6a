package azurecheck

import (
	"context"
	"errors"
	"fmt"
	"strconv"
	"strings"

	"github.com/strongroom/strongroom/internal/platform/preflight/account"
)

type usage struct {
	Name                struct{ Value string }
	CurrentValue, Limit int
}

func (c *checker) runningNodes(ctx context.Context) int {
	running, err := account.Summary(c.s, "nodes", func() (int, error) {
		var set struct{ SKU struct{ Capacity int } }
		err := c.get(ctx, c.group()+"/providers/Microsoft.Compute/virtualMachineScaleSets/"+c.Name, computeVersion, &set)
		if account.NotFound(err) {
			return 0, nil
		}
		return set.SKU.Capacity, err
	})
	if err != nil {
		c.s.ReadError("running nodes", err, "Microsoft.Compute/virtualMachineScaleSets/read")
	}
	return running
}

func (c *checker) checkQuotas(ctx context.Context, s size, running int) {
	cpus, err := strconv.Atoi(s.Capabilities.get("vCPUs"))
	if err != nil {
		c.s.Unknown("quotas", fmt.Errorf("the number of vCPUs of %s is not known", c.VMSize), "correct the machine type first")
		return
	}
	id := c.subscription() + "/providers/Microsoft.Compute/locations/" + c.location + "/usages"
	usages, err := list[usage](ctx, c, c.address(id, computeVersion))
	if err != nil {
		c.s.ReadError("quotas", err, "Microsoft.Compute/locations/usages/read")
		return
	}
	machines := c.MoreMachines(running)
	c.checkQuota(usages, "cores", machines*cpus)
	c.checkQuota(usages, s.Family, machines*cpus)
	c.checkQuota(usages, "virtualMachines", machines)
}

func (c *checker) checkQuota(usages []usage, name string, needed int) {
	for _, u := range usages {
		if strings.EqualFold(u.Name.Value, name) {
			remedy := fmt.Sprintf("request at least %d in %s on the portal's page of quotas", u.CurrentValue+needed, c.location)
			c.s.CheckQuota("quota "+name, needed, u.Limit-u.CurrentValue, remedy)
			return
		}
	}
	c.s.Unknown("quota "+name, errors.New("the subscription does not list it"), "check that Microsoft.Compute is registered")
}
