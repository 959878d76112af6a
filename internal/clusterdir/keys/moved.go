package keys

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/strongroom/strongroom/internal/base/agekey"
	"github.com/strongroom/strongroom/internal/base/keyfile"
	"github.com/strongroom/strongroom/internal/clusterdir"
)

// Fingerprint identifies a person's public key in the directory's records.
func Fingerprint(public string) string { return fingerprint([]byte(agekey.Bare(public))) }

// Destroyed returns the fingerprints of the keys that were declared destroyed. [Plan] reports a file that cannot be read.
func Destroyed(dir clusterdir.Directory) []string {
	g, err := readGrants(dir)
	if err != nil {
		return nil
	}
	return g.Destroyed
}

// MovedAdminKeys returns the fingerprints of the keys from which an admin has moved, unless they were declared destroyed.
func MovedAdminKeys(dir clusterdir.Directory, name string) ([]string, error) {
	g, err := readGrants(dir)
	if err != nil {
		return nil, err
	}
	var found []string
	for _, f := range g.movedAdmins() {
		if f.Name == name {
			found = append(found, f.Key)
		}
	}
	return found, nil
}

// DeclareDestroyed records that no copy of some keys is left. It ends only the tasks about keys that their owners have moved from.
func DeclareDestroyed(dir clusterdir.Directory, fingerprints []string) error {
	g, err := readGrants(dir)
	if err != nil {
		return err
	}
	g.Destroyed = slices.Compact(slices.Sorted(slices.Values(slices.Concat(g.Destroyed, fingerprints))))
	return (&editor{grantor{grants: g, dir: dir}}).save()
}

// DestroyTask asks a person to destroy an earlier key. opens is what that key opens, and otherwise is the other remedy.
func DestroyTask(dir clusterdir.Directory, name, opens, otherwise string) clusterdir.Task {
	text := fmt.Sprintf("An earlier key of %s still opens %s. %[1]s must destroy every copy of that key, declare that, and commit. "+
		"If a copy may remain, %[3]s", name, opens, otherwise)
	return clusterdir.Task{Text: text, Commands: []string{dir.Command("shares move", "--destroyed", name)}}
}

func (g *grants) movedAdmins() []formerAdmin {
	return slices.DeleteFunc(slices.Clone(g.Former), func(f formerAdmin) bool { return !f.Moved || slices.Contains(g.Destroyed, f.Key) })
}

// movedKeyTasks leave the choice to the key's owner, because replacing the secrets changes every client and machine.
func (p *planner) movedKeyTasks() []clusterdir.Task {
	dir := p.run.Dir
	opened := map[string][]string{}
	for _, f := range p.movedAdmins() {
		hasDirectoryKey := f.Generation == keyfile.GenerationOf(p.recipient) // Only its replacement records what the key knows.
		for _, s := range listSecrets(dir) {
			if s.group != derivedKeys && s.exists(dir) && s.isUsed(dir) && (hasDirectoryKey || f.knowsAny(s.fingerprints(dir, p.key)...)) {
				opened[f.Name] = append(opened[f.Name], s.file)
			}
		}
	}
	var tasks []clusterdir.Task
	for _, name := range slices.Sorted(maps.Keys(opened)) {
		files := slices.Compact(slices.Sorted(slices.Values(opened[name])))
		tasks = append(tasks, DestroyTask(dir, name, "the secrets in "+strings.Join(files, ", "),
			"an admin must replace these secrets: see imagebuild help replace-key."))
	}
	return tasks
}
