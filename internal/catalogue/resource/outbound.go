package resource

import (
	"context"
	"slices"
	"strings"

	"github.com/strongroom/strongroom/internal/catalogue/control"
	"github.com/strongroom/strongroom/internal/catalogue/host"
	"github.com/strongroom/strongroom/internal/catalogue/overlay"
)

// Outbound checks the outbound connections that node.hcl has allowed, in the sets of the firewall.
type Outbound struct {
	// Require is "limited" if no rule may allow every address, or "resolver" if the resolver must work on a node that
	// needs it.
	Require string `yaml:"require" json:"require"`
}

func (b *Outbound) Key() control.Key { return control.Key{Kind: "outbound", Name: b.Require} }

func (b *Outbound) Validate() error {
	var r require
	r.that(b.Require == "limited" || b.Require == "resolver", "require %q is neither limited nor resolver", b.Require)
	return r.err()
}

func (b *Outbound) Render(control.Profile) ([]overlay.Fragment, error) { return nil, nil }

func (b *Outbound) Verify(ctx context.Context, h host.Host, stage control.Stage) []control.Observation {
	if !stage.Runs() {
		return nil
	}
	o := effective(b.Key())
	const source = "netlink nf_tables sets"
	ruleset, err := h.Ruleset(ctx)
	if err != nil {
		o.unknown(source, "readable", err)
		return o.out
	}
	sets := map[string][]string{}
	for _, t := range ruleset.Tables {
		for _, s := range t.Sets {
			if t.Name == FirewallTable {
				sets[s.Name] = s.Elements
			}
		}
	}
	if b.Require == "resolver" {
		needed := len(sets["resolver4"]) > 0
		running := len(sets["restricted_ports"]) > 0
		got := "running"
		if !needed {
			got = "not needed"
		} else if !running {
			got = "needed, and not running"
		}
		o.check(source, "running, or not needed", got, running || !needed)
		return o.out
	}
	var open []string
	for _, element := range slices.Concat(sets["egress4"], sets["egress6"], sets["egress_ports4"], sets["egress_ports6"]) {
		if network, _, _ := strings.Cut(element, " . "); strings.HasSuffix(network, "/0") {
			open = append(open, strings.Replace(element, " . ", " port ", 1))
		}
	}
	o.none(source, "no rule for every address", joined(open, ""))
	return o.out
}
