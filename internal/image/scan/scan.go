// Package scan finds the known vulnerabilities of an image by comparing its SBOM with downloaded advisories. It says
// what removes each of them, and which of them lie in code that cannot run. It never uses the network.
package scan

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/strongroom/strongroom/internal/image/scan/feed"
)

// DefaultMaxAge is the age from which a feed is too old, unless the options give another.
const DefaultMaxAge = 7 * 24 * time.Hour

// Options are the advisories to compare an image with, and what makes the scan fail.
type Options struct {
	Feeds   []string // zip files, directories and files with OSV records
	MaxAge  time.Duration
	Now     time.Time
	CVEList string // without it, no vulnerability of the kernel or of a package is ruled out
	// ServerVersion is the release of the server, for an SBOM that lacks it.
	ServerVersion string

	FailOn      feed.Severity // feed.Unrated: no finding fails
	OnlyFixed   bool          // only findings with a remedy fail
	OnlyRated   bool          // findings without a severity do not fail
	Ignore      []string      // IDs of accepted vulnerabilities or advisories
	OnlyActions []Action      // only findings with one of these actions fail; empty for all
	Waivers     string        // a file that accepts vulnerabilities until a date
}

// Image scans the output directory of a bake, an SBOM, or any file that contains the root file system of an image.
func Image(ctx context.Context, name string, o Options) (*Report, error) {
	waivers, err := ReadWaivers(o.Waivers)
	if err != nil {
		return nil, err
	}
	s, err := open(ctx, name, o)
	if err != nil {
		return nil, err
	}
	defer s.close()
	advisories, err := readFeeds(ctx, o, s)
	if err != nil {
		return nil, err
	}
	r := s.compare(advisories, o)
	if err := s.ruleOut(ctx, r, o.CVEList); err != nil {
		return nil, err
	}
	r.waive(waivers, o.Now)
	r.conclude(o)
	return r, nil
}

func readFeeds(ctx context.Context, o Options, subjects ...*subject) (*feed.Feed, error) {
	wanted := map[feed.Package]bool{}
	for _, s := range subjects {
		for _, c := range s.components {
			for _, name := range c.ratedAs() {
				wanted[name] = true
			}
		}
	}
	return feed.Read(ctx, o.Feeds, wanted, o.Now)
}

// compare lists the findings, and everything that keeps the list from being complete.
func (s *subject) compare(advisories *feed.Feed, o Options) *Report {
	b := s.inventory
	r := &Report{
		Schema: Schema, Image: Identity{b.Name, b.Version, b.Distribution, b.Created, b.URL()},
		Gaps: []string{}, Unscanned: s.unscanned, Findings: []Finding{},
		Records: advisories.Tally(), architecture: s.architecture(),
	}
	if ids := advisories.Unusable(); len(ids) > 0 {
		r.notice("these records were dropped, because they name no package of Debian, Go or Bitnami: %s",
			strings.Join(shortened(ids, 3), ", "))
	}
	ecosystems := map[string]bool{}
	for _, c := range s.components {
		ecosystems[c.Ecosystem] = true
		found := c.findings(advisories)
		r.Findings = append(r.Findings, found...)
		if c.server != nil {
			r.coverServer(c, found, advisories, o)
		}
	}
	for _, ecosystem := range slices.Sorted(maps.Keys(ecosystems)) {
		c := advisories.Coverage(ecosystem)
		r.Feeds = append(r.Feeds, c)
		if gap := gapIn(c, o); gap != "" {
			r.Gaps = append(r.Gaps, gap)
		}
	}
	if c := advisories.Coverage(feed.Bitnami); c.Records > 0 {
		r.Feeds = append(r.Feeds, c)
	}
	for _, p := range b.Programs {
		const remedy = ": bake the image with an unmodified program"
		switch kind := kindOf(p.Path); {
		case kind != Program && len(p.Modules) == 0:
			r.Gaps = append(r.Gaps, p.Path+" contains no list of its Go modules"+remedy)
		case kind == Server && !p.IsServer():
			r.Gaps = append(r.Gaps, p.Path+" was not built as the Go module of Vault or OpenBao, which advisories name"+remedy)
		}
	}
	return r
}

// coverServer reports what keeps the scan from knowing the server's own flaws.
func (r *Report) coverServer(c component, found []Finding, advisories *feed.Feed, o Options) {
	if c.Version == "" && len(found) > 0 {
		r.Gaps = append(r.Gaps, "the SBOM does not contain the version of "+c.in[0]+
			": bake the image again, or pass the version to `imagebuild scan --server-version`")
	}
	product := feed.Package{Ecosystem: feed.Bitnami, Name: c.server.Product}
	gap := gapIn(advisories.Coverage(feed.Bitnami), o)
	if gap == "" && !slices.ContainsFunc(advisories.About(product), (*feed.Record).Published) {
		gap = "the feed for Bitnami has no record about it: " + downloadOf(feed.Bitnami)
	}
	if gap == "" {
		return
	}
	gap = "flaws of " + product.Name + " may be missing, because " + gap
	undecided := slices.ContainsFunc(found, func(f Finding) bool { return f.Action == ActionAssess })
	if c.server.BeyondGo() || undecided {
		r.Gaps = append(r.Gaps, gap)
	} else {
		r.Notices = append(r.Notices, gap)
	}
}

// downloadOf says where to get the feed for an ecosystem.
func downloadOf(ecosystem string) string {
	database, _, _ := strings.Cut(ecosystem, ":")
	return "download " + urlOf(database)
}

// gapIn returns why a feed cannot show that an image is clean, or "".
func gapIn(c feed.Coverage, o Options) string {
	download := downloadOf(c.Ecosystem)
	switch limit := cmp.Or(o.MaxAge, DefaultMaxAge); {
	case c.Records == 0:
		return fmt.Sprintf("no feed covers %s: %s", c.Ecosystem, download)
	case c.Updated.IsZero():
		return fmt.Sprintf("the records for %s in %s have no date in the past: check the clock, or %s",
			c.Ecosystem, c.Source, download)
	case o.Now.Sub(c.Updated) > limit:
		return fmt.Sprintf("the newest record for %s in %s is from %s, which is more than %g hours ago: %s",
			c.Ecosystem, c.Source, c.Updated.Format(time.DateOnly), limit.Hours(), download)
	}
	return ""
}
