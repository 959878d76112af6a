package inspect

import (
	"context"
	"strings"

	"github.com/strongroom/strongroom/internal/image/leaks"
)

// leaks scans the root for secrets and leftovers of the build machine, as a bake does before it seals the image.
func (in *inspector) leaks(ctx context.Context) {
	found, err := leaks.Scan(ctx, in.tree, in.options.AllowedLeaks)
	in.Root.Leaks = found
	if err != nil {
		in.add("leaks", Unknown, in.root.name, "the scan is incomplete: %w", err)
	}
	for _, f := range found {
		in.add("leaks", Fail, in.root.name, "%v", f).Hint = f.Fix
	}
	if err != nil || len(found) > 0 {
		return
	}
	if n := len(in.options.AllowedLeaks); n > 0 {
		var names []string
		for _, a := range in.options.AllowedLeaks {
			names = append(names, a.Path+" ("+a.Kind+")")
		}
		in.add("leaks", Pass, in.root.name, "no secrets or leftovers of the build machine, except %d allowed: %s", n, strings.Join(names, ", "))
		return
	}
	in.add("leaks", Pass, in.root.name, "no secrets or leftovers of the build machine")
}
