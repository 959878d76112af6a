package main

import (
	"context"
	"errors"
	"io/fs"

	"github.com/strongroom/strongroom/internal/cluster/raftdata"
)

func (own baked) readTear(ctx context.Context) (raftdata.Tear, error) {
	keys, err := own.requiredKeys(ctx)
	return keys.Tear, err
}

// requiredKeys examines the keys, and starts the socket for that unless the host's baseline is too old to allow it.
func (own baked) requiredKeys(ctx context.Context) (raftdata.Keys, error) {
	if !own.servesHolders {
		return raftdata.Keys{}, nil
	}
	state, err := raftdata.Call(ctx, raftdata.Socket, raftdata.Request{Step: raftdata.ReadKeys})
	if errors.Is(err, fs.ErrNotExist) {
		state.Keys, err = readKeys(ctx)
	}
	return state.Keys, err
}
