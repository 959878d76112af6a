package snapshot

import (
	"errors"
	"net/http"

	"github.com/strongroom/strongroom/internal/base/proxy"
	"github.com/strongroom/strongroom/internal/cloud"
	"github.com/strongroom/strongroom/internal/cloud/all"
	"github.com/strongroom/strongroom/internal/node"
	"github.com/strongroom/strongroom/internal/node/reference"
)

// User is a person who reads a store from a workstation.
type User struct {
	Getenv func(string) string // provides the credentials
	CAs    []byte              // in PEM; trusted beside the CAs of the system and of the sink
}

// Open returns the object store of a sink block. It sends no request.
func (u User) Open(block node.SnapshotSink) (Sink, error) {
	store := all.Providers().ObjectStores().Find(block.Type)
	if store == nil {
		return nil, errors.New("unsupported type of sink")
	}
	client := storeClient(block, reference.Reader{}.WithCAs(u.CAs), onWorkstation)
	config := cloud.BucketConfig{Name: block.Name(), Options: block.AllOptions(), Getenv: u.Getenv}
	return store.Open(cloud.Instance{HTTP: client}, config)
}

func onWorkstation(t *http.Transport) http.RoundTripper {
	return advising{proxy.FromEnvironment(t), networkHint}
}

// networkHint takes the place of the hint at a node's firewall.
func networkHint(r *http.Request, err error) string {
	hasOwnHint := tlsHint(r, err) != "" || errors.As(err, new(*proxy.RefusalError)) || errors.Is(err, proxy.ErrInvalid)
	if hasOwnHint {
		return ""
	}
	return "check that the store runs, and that this computer reaches " + r.URL.Host
}
