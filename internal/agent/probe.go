package agent

import (
	"cmp"
	"context"
	"errors"
	"log/slog"
	"sync"
	"time"

	"github.com/strongroom/strongroom/internal/agent/telemetry"
	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/catalogue/server"
	"github.com/strongroom/strongroom/internal/vault"
)

const (
	probeTimeout = 3 * time.Second
	// probeCache is how long a result is kept, so that any number of load balancers costs the server one request a second.
	probeCache = time.Second
)

// serverProbe reads the health of the local server.
type serverProbe struct {
	product server.Product
	client  *vault.Client
	log     *slog.Logger

	mu      sync.Mutex
	checked time.Time
	health  telemetry.Health
	version string // of the server; empty: unknown
	id      string // of its cluster; empty: unknown
	license string // when it expires; empty: unknown
	err     error
	trouble once
}

func newServerProbe(product server.Product, addr string, m material, log *slog.Logger) *serverProbe {
	return &serverProbe{
		product: product,
		client:  vault.New(vault.Options{Address: addr, CAs: m.cas, ServerName: m.name, Timeout: probeTimeout, Connections: 1, AnyDateOnLoopback: true}),
		log:     log,
	}
}

// check returns the server's health. The reason of an error is in the log only, since anybody may read the probe's result.
func (p *serverProbe) check(ctx context.Context) (telemetry.Health, error) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if time.Since(p.checked) < probeCache {
		return p.health, p.err
	}
	response, err := p.client.Health(ctx)
	if ctx.Err() != nil { // the caller has gone, which is no news of the server
		return telemetry.Health{}, err
	}
	p.checked, p.health, p.err = time.Now(), serverHealth(response), nil
	p.version = response.Version
	p.id = response.ClusterID
	p.license = cmp.Or(response.License.ExpiryTime, p.license)
	reason := ""
	if err != nil {
		reason = hints.Render(err)
		p.health, p.err = telemetry.Health{}, errors.New(p.product.Name+" does not respond")
	}
	if p.trouble.changed(reason) && reason != "" {
		p.log.WarnContext(ctx, "cannot read the health of "+p.product.Name, "error", reason)
	}
	return p.health, p.err
}

// release returns the server's version; empty: unknown.
func (p *serverProbe) release(ctx context.Context) string {
	_, _ = p.check(ctx)
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.version
}

// cluster returns the id that the server has last reported for its cluster. It is empty while the server is sealed.
func (p *serverProbe) cluster() string {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.id
}

// licenseEnd returns the last date that the server has reported for its licence, or zero.
func (p *serverProbe) licenseEnd() time.Time {
	p.mu.Lock()
	defer p.mu.Unlock()
	end, _ := time.Parse(time.RFC3339, p.license)
	return end
}

func serverHealth(h vault.Health) telemetry.Health {
	return telemetry.Health{
		Initialized:        h.Initialized,
		Sealed:             h.Sealed,
		Standby:            h.Standby,
		PerformanceStandby: h.PerformanceStandby,
		DRSecondary:        h.ReplicationDRMode == "secondary",
		Removed:            h.RemovedFromCluster && vault.Removed(h.Sealed, !h.Standby, h.HAConnectionHealthy),
		Cut:                h.HAConnectionHealthy != nil && !*h.HAConnectionHealthy,
	}
}
