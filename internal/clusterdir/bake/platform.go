package bake

import (
	"fmt"
	"strings"

	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/catalogue/control"
	"github.com/strongroom/strongroom/internal/clusterdir"
)

// checkPlatform refuses an image that no node of the cluster would run.
func (c *recipe) checkPlatform(cluster clusterdir.Cluster) error {
	isForContainers := strings.HasSuffix(c.choice.Profile, "/"+control.Container)
	if isForContainers == cluster.InContainers {
		return nil
	}
	nodes := "machines"
	if cluster.InContainers {
		nodes = "containers"
	}
	return hints.With(fmt.Errorf("%s: the profile %q is not for this cluster's %s", c.dir.Path(TemplateFile), c.choice.Profile, nodes),
		"restore the profile; for another platform, write a new directory with imagebuild init")
}

func (c *recipe) isForCloud() bool { return strings.HasSuffix(c.choice.Profile, "/cloud") }
