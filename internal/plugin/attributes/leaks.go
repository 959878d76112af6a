package attributes

import (
	"github.com/strongroom/strongroom/internal/catalogue/baseline"
	"github.com/strongroom/strongroom/internal/catalogue/distribution"
	"github.com/strongroom/strongroom/internal/catalogue/resource"
	"github.com/strongroom/strongroom/internal/catalogue/secrets"
	"github.com/strongroom/strongroom/internal/plugin/packer"
)

// allowLeaks writes the blocks allow_leak into the baseline, so that hostcheck accepts what the builder's scan accepts.
func (c *Hardening) allowLeaks(b *baseline.Baseline, wrong *packer.Errors) {
	var allow []secrets.Allowance
	for i, block := range c.AllowLeak {
		a := secrets.Allowance(block)
		if err := a.Validate(); err == nil {
			allow = append(allow, a)
		} else if b.Profile.Layout == distribution.Installed { // the builder reports it with the rest of its image
			wrong.Add("allow_leak", "%d: %w", i+1, err)
		}
	}
	for _, one := range b.Controls {
		for _, r := range one.Resources {
			if search, ok := r.(*resource.LeakedSecrets); ok {
				search.Allow = append(search.Allow, allow...)
			}
		}
	}
}
