package clusterstatus

import (
	"fmt"
	"slices"

	"github.com/strongroom/strongroom/internal/clusterdir"
	"github.com/strongroom/strongroom/internal/clusterdir/backups"
)

// checkTeardown believes a node more than the record, because another copy may have restored the cluster.
func (c *collector) checkTeardown() {
	record, _ := c.run.Dir.Record() // The other checks report a damaged file.
	c.Teardown = record.Teardown
	switch {
	case c.Teardown.Finished && !slices.ContainsFunc(c.view.Nodes, clusterdir.Node.Answers):
		c.State = Destroyed
	case c.Teardown.IsUnfinished():
		c.ask(fmt.Sprintf("%s has begun to destroy the cluster. An admin should finish that, or keep the cluster with up.", c.Teardown.Author),
			c.run.Dir.Command("destroy"))
	}
}

// adviseAfterTeardown leaves out what only a plain up would do, which refuses.
func (c *collector) adviseAfterTeardown() {
	needsUp := func(t clusterdir.Task) bool { return slices.ContainsFunc(t.Commands, c.isUp) }
	c.Tasks = slices.DeleteFunc(c.Tasks, needsUp)
	if newest := c.Recovery.Backup; newest != nil {
		c.ask("If the cluster is needed again, an admin restores it.", backups.RestoreCommands(c.run.Dir, *newest)...)
	}
	c.ask("An admin can list what is left, and what it costs.", c.run.Dir.Command("destroy", "--dry-run"))
}

func (c *collector) isUp(command string) bool {
	return command == c.up() || command == c.up("--update")
}

// offerRestore comes before the task to start the cluster.
func (c *collector) offerRestore() {
	newest := c.Recovery.Backup
	wouldStartEmpty := c.State == Absent && !c.Starting && !c.run.Provider.Cluster().Adopted
	var text string
	switch {
	case newest == nil:
		return
	case wouldStartEmpty:
		text = "There is a backup of an earlier cluster. If its data is needed, an admin restores it instead of starting an empty one."
	case c.view.AllAreEmpty():
		text = "No node has any data. If the cluster's earlier machines are lost, an admin restores the backup."
	default:
		return
	}
	task := clusterdir.Task{Text: text, Commands: backups.RestoreCommands(c.run.Dir, *newest)}
	c.Tasks = slices.Insert(c.Tasks, 0, task)
}
