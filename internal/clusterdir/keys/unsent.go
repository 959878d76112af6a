package keys

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/strongroom/strongroom/internal/clusterdir"
	"github.com/strongroom/strongroom/internal/node/credential"
)

// UnsentSecretTasks continues the task for a secret that a former admin knows, after its file has changed. The nodes have
// yet to get the named credentials.
func UnsentSecretTasks(dir clusterdir.Directory, names, nodes []string) []clusterdir.Task {
	secrets := slices.DeleteFunc(slices.Clone(names), func(name string) bool { return !credential.IsSecret(name) })
	g, err := readGrants(dir) // [Plan] reports the error.
	if err != nil || len(secrets) == 0 || !slices.ContainsFunc(g.Former, g.mayBeHostile) {
		return nil
	}
	return task(fmt.Sprintf("A former admin may know the value of %s that is still in use on %s. An admin must send the new one.",
		strings.Join(secrets, ", "), strings.Join(nodes, ", ")), dir.Command("up"))
}

// UnsentSealTasks are for a cluster that is down, which cannot tell up whether this copy of the directory is the latest one.
func UnsentSealTasks(dir clusterdir.Directory, names []string) []clusterdir.Task {
	files := credentialNames(dir)
	var flags []string
	for _, file := range slices.Sorted(maps.Keys(files)) {
		name := files[file]
		if slices.Contains(names, name) && strings.HasPrefix(credential.Family(name), "seal") {
			flags = append(flags, "--credential", name+"="+dir.Path(file))
		}
	}
	if flags == nil {
		return nil
	}
	return task("While the cluster is down, up sends no credential. If the servers need the changed credentials of their seal, "+
		"and this copy of the directory is the latest one, an admin must send them.",
		dir.Command("node reload", append([]string{"--all", "--allow-unencrypted"}, flags...)...))
}
