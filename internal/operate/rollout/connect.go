package rollout

import (
	"net/http"

	"github.com/strongroom/strongroom/internal/operate/vaultclient"
)

// DefaultAgentPort is the port of the agents, unless their image was baked with another one.
const DefaultAgentPort = 9810

// FromEnvironment returns a source whose clients are configured by Vault's environment variables. The agents are
// reached with the same certificates as the servers.
func FromEnvironment(apiPort, agentPort int) (*Source, error) {
	c, err := vaultclient.ReadEnvironment(vaultclient.Needs{DefaultAddress: true, Hint: "docs/guides/upgrades.md has the policy for its token"})
	if err != nil {
		return nil, err
	}
	client, name, err := c.Open()
	if err != nil {
		return nil, err
	}
	agents := vaultclient.EitherName(&http.Transport{Proxy: http.ProxyFromEnvironment, TLSClientConfig: c.Transport.TLSClientConfig}, name)
	return &Source{Client: client, Agents: &http.Client{Transport: agents}, APIPort: apiPort, AgentPort: agentPort}, nil
}
