package clusterdir

import (
	"fmt"
	"strings"

	"github.com/strongroom/strongroom/internal/base/hints"
)

// IsLocked reports whether the node's TPM has not opened its data. Such a node needs no replacement.
func (n Node) IsLocked() bool { return n.Answers() && n.Status.IsLocked() }

// unlocks returns what brings the locked nodes back.
func (v View) unlocks(dir Directory) []Task {
	var tasks []Task
	var ready []string
	for _, n := range v.Select(Node.IsLocked) {
		if n.Status.Binding.Obstacle != "" {
			tasks = append(tasks, Task{Text: fmt.Sprintf("On %s, %s.", n.Name, n.Status.LockedFinding())})
			continue
		}
		ready = append(ready, n.Name)
	}
	if len(ready) > 0 {
		text := fmt.Sprintf("On %s, the data is locked, probably because the firmware, its keys or the TPM have changed. "+
			"An admin must unlock it: see imagebuild help unlock-node.", strings.Join(ready, ", "))
		tasks = append(tasks, Task{text, []string{dir.unlockCommand()}})
	}
	return tasks
}

func (d Directory) unlockCommand() string {
	return d.Command("node firmware unlock")
}

// CheckUnlocked returns an error if a node of the directory is locked.
func (v View) CheckUnlocked(dir Directory) error {
	locked := v.Select(func(n Node) bool { return n.IsLocked() && v.Describes(n) })
	if len(locked) == 0 {
		return nil
	}
	return hints.With(fmt.Errorf("the TPM has not opened the data of %s", List(locked)),
		"no replacement is needed: run "+dir.unlockCommand())
}
