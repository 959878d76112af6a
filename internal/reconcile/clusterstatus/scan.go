package clusterstatus

import (
	"context"
	"fmt"
	"os"
	"strings"

	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/clusterdir"
	"github.com/strongroom/strongroom/internal/clusterdir/bake"
	"github.com/strongroom/strongroom/internal/image/scan"
)

// The places in a directory where a scan looks, unless its options name others.
const (
	FeedsDir    = clusterdir.OutDir + "/feeds"
	WaiversFile = "vulnerability-waivers.yaml"
)

func (c *collector) scan(ctx context.Context, o scan.Options) {
	var download []string // Feeds that a flag names may come from anywhere.
	if len(o.Feeds) == 0 {
		o.Feeds = []string{c.run.Dir.Path(FeedsDir)}
		download = []string{hints.Quote("imagebuild", "scan", "--download-feeds", o.Feeds[0])}
		if !c.has(FeedsDir) {
			c.DownloadFeeds = download[0]
			return
		}
	}
	if nothingIsBaked := c.State == Absent && !c.has(bake.SBOMFile); nothingIsBaked {
		return
	}
	words := []string{"imagebuild", "scan", c.run.Dir.Path(bake.SBOMFile)}
	for _, feed := range o.Feeds {
		words = append(words, "--feed", feed)
	}
	if c.has(WaiversFile) {
		o.Waivers = c.run.Dir.Path(WaiversFile)
		words = append(words, "--waivers", o.Waivers)
	}
	details := hints.Quote(words...)

	found, err := scan.Image(ctx, c.run.Dir.Path(bake.SBOMFile), o)
	if err != nil {
		c.Vulnerabilities = &Vulnerabilities{Verdict: scan.Unknown, Actions: map[scan.Action]int{}, Gaps: []string{hints.Render(err)}}
		if !c.has(bake.SBOMFile) {
			download = nil
		}
		c.cannot("The image cannot be scanned", err, download...)
		return
	}
	v := &Vulnerabilities{Image: found.Image.Version, Verdict: found.Verdict, Actions: found.Actions, Gaps: found.Gaps}
	c.Vulnerabilities = v
	if others := c.view.Select(func(n clusterdir.Node) bool { return n.Answers() && n.Status.Image.Version != v.Image }); len(others) > 0 {
		v.Gaps = append(v.Gaps, fmt.Sprintf("%s does not describe the image on %s", bake.SBOMFile, clusterdir.List(others)))
	}
	if len(found.Gaps) == 0 {
		download = nil
	}
	if len(v.Gaps) > 0 {
		c.ask("The scan is incomplete: "+strings.Join(v.Gaps, "; ")+".", append(download, details)...)
		if v.Verdict == scan.Clean {
			v.Verdict = scan.Unknown
		}
	}
	if v.fixable() > 0 {
		c.ask("An admin should take the fixes for known vulnerabilities. The scan says which need a newer release.", details, c.up("--update"))
	}
	if v.Actions[scan.ActionAssess] > 0 {
		c.ask("Assess the vulnerabilities about which the feeds cannot decide, and accept them in "+c.run.Dir.Path(WaiversFile)+".", details)
	}
}

func (v *Vulnerabilities) fixable() int {
	return v.Actions[scan.ActionBake] + v.Actions[scan.ActionUpgrade]
}

func (c *collector) has(name string) bool {
	_, err := os.Stat(c.run.Dir.Path(name))
	return err == nil
}
