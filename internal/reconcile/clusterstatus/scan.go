package clusterstatus

import (
	"context"
	"fmt"
	"os"
	"strings"

	"github.com/strongroom/strongroom/internal/clusterdir"
	"github.com/strongroom/strongroom/internal/clusterdir/bake"
	"github.com/strongroom/strongroom/internal/image/scan"
)

// The places in a directory where a scan looks, unless its options name others.
const (
	FeedsDir    = clusterdir.OutDir + "/feeds"
	WaiversFile = "vulnerability-waivers.yaml"
)

func (s *collector) scan(ctx context.Context, o scan.Options) {
	if len(o.Feeds) == 0 && s.has(FeedsDir) {
		o.Feeds = []string{s.run.Dir.Path(FeedsDir)}
	}
	nothingIsBaked := s.State == Absent && !s.has(bake.SBOMFile)
	if len(o.Feeds) == 0 || nothingIsBaked {
		return
	}
	words := []string{"imagebuild", "scan", s.run.Dir.Path(bake.SBOMFile)}
	for _, feed := range o.Feeds {
		words = append(words, "--feed", feed)
	}
	if s.has(WaiversFile) {
		o.Waivers = s.run.Dir.Path(WaiversFile)
		words = append(words, "--waivers", o.Waivers)
	}
	details := clusterdir.Quote(words...)

	found, err := scan.Image(ctx, s.run.Dir.Path(bake.SBOMFile), o)
	if err != nil {
		s.Vulnerabilities = &Vulnerabilities{Verdict: scan.Unknown, Actions: map[scan.Action]int{}, Gaps: []string{err.Error()}}
		s.cannot("The image cannot be scanned", err)
		return
	}
	v := &Vulnerabilities{Image: found.Image.Version, Verdict: found.Verdict, Actions: found.Actions, Gaps: found.Gaps}
	s.Vulnerabilities = v
	if others := s.view.Select(func(n clusterdir.Node) bool { return n.Answers() && n.Status.Image.Version != v.Image }); len(others) > 0 {
		v.Gaps = append(v.Gaps, fmt.Sprintf("%s does not describe the image on %s", bake.SBOMFile, list(others)))
	}
	if len(v.Gaps) > 0 {
		s.ask("The scan is incomplete: "+strings.Join(v.Gaps, "; ")+".", details)
		if v.Verdict == scan.Clean {
			v.Verdict = scan.Unknown
		}
	}
	if v.fixable() > 0 {
		s.ask("An admin should take the fixes for known vulnerabilities. The scan says which need a newer release.", details, s.up("--update"))
	}
	if v.Actions[scan.ActionAssess] > 0 {
		s.ask("Assess the vulnerabilities about which the feeds cannot decide, and accept them in "+s.run.Dir.Path(WaiversFile)+".", details)
	}
}

func (v *Vulnerabilities) fixable() int {
	return v.Actions[scan.ActionBake] + v.Actions[scan.ActionUpgrade]
}

func (s *collector) has(name string) bool {
	_, err := os.Stat(s.run.Dir.Path(name))
	return err == nil
}
