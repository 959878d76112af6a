package adopt

import (
	"github.com/strongroom/strongroom/internal/operate/vaultclient"
)

// FromEnvironment returns the connection that Vault's own command would use, with the token of its last login unless
// VAULT_TOKEN is set. As in a rollout, a member's certificate may be valid for its own address or the cluster's name.
func FromEnvironment() (Connection, error) {
	c, err := vaultclient.ReadEnvironment(vaultclient.Needs{DefaultAddress: true, SavedToken: true})
	if err != nil {
		return Connection{}, err
	}
	transport := vaultclient.EitherName(c.Transport, c.Name())
	return Connection{Address: c.Address, Token: []byte(c.Token), Namespace: c.Namespace, Transport: transport}, nil
}
