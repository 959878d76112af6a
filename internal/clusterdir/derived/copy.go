package derived

import (
	"errors"
	"fmt"
	"slices"

	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/clusterdir"
	"github.com/strongroom/strongroom/internal/node"
)

// originalsReceivers are the blocks whose destinations would take a copy for the original. A copy needs those of the other
// blocks, such as the seal and the bucket.
var originalsReceivers = []string{"proxy", "logs", "audit", "telemetry", "server", "recovery"}

// CheckIsolated returns an error if the directory is a copy for tests, and a node could reach the original's services. name is
// that of the file which describes the node.
func CheckIsolated(dir clusterdir.Directory, name string, config *node.Config) error {
	if !dir.IsCopy() {
		return nil
	}
	file := dir.Path(name)
	var problems []error
	firewall := config.Firewall
	if len(firewall.Egress)+len(firewall.Rules)+len(firewall.LogReceivers) > 0 || !config.StrictEgress() {
		problems = append(problems, OriginalIsInReach(file, "firewall", "other machines"))
	}
	for _, d := range config.Destinations("") {
		if slices.Contains(originalsReceivers, d.Key) {
			problems = append(problems, OriginalIsInReach(file, d.Key, d.Host))
		}
	}
	return errors.Join(problems...)
}

// OriginalIsInReach returns the error for a block of node.hcl that leads from a copy for tests to a destination.
func OriginalIsInReach(file, block, destination string) error {
	return hints.With(fmt.Errorf("%s: the block %s would let this copy for tests reach %s, which the original uses", file, block, destination),
		"remove that setting in the copy: see imagebuild help copy")
}
