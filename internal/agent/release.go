package agent

import (
	"context"
	"time"

	"github.com/strongroom/strongroom/internal/agent/telemetry"
	"github.com/strongroom/strongroom/internal/catalogue/packagedate"
	"github.com/strongroom/strongroom/internal/vault/release"
)

// watchRelease exports the server's release and the date of the packages until the context ends. On an installed host,
// an upgrade does not restart the agent.
func (a *Agent) watchRelease(ctx context.Context, probe *serverProbe) {
	tick := time.NewTicker(a.Interval)
	defer tick.Stop()
	for {
		packages := packagedate.Read("/")
		a.Exporter.SetPackagesDate(packages)
		a.dates.update(func() { a.dates.packages = packages })
		a.exportRelease(ctx, probe)
		select {
		case <-ctx.Done():
			return
		case <-tick.C:
		}
	}
}

// exportRelease exports the server's release, and warns about one that is newer than this hostcheck: it may have changed what a node relies on.
func (a *Agent) exportRelease(ctx context.Context, probe *serverProbe) {
	version := probe.release(ctx)
	license := probe.licenseEnd()
	a.dates.update(func() { a.dates.license = license })
	v, ok := release.Parse(version)
	if !ok {
		return // redacted, or the server does not respond
	}
	known, until := release.Covered(a.Server.ID, v)
	support, ends := supportOf(a.Server.ID, version, time.Now())
	a.dates.update(func() { a.dates.support = ends })
	a.Exporter.SetServer(telemetry.Server{Version: version, Known: known, Support: support, SupportEnds: ends})
	if a.newServer.changed(version) && !known {
		a.Log.WarnContext(ctx, a.Server.Name+" is newer than this hostcheck knows: check its release notes", "version", version, "known_until", until)
	}
}

// supportOf returns the state of a release's support. It is only exported, and is no control: its end reaches all nodes
// at once.
func supportOf(product, version string, now time.Time) (state string, ends time.Time) {
	switch ok, known, _ := release.Supported(product, version, now.UTC().Format(time.DateOnly)); {
	case !known:
		state = telemetry.SupportUnknown
	case ok:
		state = telemetry.Supported
	default:
		state = telemetry.SupportEnded
	}
	return state, release.SupportEnds(product, version)
}
