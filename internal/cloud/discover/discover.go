package discover

import (
	"context"
	"fmt"
	"net/http"
	"time"

	"github.com/strongroom/strongroom/internal/cloud"
)

// Finder lists instances.
type Finder struct {
	Metadata cloud.Metadata
	HTTP     *http.Client // for the clouds' APIs; nil: one that trusts the image's CA certificates
}

// requestTimeout includes the response. The joiner gives the whole search ten seconds.
const requestTimeout = 5 * time.Second

// Find returns the addresses of the running instances that an auto_join string selects, without this one, at most 32.
// Finding none is an error. Each request to the API is sent once: the caller decides when to search again.
func (f *Finder) Find(ctx context.Context, config string) ([]string, error) {
	a, err := parse(config)
	if err != nil {
		return nil, err
	}
	instance := cloud.Instance(*f)
	if f.HTTP == nil {
		instance = cloud.NewInstance(f.Metadata, requestTimeout)
	}
	defer instance.HTTP.CloseIdleConnections()
	found, err := a.provider.Find(ctx, instance, a.options)
	if err != nil {
		return nil, fmt.Errorf("provider %s: %w", a.provider.Label, err)
	}
	return found, nil
}
