package raftdata

import (
	"testing"

	"github.com/strongroom/strongroom/internal/conventions/surface"
)

func TestOldLeftOutIsReadWhole(t *testing.T) {
	d := Directory{Path: surface.Directory(t, "cbeeee6f/node")}
	surface.Whole(t, "cbeeee6f/node/raft/left-out.json", d.leftOut())
}

func TestOldSeenKeysAreReadWhole(t *testing.T) {
	surface.Stored(t, "a84684a9/seen-keys.json", seenKeysFormat, func(content []byte) ([]byte, error) {
		value, err := seenKeysFormat.Decode(content)
		if err != nil {
			return nil, err
		}
		return seenKeysFormat.Encode(value, content)
	})
}
