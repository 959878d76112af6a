package adopt

import (
	"cmp"
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"os"
	"path/filepath"
	"strings"

	"github.com/hashicorp/vault/api"

	"github.com/strongroom/strongroom/internal/base/text"
	"github.com/strongroom/strongroom/internal/operate/rollout"
)

// FromEnvironment returns the connection that Vault's own command would use, with the token of its last login unless
// VAULT_TOKEN is set. As in a rollout, a member's certificate may be valid for its own address or the cluster's name.
func FromEnvironment() (Connection, error) {
	config := api.DefaultConfig()
	if config.Error != nil {
		return Connection{}, fmt.Errorf("connect to the cluster: %w", config.Error)
	}
	transport, ok := config.HttpClient.Transport.(*http.Transport)
	if !ok {
		return Connection{}, errors.New("connect to the cluster: the Vault client has an unsupported transport")
	}
	c := Connection{
		Address: strings.TrimSpace(config.Address), Namespace: os.Getenv(api.EnvVaultNamespace), Transport: transport,
		Token: []byte(strings.TrimSpace(os.Getenv(api.EnvVaultToken))),
	}
	if home, err := os.UserHomeDir(); err == nil && len(c.Token) == 0 {
		saved, _ := text.ReadFileUpTo(filepath.Join(home, ".vault-token"), 64<<10) // without a token, the plan says so
		c.Token, _ = text.Line(saved)
	}
	if address, err := url.Parse(c.Address); err == nil {
		c.Transport = rollout.EitherName(transport, cmp.Or(transport.TLSClientConfig.ServerName, address.Hostname()))
	}
	return c, nil
}
