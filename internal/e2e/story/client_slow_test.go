//go:build bake && slow

package story

import (
	"context"
	"net/http"
	"net/url"
	"strings"
	"sync"
	"time"

	"github.com/hashicorp/vault/api"

	"github.com/strongroom/strongroom/internal/base/wait"
	"github.com/strongroom/strongroom/internal/testkit/must"
)

// client returns Vault's own client with its defaults and the variables of an admin's login. Without the lab's proxy, a
// redirect to a node's address would leave this computer.
func (u *user) client() *api.Client {
	variables := u.types(quiet + login + `printf '%s\n' "$VAULT_ADDR" "$VAULT_CACERT" "$VAULT_TLS_SERVER_NAME" "$VAULT_TOKEN" "$VAULT_PROXY_ADDR"`)
	values := strings.Split(variables, "\n")
	config := api.DefaultConfig()
	config.Address = values[0]
	must.NoError(u.t, config.ConfigureTLS(&api.TLSConfig{CACert: values[1], TLSServerName: values[2]}))
	config.HttpClient.Transport.(*http.Transport).Proxy = http.ProxyURL(must.Get(url.ParseRequestURI(values[4])))
	client := must.Get(api.NewClient(config))
	client.SetToken(values[3])
	return client
}

// writeDuring writes ten times a second, as an application would, while it calls work.
func (u *user) writeDuring(work func()) (sent, failed int) {
	client := u.client()
	ctx, cancel := context.WithCancel(u.t.Context())
	var writer sync.WaitGroup
	writer.Go(func() {
		for range wait.Every(100 * time.Millisecond).Attempts(ctx) {
			sent++
			if _, err := client.KVv2("secret").Put(u.t.Context(), "counter", map[string]any{"value": sent}); err != nil {
				u.t.Log(err)
				failed++
			}
		}
	})
	defer writer.Wait()
	defer cancel()
	work()
	return // The writer counts until it has ended.
}
