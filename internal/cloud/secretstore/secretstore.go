// Package secretstore reads the secrets that node.hcl refers to in the stores of clouds, as this instance.
package secretstore

import (
	"context"
	"errors"
	"time"

	"github.com/strongroom/strongroom/internal/cloud"
	"github.com/strongroom/strongroom/internal/cloud/all"
)

// requestTimeout is as long as the whole reading of a reference may take.
const requestTimeout = 15 * time.Second

// Client reads from the store of every provider.
type Client struct {
	readers map[string]cloud.SecretReader // by the label of the store
}

// New returns a client that trusts the image's CA certificates. It sends no request.
func New(metadata cloud.Metadata) Client {
	return open(cloud.NewInstance(metadata, requestTimeout))
}

func open(instance cloud.Instance) Client {
	c := Client{map[string]cloud.SecretReader{}}
	for _, store := range all.Providers().SecretStores() {
		c.readers[store.Label] = store.Reader(instance)
	}
	return c
}

// Read returns the value of the secret that a reference names.
func (c Client) Read(ctx context.Context, reference string) ([]byte, error) {
	store := all.Providers().SecretStoreOf(reference)
	if store == nil {
		return nil, errors.New("invalid reference")
	}
	return c.readers[store.Label](ctx, reference)
}
