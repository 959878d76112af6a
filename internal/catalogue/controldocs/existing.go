package controldocs

import (
	"fmt"
	"strings"

	"github.com/strongroom/strongroom/hardening/existing"
)

// existingHosts lists the checks that `hostcheck verify` runs on a host without a baseline.
func (r *reference) existingHosts() {
	r.WriteString(`
## Checks of existing hosts

On a host that Strongroom did not bake, ` + "`hostcheck verify`" + ` runs these checks instead of the controls above. They
examine effects, however those were achieved, and keep no server down: a failed **must** check only sets the exit
status. A check that means the same as a control has its id, so one waiver or alert covers both.
[Check a Vault host](../docs/existing/check.md) describes the command.

| check | severity | guide | what it requires, and why |
|---|---|---|---|
`)
	for _, c := range existing.Checks() {
		severity, why := c.Severity, c.Rationale
		if c.Procedure != "" {
			severity, why = "procedure", why+" What to do: "+c.Procedure+"."
		}
		fmt.Fprintf(r, "| %s | %s | %s | **%s.** %s |\n",
			code(c.ID), severity, strings.Join(c.Guide, ", "), cell(prose(c.Title)), cell(prose(why)))
	}
}
