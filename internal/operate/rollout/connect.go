package rollout

import (
	"cmp"
	"errors"
	"fmt"
	"net/http"
	"net/url"

	"github.com/hashicorp/vault/api"

	"github.com/strongroom/strongroom/internal/base/hints"
)

// FromEnvironment returns a source whose clients are configured by Vault's environment variables. The agents are
// reached with the same certificates as the servers.
func FromEnvironment(apiPort, agentPort int) (*Source, error) {
	config := api.DefaultConfig()
	if config.Error != nil {
		return nil, fmt.Errorf("connect to the cluster: %w", config.Error)
	}
	transport, ok := config.HttpClient.Transport.(*http.Transport)
	if !ok {
		return nil, errors.New("connect to the agents: the Vault client has an unsupported transport")
	}
	client, err := api.NewClient(config)
	if err != nil {
		return nil, fmt.Errorf("connect to the cluster: %w", err)
	}
	if client.Token() == "" {
		return nil, hints.With(errors.New("connect to the cluster: VAULT_TOKEN is not set"), "docs/upgrades.md has the policy for its token")
	}
	client.SetMaxRetries(0) // the rollout polls anyway
	address, err := url.Parse(client.Address())
	if err != nil {
		return nil, fmt.Errorf("connect to the cluster: %w", err)
	}
	name := cmp.Or(transport.TLSClientConfig.ServerName, address.Hostname())
	config.HttpClient.Transport = EitherName(transport, name)
	agents := EitherName(&http.Transport{Proxy: http.ProxyFromEnvironment, TLSClientConfig: transport.TLSClientConfig}, name)
	return &Source{Client: client, Agents: &http.Client{Transport: agents}, APIPort: apiPort, AgentPort: agentPort}, nil
}
