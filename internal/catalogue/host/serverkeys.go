package host

import (
	"context"
	"sync/atomic"

	"github.com/strongroom/strongroom/internal/catalogue/host/keysearch"
)

// ServerKeys answers ErrNotRunning.
func (NotRunning) ServerKeys(context.Context, keysearch.Scope) (keysearch.Result, error) {
	return keysearch.Result{}, ErrNotRunning
}

var searched atomic.Int64

// FilesSearched returns how many files this process has opened in its searches for a server's keys and for leaked secrets.
func FilesSearched() int64 { return searched.Load() }
