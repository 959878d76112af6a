package scalinggroup

import (
	"github.com/strongroom/strongroom/internal/clusterdir"
	"github.com/strongroom/strongroom/internal/clusterdir/bake"
)

// mayLackImages reports whether more images have been baked than the notes name. Release 0.4.0 has noted only the last
// one that it published.
func (n record) mayLackImages(latest clusterdir.Image) bool {
	noted := int64(len(n.images()))
	return noted > 0 && bake.Serial(latest.Version) > noted
}
