package docstest

import (
	"fmt"
	"strings"
	"testing"

	"go.yaml.in/yaml/v4"

	"github.com/strongroom/strongroom/internal/testkit/must"
)

func TestSourceDescribesEachItemOnce(t *testing.T) {
	items := []Item{
		{Path: "bond", Name: "mtu", Facts: []string{"1500"}},
		{Path: "vlan", Name: "mtu", Facts: []string{"1500"}},
		{Path: "tunnel", Name: "mtu", Facts: []string{"1400"}},
	}
	for text, want := range map[string]string{
		"{bond|vlan: {mtu: a|b}, tunnel: {mtu: c}}":     "|---|\n| `mtu` | 1500 | a\\|b |\n<nil>",
		"{bond|vlan: {mtu: a}}":                         "tunnel mtu is missing",
		"{bond|vlan: {mtu: a}, tunnel: {mtu: }}":        "tunnel: mtu has no description",
		"{bond|vlan: {mtu: a, b: c}, tunnel: {mtu: d}}": "b is not in the code",
		"{bond|vlan: {mtu: a}, vlan: {mtu: b}}":         "described twice",
		"{bond|vlan|tunnel: {mtu: a}}":                  `differs between "bond" and "tunnel"`,
	} {
		var source map[string]descriptions
		must.NoError(t, yaml.Unmarshal([]byte(text), &source))
		regions, err := join(source, []string{"Key", "Default", "Meaning"}, items)
		if got := fmt.Sprint(regions["bond|vlan"], err); !strings.Contains(got, want) {
			t.Errorf("%s: got %q, want %q in it", text, got, want)
		}
	}
}

func TestPageMarksEachRegionOnce(t *testing.T) {
	const begin = "<!-- generated: a -->\n"
	const end = "<!-- end -->\n"
	for page, want := range map[string]string{
		"above\n" + begin + "old\n" + end + "below": "above\n" + begin + "\n$1\n\n" + end + "below<nil>",
		"prose\n":                       "add the lines",
		begin + end + begin + end:       "marked twice",
		begin + "prose\n" + begin + end: "has no end",
		"<!-- generated: b -->\n" + end: `"b" has no source`,
	} {
		if got := fmt.Sprint(Regions{"a": "$1\n"}.fill(page)); !strings.Contains(got, want) {
			t.Errorf("%q: got %q, want %q in it", page, got, want)
		}
	}
}
