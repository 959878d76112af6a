// Package firewalltest declares and lists the firewall's sets with the program nft.
package firewalltest

import (
	"encoding/json"
	"fmt"
	"os/exec"
	"slices"
	"strings"
	"testing"

	"github.com/strongroom/strongroom/internal/node"
	"github.com/strongroom/strongroom/internal/node/firewall"
)

// Declarations are the sets as the baked ruleset has them.
func Declarations() string {
	var out strings.Builder
	for _, s := range firewall.Sets(node.Firewall{}) {
		kind := "ipv4_addr"
		if s.IPv6 {
			kind = "ipv6_addr"
		}
		fmt.Fprintf(&out, "  set %s {\n type %s\n flags interval\n auto-merge\n }\n", s.Name, kind)
	}
	return out.String()
}

// Expect checks the elements of a set.
func Expect(t *testing.T, nft, set string, want ...string) {
	t.Helper()
	if got := Listing(t, nft, set); !slices.Equal(got, want) {
		t.Errorf("set %s has %q, want %q", set, got, want)
	}
}

// Listing returns the elements of a set according to nft.
func Listing(t *testing.T, nft, set string) []string {
	t.Helper()
	out, err := exec.Command(nft, "-j", "list", "set", "inet", "strongroom", set).Output()
	if err != nil {
		t.Fatalf("nft: %v", err)
	}
	var reply struct {
		Nftables []struct {
			Set *struct {
				Elem []json.RawMessage `json:"elem"`
			} `json:"set"`
		} `json:"nftables"`
	}
	if err := json.Unmarshal(out, &reply); err != nil {
		t.Fatal(err)
	}
	var elements []string
	for _, item := range reply.Nftables {
		if item.Set == nil {
			continue
		}
		for _, raw := range item.Set.Elem {
			var address string
			var network struct {
				Prefix struct {
					Addr string `json:"addr"`
					Len  int    `json:"len"`
				} `json:"prefix"`
			}
			if json.Unmarshal(raw, &address) == nil {
				elements = append(elements, address)
			} else if json.Unmarshal(raw, &network) == nil && network.Prefix.Addr != "" {
				elements = append(elements, fmt.Sprintf("%s/%d", network.Prefix.Addr, network.Prefix.Len))
			} else {
				elements = append(elements, string(raw))
			}
		}
	}
	return elements
}
