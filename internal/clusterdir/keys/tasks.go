package keys

import (
	"cmp"
	"fmt"
	"os"
	"slices"
	"strings"

	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/clusterdir"
	"github.com/strongroom/strongroom/internal/clusterdir/stores"
)

// Tasks names each secret in use that a former admin knows, and that up does not replace by itself. [Plan] reports what it
// cannot read.
func Tasks(r *clusterdir.Run, v clusterdir.View) []clusterdir.Task {
	p, err := newPlanner(r)
	if err != nil {
		return nil
	}
	return slices.Concat(p.rootTasks(), p.imageTasks(v), p.passwordTasks(), p.movedKeyTasks(), p.soleKeyTasks(), p.revokedPeopleTasks())
}

func task(text string, commands ...string) []clusterdir.Task {
	return []clusterdir.Task{{Text: text, Commands: commands}}
}

// describe returns the beginning of a sentence.
func describe(found ...exposure) string {
	var people, files []string
	for _, e := range found {
		files = append(files, e.file)
		for _, f := range e.to {
			people = append(people, cmp.Or(f.Name, "name unknown"))
		}
	}
	slices.Sort(people)
	return fmt.Sprintf("A former admin (%s) still knows %s", strings.Join(slices.Compact(people), ", "), strings.Join(files, ", "))
}

func (p *planner) rootTasks() []clusterdir.Task {
	dir := p.run.Dir
	found := p.exposures(dir, p.key, RootCA)
	reason := "The change of the root CA has not finished."
	if len(found) > 0 {
		reason = describe(found...) + ", and can pose as a node with that root CA."
	}
	switch {
	case p.hasNextRoot(dir, p.key):
		if _, missing := os.Stat(dir.Path(CrossFolder)); missing == nil {
			reason += " The company's CA must have signed " + dir.Path(nextRootKey) + " too: see imagebuild help company-ca."
		}
		return task(reason+" When ALL CLIENTS trust the CAs in "+dir.Path(clusterdir.ClusterCA)+", an admin must change to the new one.",
			replaceCommand(dir, RootCA))
	case p.trustsRetiredRoot(dir) && !p.signsWithRetiredRoot():
		return task(reason+" An admin must remove the old CA while all nodes answer.", dir.Command("up"))
	case len(found) > 0:
		return task(reason+" An admin must add a second CA, which clients then have to trust.", replaceCommand(dir, NextCA))
	}
	return nil
}

func (p *planner) imageTasks(v clusterdir.View) []clusterdir.Task {
	dir := p.run.Dir
	precondition := ""
	if len(v.Nodes) == 1 {
		precondition = " The only machine cannot be replaced, so add machines first."
	}
	if found := p.exposures(dir, p.key, ImageKeys); len(found) > 0 {
		return task(describe(found...)+", which matter to somebody who can reach a machine or its disk. "+
			"An admin must replace these keys, and then each machine."+precondition, replaceCommand(dir, ImageKeys))
	}
	if names := clusterdir.Names(WithRetiredImage(dir, v)); len(names) > 0 {
		return task("The replaced keys of the image still count on "+strings.Join(names, ", ")+
			". An admin must replace each of these machines, one at a time. Until then, NO NODE IS UPGRADED."+precondition, dir.Command("up", "--replace-machine", names[0]))
	}
	return nil
}

func (p *planner) passwordTasks() []clusterdir.Task {
	dir := p.run.Dir
	var tasks []clusterdir.Task
	for _, found := range p.exposures(dir, p.key, passwords) {
		file := dir.Path(found.file)
		commands := []string{hints.Quote("age", "-a", "-R", dir.Path(recipientFile), "-o", file)}
		switch name := credentialNames(dir)[found.file]; {
		case name == stores.SecretCredential: // A store may issue a new id with it.
			tasks = append(tasks, task(describe(found)+". An admin must replace the key at the object store, and pass its id and then its secret to age.",
				stores.ReplaceKeyCommands(p.run)...)...)
			continue
		case name != "":
			commands = append(commands, dir.Command("up"))
		}
		tasks = append(tasks, task(describe(found)+". An admin must change it where it was issued, and pass the new value to age.", commands...)...)
	}
	return tasks
}
