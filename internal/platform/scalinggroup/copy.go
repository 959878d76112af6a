package scalinggroup

import (
	"fmt"
	"maps"
	"slices"

	"github.com/strongroom/strongroom/internal/clusterdir"
)

// This file keeps the nodes of a copy for tests away from the original's databases, whatever the root says.

// isolation returns the arguments that replace the root's in the module node-config, from which the cloud's firewall follows
// too. It is empty unless the directory is a copy.
func isolation(dir clusterdir.Directory) map[string]any {
	if !dir.IsCopy() {
		return nil
	}
	return map[string]any{"egress": []string{}, "log_receivers": []string{}, "strict_egress": true}
}

// overrideFiles returns the files that are added to the unpacked modules.
func overrideFiles(dir clusterdir.Directory, module string) map[string][]byte {
	arguments := isolation(dir)
	if len(arguments) == 0 {
		return nil
	}
	override := []byte("module \"node_config\" {\n")
	for _, name := range slices.Sorted(maps.Keys(arguments)) {
		override = fmt.Appendf(override, "  %s = %v\n", name, arguments[name])
	}
	return map[string][]byte{module + "/copy_override.tf": append(override, "}\n"...)}
}
