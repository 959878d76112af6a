package loadtest

import (
	"fmt"
	"net/http"
	"testing"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/strongroom/strongroom/internal/testkit/must"
	"github.com/strongroom/strongroom/internal/testkit/servertest"
)

// secrets is the number of secrets that writes go to, as in wrk.lua.
const secrets = 100

// Pacer sends requests at a fixed rate. It keeps its connections from one run to the next.
type Pacer struct{ server *servertest.Client }

// NewPacer returns a pacer for the server of a client.
func NewPacer(server *servertest.Client) Pacer {
	own := servertest.NewClient(server.URL, server.CA)
	own.HTTP.Transport = &http.Transport{TLSClientConfig: own.TLS, MaxConnsPerHost: Connections, MaxIdleConnsPerHost: Connections}
	return Pacer{own}
}

// Run returns the latency of each request. It counts from the time at which the request was due, so a server that
// stalls cannot hide that by holding up its clients.
func (p Pacer) Run(t testing.TB, perSecond int, length time.Duration, r Request) []time.Duration {
	t.Helper()
	gap := time.Second / time.Duration(perSecond)
	latencies := make([]time.Duration, length/gap)
	var clients errgroup.Group
	began := time.Now()
	for i := range latencies {
		request := r
		if r.Method == http.MethodPut && r.Token != "" {
			request.Path += fmt.Sprint(1 + i%secrets)
		}
		due := began.Add(time.Duration(i) * gap)
		time.Sleep(time.Until(due))
		clients.Go(func() error {
			err := request.Send(*p.server)
			latencies[i] = time.Since(due)
			return err
		})
	}
	must.NoError(t, clients.Wait())
	return latencies
}
