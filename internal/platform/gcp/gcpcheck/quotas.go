package gcpcheck

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"math"
	"slices"
	"strings"

	"github.com/strongroom/strongroom/internal/platform/preflight/account"
)

type quota struct {
	Metric       string
	Limit, Usage float64
}

var diskMetrics = map[string]string{
	"pd-standard": "DISKS_TOTAL_GB", "pd-balanced": "SSD_TOTAL_GB", "pd-ssd": "SSD_TOTAL_GB", "hyperdisk-balanced": "HDB_TOTAL_GB",
}

// mostFirewallRules is the number of rules that the module creates with all of its options.
const mostFirewallRules = 6

func (c *checker) checkQuotas(ctx context.Context, regional []quota, machine machineType) {
	var group struct{ TargetSize int }
	err := c.s.JSON(ctx, computeAPI+c.Project+"/regions/"+c.Region+"/instanceGroupManagers/"+c.Name+"?fields=targetSize", nil, &group)
	isNew := account.NotFound(err)
	if err != nil && !isNew {
		c.s.ReadError("quotas", err, "compute.instanceGroupManagers.get")
		return
	}
	machines := c.MoreMachines(group.TargetSize)
	c.checkQuota(regional, "INSTANCES", machines)
	c.checkQuota(regional, cmp.Or(diskMetrics[c.DiskType], c.DiskType), machines*c.NodeGiB())
	global := c.checkProjectQuotas(ctx, isNew)
	if machine.GuestCPUs == 0 {
		return
	}
	c.checkQuota(regional, c.cpuMetric(), machines*machine.GuestCPUs)
	const everywhere = "CPUS_ALL_REGIONS" // only some projects have this quota
	if slices.ContainsFunc(global, func(q quota) bool { return q.Metric == everywhere }) {
		c.checkQuota(global, everywhere, machines*machine.GuestCPUs)
	}
}

func (c *checker) cpuMetric() string {
	series, _, _ := strings.Cut(c.MachineType, "-")
	if slices.Contains([]string{"e2", "n1", "f1", "g1", "custom"}, series) {
		return "CPUS"
	}
	return strings.ToUpper(series) + "_CPUS"
}

func (c *checker) checkProjectQuotas(ctx context.Context, newCluster bool) []quota {
	var project struct{ Quotas []quota }
	// The other fields contain the project's metadata, in which people keep secrets.
	if err := c.s.JSON(ctx, computeAPI+c.Project+"?fields=quotas", nil, &project); err != nil {
		c.s.ReadError("quotas of the project", err, "compute.projects.get")
		return nil
	}
	if c.s.Publish {
		c.checkQuota(project.Quotas, "IMAGES", 1)
	}
	if newCluster && c.NetworkProject == "" {
		c.checkQuota(project.Quotas, "FIREWALLS", mostFirewallRules)
	}
	return project.Quotas
}

func (c *checker) checkQuota(quotas []quota, metric string, needed int) {
	check := "quota " + metric
	i := slices.IndexFunc(quotas, func(q quota) bool { return q.Metric == metric })
	switch {
	case i < 0:
		c.s.Unknown(check, errors.New("the API of Compute Engine does not list it"),
			fmt.Sprintf("confirm on the console's page of quotas that %d are free", needed))
	case quotas[i].Limit < 0 || quotas[i].Limit > math.MaxInt32:
		c.s.Pass(check, "it is unlimited")
	default:
		used := int(quotas[i].Usage)
		c.s.CheckQuota(check, needed, int(quotas[i].Limit)-used, fmt.Sprintf("request at least %d on the console's page of quotas", used+needed))
	}
}
