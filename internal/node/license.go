package node

import "github.com/strongroom/strongroom/internal/node/hclfile"

// License is the licence of Vault Enterprise. A licence from IBM Passport Advantage Online covers several editions, so
// the node names its own.
type License struct {
	Key     Reference `json:"key" hcl:"key" format:"reference"`
	Edition string    `json:"edition,omitempty" hcl:"edition,optional"` // "standard"; empty: a licence from HashiCorp
	AddOns  string    `json:"add_ons,omitempty" hcl:"add_ons,optional"` // "kmip"
}

func (l *License) check(at *hclfile.Block, image Image) {
	switch {
	case image.Server != "vault":
		at.Fail(at.Start(), "remove the block", "license is for Vault Enterprise")
	case l.AddOns != "" && l.Edition == "":
		at.Fail(at.Key("add_ons"), "set edition too, as in the licence", "add_ons without edition")
	}
}
