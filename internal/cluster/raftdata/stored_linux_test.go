package raftdata

import (
	"testing"

	"github.com/strongroom/strongroom/internal/conventions/surface"
)

func TestOldLeftOutIsReadWhole(t *testing.T) {
	d := Directory{Path: surface.Directory(t, "cbeeee6f/node")}
	surface.Whole(t, "cbeeee6f/node/raft/left-out.json", d.leftOut())
}
