package main

import (
	"context"
	"errors"
	"io/fs"

	"github.com/strongroom/strongroom/internal/cluster/raftdata"
)

func readTear(ctx context.Context) (raftdata.Tear, error) {
	keys, err := requiredKeys(ctx)
	return keys.Tear, err
}

// requiredKeys examines the keys, and starts the socket for that if necessary.
func requiredKeys(ctx context.Context) (raftdata.Keys, error) {
	state, err := raftdata.Call(ctx, raftdata.Socket, raftdata.Request{Step: raftdata.ReadKeys})
	if errors.Is(err, fs.ErrNotExist) {
		state.Keys, err = readKeys(ctx)
	}
	return state.Keys, err
}
