package vaultclient

import (
	"cmp"
	"errors"
	"net/url"
)

// Cluster returns the cluster for the commands of package roles. It does not connect yet.
func (c Connection) Cluster() (*Cluster, error) {
	server, _, err := c.Open()
	if err != nil {
		return nil, err
	}
	address, err := url.Parse(server.Address())
	if err != nil {
		return nil, errors.New("connect to the cluster: VAULT_ADDR is not the URL of a server")
	}
	options := Options{Timeout: requestTimeout, Retries: 2}
	if c.config != nil {
		options = Options{Timeout: server.ClientTimeout(), Retries: server.MaxRetries()}
	}
	return &Cluster{NewClient(server, options).Do, c.Transport, cmp.Or(address.Port(), "443")}, nil
}
