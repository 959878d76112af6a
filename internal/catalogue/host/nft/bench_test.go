package nft_test

import (
	"os/exec"
	"testing"
	"time"

	"github.com/strongroom/strongroom/internal/testkit/benchtest"
)

// Lists by country or reputation have that many networks.
func BenchmarkGrowthOfSets(b *testing.B) {
	benchtest.Growth(b, "read a firewall's set of %d networks", 10_000, func(b *testing.B, size int) func() {
		loadBlockList(b, size)
		return func() { readRuleset(b) }
	})
}

// BenchmarkLargeSet has a peer that waits for the same kernel, whose time for a dump grows with the square of a set's size.
func BenchmarkLargeSet(b *testing.B) {
	loadBlockList(b, 100_000)
	var ours, theirs []time.Duration
	for b.Loop() {
		ours = append(ours, benchtest.Time(func() { readRuleset(b) }))
		theirs = append(theirs, benchtest.Time(func() {
			if err := exec.Command("nft", "list", "ruleset").Run(); err != nil {
				b.Fatal(err)
			}
		}))
	}
	benchtest.Report(b, benchtest.Row{What: "read a firewall's set of 100000 networks", Took: benchtest.Median(ours), Peer: "`nft list ruleset`", PeerTook: benchtest.Median(theirs), Goal: 1})
}

func BenchmarkGrowthOfRules(b *testing.B) {
	benchtest.Growth(b, "read %d firewall rules", 100, func(b *testing.B, size int) func() {
		inFreshNetns(b)
		load(b, "table inet filter {\n chain input { type filter hook input priority 0; policy drop;\n"+networks(size, "ip saddr %s tcp dport 8200 accept\n")+"}\n}\n")
		return func() { readRuleset(b) }
	})
}
