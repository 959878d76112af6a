package nft_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/strongroom/strongroom/internal/base/benchtest"
)

// Lists by country or reputation have that many networks.
func BenchmarkGrowthOfSets(b *testing.B) {
	benchtest.Growth(b, "read a firewall's set of %d networks", 10_000, func(b *testing.B, size int) func() {
		inFreshNetns(b)
		load(b, "table inet filter {\n set blocked { type ipv4_addr; flags interval; elements = {"+networks(size, "%s,")+"} }\n"+
			" chain input { type filter hook input priority 0; policy drop; ip saddr @blocked drop; }\n}\n")
		return func() { readRuleset(b) }
	})
}

func BenchmarkGrowthOfRules(b *testing.B) {
	benchtest.Growth(b, "read %d firewall rules", 100, func(b *testing.B, size int) func() {
		inFreshNetns(b)
		load(b, "table inet filter {\n chain input { type filter hook input priority 0; policy drop;\n"+networks(size, "ip saddr %s tcp dport 8200 accept\n")+"}\n}\n")
		return func() { readRuleset(b) }
	})
}

// networks writes networks that are not adjacent, each in a format.
func networks(count int, format string) string {
	var out strings.Builder
	for i := range count {
		fmt.Fprintf(&out, format, fmt.Sprintf("%d.%d.%d.0/24", 20+i>>15, i>>7&255, i<<1&255))
	}
	return out.String()
}
