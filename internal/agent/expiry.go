package agent

import (
	"crypto/x509"
	"path/filepath"
	"slices"
	"sync"
	"time"

	"github.com/strongroom/strongroom/internal/base/certificates"
	"github.com/strongroom/strongroom/internal/catalogue/control"
	"github.com/strongroom/strongroom/internal/cluster/keyshares"
	"github.com/strongroom/strongroom/internal/node/expiry"
)

// dates are the parts of the list of what expires that the agent has to remember.
type dates struct {
	mu       sync.Mutex
	roles    []expiry.Entry // nil: they have not been read
	token    []expiry.Entry // likewise
	license  time.Time
	support  time.Time
	packages time.Time
	// loaded is configure's list from when the running server started.
	loaded []expiry.Entry
}

func (d *dates) update(change func()) {
	d.mu.Lock()
	defer d.mu.Unlock()
	change()
}

// expiring returns the node's list. It asks no server, and is safe for concurrent use.
func (a *Agent) expiring() []expiry.Entry {
	a.dates.mu.Lock()
	defer a.dates.mu.Unlock()
	all := slices.Concat(a.configuredDates(), a.loginDates(), a.waiverDates(), a.softwareDates(), a.keptTokenDates())
	return expiry.Limit(expiry.Evaluate(all, time.Now()))
}

// noteLoadedDates remembers which certificates a newly started server has read.
func (a *Agent) noteLoadedDates() {
	if a.Root == "" {
		return
	}
	loaded, _ := expiry.Read(filepath.Join(a.Root, expiry.ConfigurePath)) // The list reports the error.
	a.dates.update(func() { a.dates.loaded = loaded })
}

// configuredDates completes what configure has recorded.
func (a *Agent) configuredDates() []expiry.Entry {
	recorded, err := expiry.Read(filepath.Join(a.Root, expiry.ConfigurePath))
	if err != nil || len(recorded) == 0 {
		return a.unconfiguredDates()
	}
	snapshotToken, _ := expiry.Read(filepath.Join(a.Root, expiry.SnapshotPath)) // Without it, the date stays unknown.
	var entries []expiry.Entry
	for _, e := range recorded {
		switch {
		case e.Name == expiry.SnapshotTokenName && len(snapshotToken) > 0:
			entries = append(entries, snapshotToken...)
		case e.Name == expiry.LicenseName && !a.dates.license.IsZero():
			entries = append(entries, e.Until(time.Time{}, a.dates.license))
		default:
			entries = append(entries, a.dates.asLoaded(e))
		}
	}
	return entries
}

// asLoaded returns the earlier entry for a certificate whose replacement the running server has not read.
func (d *dates) asLoaded(e expiry.Entry) expiry.Entry {
	for _, old := range d.loaded {
		if e.ReadAtStart && old.Name == e.Name && old.Unknown == "" && old.Expires.Before(e.Expires) {
			old.Note = "the node has a replacement, which the server reads only when it starts"
			old.Remedy = "run `imagebuild node restart`"
			return old
		}
	}
	return e
}

// unconfiguredDates lists the agent's own TLS material, and says that the rest is missing.
func (a *Agent) unconfiguredDates() []expiry.Entry {
	entries := []expiry.Entry{{
		Kind: expiry.Other, Name: "node.hcl", Unknown: "hostcheck configure has not listed what it refers to",
		Remedy: "`imagebuild node logs hostcheck-configure` shows the reason",
	}}
	const remedy = "replace it at its source, and reboot the node"
	chain, cas := a.material.current.Load().certificates()
	if len(chain) > 0 {
		entries = append(entries, expiry.Entry{Name: "tls.cert", Remedy: remedy}.Chain(chain, cas, chain)...)
	}
	if len(cas) > 0 {
		entries = append(entries, expiry.Entry{Name: "tls.ca", Remedy: remedy}.Bundle(cas, chain)...)
	}
	return entries
}

// certificates returns the node's chain and the CAs. Both were checked when they were read, and may be empty.
func (m material) certificates() (chain, cas []*x509.Certificate) {
	cas, _ = certificates.Parse(m.ca)
	if m.cert != nil {
		chain, _ = x509.ParseCertificates(slices.Concat(m.cert.Certificate...))
	}
	return chain, cas
}

// loginDates lists what the agent's access to the server depends on. A token from a login is replaced by the next login.
func (a *Agent) loginDates() []expiry.Entry {
	logsIn := a.Session.LogsIn()
	switch {
	case logsIn && a.dates.roles == nil:
		return []expiry.Entry{{
			Kind: expiry.CA, Name: "role", Unknown: "the agent has not read the login roles yet", Expected: true,
			Remedy: "if the server is unsealed, `imagebuild node logs hostcheck` shows the reason",
		}}
	case logsIn:
		return a.dates.roles
	case a.Session.Possible() && a.dates.token == nil:
		return []expiry.Entry{givenToken(agentTokenName).NoExpiry("the agent asks the server when it is unsealed")}
	}
	return a.dates.token
}

func (a *Agent) waiverDates() []expiry.Entry {
	d := a.Exporter.Report()
	e := expiry.Entry{
		Kind: expiry.Waiver, Name: "waiver",
		Remedy: "bake an image that passes the control or extends the waiver, and roll it out",
	}
	if d == nil {
		return []expiry.Entry{e.NoExpiry("the host has not been verified")}
	}
	var entries []expiry.Entry
	for _, c := range d.Controls {
		if c.Waiver != nil {
			e.Name = "waiver/" + c.ID
			e.Spare = c.Outcome == control.Pass
			entries = append(entries, e.Until(time.Time{}, c.Waiver.Expires))
		}
	}
	return entries
}

// The limits of the alerts StrongroomPackagesOld and StrongroomServerSupportEnds.
const (
	packagesLast  = 45 * expiry.Day
	supportNotice = 90 * expiry.Day
)

func (a *Agent) softwareDates() []expiry.Entry {
	packages := expiry.Entry{
		Kind: expiry.Software, Name: "image.packages",
		Remedy: "bake an image from a current lock file, and roll it out: see imagebuild help old-images",
	}
	if a.dates.packages.IsZero() {
		packages = packages.NoExpiry("the image does not state their date")
	} else {
		packages.Expires = a.dates.packages.Add(packagesLast).UTC()
		packages.WarningAt = packages.Expires
		packages.Note = "the packages are 45 days old at that date, and the node keeps working"
	}
	if a.dates.support.IsZero() { // Most release lines end when the next one appears.
		return []expiry.Entry{packages}
	}
	return []expiry.Entry{packages, {
		Kind: expiry.Software, Name: "image.server-support",
		Expires: a.dates.support, WarningAt: a.dates.support.Add(-supportNotice),
		Remedy: "upgrade to a newer release line: see imagebuild help upgrade",
	}}
}

// keptTokenDates lists the tokens that wait on this node for their owners.
func (a *Agent) keptTokenDates() []expiry.Entry {
	kept, _ := keyshares.Kept(a.Root).List() // The outstanding shares report the error.
	var entries []expiry.Entry
	for _, envelope := range kept {
		end, err := time.Parse(time.RFC3339, envelope.Expires)
		if err != nil {
			continue // A share has no end.
		}
		e := expiry.Entry{
			Kind: expiry.Token, Name: "shares/" + envelope.Owner(),
			Remedy: "run `imagebuild shares fetch`, or `imagebuild shares discard " + envelope.ID() + "` if it has expired",
		}
		if len(expiry.Named(entries, e.Name)) > 0 {
			e.Name += "/" + envelope.ID()
		}
		entries = append(entries, e.Until(envelope.Made, end))
	}
	return entries
}
