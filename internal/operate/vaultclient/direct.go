package vaultclient

import (
	"time"

	"github.com/strongroom/strongroom/internal/vault"
)

// Direct returns a client for the server at the address alone, which may be sealed or not initialised. It repeats no request.
func (c Connection) Direct(timeout time.Duration) *vault.Client {
	return vault.Over(c.Transport, c.Address, timeout)
}
