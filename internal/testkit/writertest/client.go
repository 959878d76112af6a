package writertest

import (
	"errors"
	"net/http"
	"time"

	"github.com/hashicorp/vault/api"

	"github.com/strongroom/strongroom/internal/base/certificates"
	"github.com/strongroom/strongroom/internal/testkit/must"
	"github.com/strongroom/strongroom/internal/vault"
)

// Direct returns a client that sends each request once, and only to its address: it uses no proxy, and follows no redirect.
// The server's name may be empty.
func Direct(address, serverName string, ca []byte, token string) *api.Client {
	web := &http.Client{
		Transport:     &http.Transport{TLSClientConfig: vault.TLS(certificates.Pool(ca), serverName)},
		CheckRedirect: func(*http.Request, []*http.Request) error { return errors.New("the server redirects") },
	}
	client := must.Get(api.NewClient(&api.Config{Address: address, HttpClient: web, Timeout: 15 * time.Second}))
	client.SetToken(token)
	return client
}

func disconnect(client *api.Client) { client.CloneConfig().HttpClient.CloseIdleConnections() }
