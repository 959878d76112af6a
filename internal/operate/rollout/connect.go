package rollout

import (
	"fmt"
	"net/http"
	"net/url"
	"strconv"

	"github.com/strongroom/strongroom/internal/operate/vaultclient"
)

// DefaultAgentPort is the port of the agents, unless their image was baked with another one.
const DefaultAgentPort = 9810

// FromEnvironment returns a source whose clients are configured by Vault's environment variables. The agents are
// reached with the same certificates and the same proxy as the servers.
func FromEnvironment(apiPort, agentPort int) (*Source, error) {
	c, err := vaultclient.ReadEnvironment(vaultclient.Needs{DefaultAddress: true, Hint: "docs/guides/upgrades.md has the policy for its token"})
	if err != nil {
		return nil, err
	}
	return newSource(c, apiPort, agentPort)
}

// FromMember returns a source for a connection to one member. The other members have the same port, and the agents are
// behind the same proxy. The environment has no influence.
func FromMember(c vaultclient.Connection, agentPort int) (*Source, error) {
	address, err := url.Parse(c.Address)
	if err != nil {
		return nil, err
	}
	apiPort, err := strconv.Atoi(address.Port())
	if err != nil {
		return nil, fmt.Errorf("the member's address %s has no port", c.Address)
	}
	return newSource(c, apiPort, agentPort)
}

func newSource(c vaultclient.Connection, apiPort, agentPort int) (*Source, error) {
	client, name, err := c.Open()
	if err != nil {
		return nil, err
	}
	agents := vaultclient.EitherName(&http.Transport{
		Proxy: c.Transport.Proxy, OnProxyConnectResponse: c.Transport.OnProxyConnectResponse, TLSClientConfig: c.Transport.TLSClientConfig,
	}, name)
	return &Source{Client: client, Agents: &http.Client{Transport: agents}, APIPort: apiPort, AgentPort: agentPort}, nil
}
