package clusterstatus

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/strongroom/strongroom/internal/clusterdir"
	"github.com/strongroom/strongroom/internal/clusterdir/derived"
	"github.com/strongroom/strongroom/internal/clusterdir/keys"
	"github.com/strongroom/strongroom/internal/reconcile/comparison"
)

// This file makes sentences of the comparison from which up makes its plan. Package comparison decides what is due.

func (c *collector) reportDifferences(ctx context.Context) {
	c.Tasks = append(c.Tasks, c.due().Contradictions.Tasks(c.run.Dir)...)
	for _, step := range slices.Concat(c.due().Revocations, c.due().Keys, c.due().Renewals, c.due().Restated, c.due().AgentPolicy) {
		c.differs("%s", step.Title)
	}
	c.reportRelocation()
	c.reportImage()
	c.reportConfig()
	ofPlatform := c.reportUnapplied(ctx)
	c.reportMembers()
	c.reportSignatures()

	failed := c.due().Failed
	err := errors.Join(failed.Keys, failed.Restated, failed.Contradictions, failed.Image, failed.Config, failed.Signatures, ofPlatform)
	allAnswer := len(c.view.Nodes) > 0 && !slices.ContainsFunc(c.view.Nodes, isUnreachable)
	c.Directory.doubt = errors.Join(c.due().Doubts...)
	c.Directory.Complete = err == nil && c.Directory.doubt == nil && allAnswer
	switch {
	case err != nil:
		c.cannot("The directory cannot be compared with the cluster", err)
	case slices.ContainsFunc(c.view.Nodes, clusterdir.Node.IsForeign): // up would refuse, and the fault has the remedy.
	case c.due().Relocation.Refusal != nil, len(c.due().Relocation.Unsettled()) > 0: // That comes first, and has its own task.
	case len(c.Directory.Differences) > 0 && c.State != Absent:
		c.ask("An admin should apply the directory, if this copy is the latest one.", c.up())
	}
}

func (c *collector) differs(format string, arguments ...any) {
	c.Directory.Differences = append(c.Directory.Differences, fmt.Sprintf(format, arguments...))
}

func (c *collector) reportImage() {
	switch {
	case c.due().Failed.Image != nil:
	case c.due().Image.RootHash == "":
		c.differs("The image that %s describes has not been baked.", c.run.Dir.Path(clusterdir.TemplateDir))
	case len(c.due().OtherImage) > 0:
		c.differs("The image %s does not run on %s.", c.due().Image.Version, clusterdir.List(c.due().OtherImage))
	}
}

func (c *collector) reportConfig() {
	var others, unfinished []clusterdir.Node
	for _, n := range c.due().OtherConfig {
		if n.Status.IsReloading() {
			unfinished = append(unfinished, n)
		} else {
			others = append(others, n)
		}
	}
	if credentials, nodes := c.due().Unsent(); len(nodes) > 0 {
		c.differs("The present file of %s has not been sent to %s.", strings.Join(credentials, ", "), strings.Join(nodes, ", "))
		c.Tasks = append(c.Tasks, keys.UnsentSecretTasks(c.run.Dir, credentials, nodes)...)
		if !c.view.Serves() {
			c.Tasks = append(c.Tasks, keys.UnsentSealTasks(c.run.Dir, credentials)...)
		}
	}
	if len(others) > 0 {
		c.differs("Another node.hcl is in effect on %s.", clusterdir.List(others))
	}
	if len(unfinished) > 0 {
		c.differs("A reload has not finished on %s.", clusterdir.List(unfinished))
	}
}

// reportSignatures shows the other roles what they can see without the root CA's key: a chain that lacks the company's CA.
func (c *collector) reportSignatures() {
	cross := derived.FactsOf(c.run).Cross(c.run.Dir)
	for _, n := range c.view.Select(comparison.CanBeSigned) {
		if difference := cross.Difference(n.Presented()); difference != "" {
			c.differs("The certificate chain of %s %s.", n.Name, difference)
		}
	}
	c.Directory.Differences = append(c.Directory.Differences, c.due().Signatures...)
}

// reportMembers takes the place of the list of machines, for which up has the platform's credentials.
func (c *collector) reportMembers() {
	isSurplus := func(n clusterdir.Node) bool { return !c.view.Describes(n) && !c.isOldServer(n) }
	if surplus := c.view.Select(isSurplus); len(surplus) > 0 {
		c.differs("The directory does not describe %s.", clusterdir.List(surplus))
	}
	if foreign := c.view.Select(clusterdir.Node.IsForeign); len(foreign) > 0 {
		c.differs("A foreign cluster runs on %s.", clusterdir.List(foreign))
	}
	size := c.run.Provider.Cluster().Size
	if members := c.view.Members(); members != nil && len(members) != size && !c.isMoving() {
		c.differs("The number of members is %d instead of %d.", len(members), size)
	}
}

func (c *collector) reportUnapplied(ctx context.Context) error {
	provider, applies := c.run.Provider.(comparison.Applier)
	if !applies {
		return nil
	}
	edit, err := provider.Unapplied(ctx, c.run)
	if edit != "" {
		c.differs("%s", edit)
	}
	return err
}
