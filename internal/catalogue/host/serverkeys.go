package host

import (
	"context"

	"github.com/strongroom/strongroom/internal/catalogue/host/keysearch"
)

// ServerKeys answers ErrNotRunning.
func (NotRunning) ServerKeys(context.Context, keysearch.Scope) (keysearch.Result, error) {
	return keysearch.Result{}, ErrNotRunning
}
