package clusterstatus

import (
	"strings"

	"github.com/strongroom/strongroom/internal/clusterdir/keys"
	"github.com/strongroom/strongroom/internal/clusterdir/lockout"
)

// checkOwnKeys comes first, because the nodes refuse a copy that lacks their keys.
func (c *collector) checkOwnKeys() {
	if _, found := lockout.LaterKeys(c.run, c.view); found {
		c.ask("The cluster's keys have been replaced, and this copy lacks the new ones. Pull the directory, or undo the revert. "+
			"Only if that version is lost, an admin must recover the keys from the nodes.", c.up("--allow-outdated"))
	}
}

func (c *collector) reportEarlierKeys() {
	if err := c.due().Failed.Untrusted; err != nil {
		c.cannot("The cluster's logins cannot be checked", err)
	}
	if due := c.due().Untrusted.Sentences(); len(due) > 0 {
		c.ask("An admin must finish the change of keys. "+strings.Join(due, " "), c.up())
	}
	if c.view.Serves() { // up replaces no key before that.
		c.Tasks = append(c.Tasks, keys.Tasks(c.run, c.view)...)
	}
}

func (c *collector) reportProvisioners() {
	if err := c.due().Failed.Provisioners; err != nil && keys.HadProvisioners(c.run.Dir) {
		c.cannot("The provisioners' logins cannot be checked", err)
	}
	for _, step := range c.due().Provisioners {
		c.ask("An admin must update the provisioners' logins. "+step.Title, c.up())
	}
}
