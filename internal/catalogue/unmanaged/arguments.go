package unmanaged

import (
	"errors"
	"fmt"
	"io/fs"
	"slices"
	"strings"

	"github.com/strongroom/strongroom/internal/catalogue/host"
)

var argumentsClean = check{
	id: "process-secrets-absent",
	verify: func(r *run) {
		const source, want = "/proc/*/cmdline", "no tokens or unseal keys"
		processes, err := r.Processes()
		if err != nil {
			r.unknown(source, want, err)
			return
		}
		var found []string
		for _, p := range processes {
			what := slices.DeleteFunc(slices.Clone(p.Secrets), func(s string) bool { return !strings.HasPrefix(s, "argument") })
			if text := list(what, p.InCommand); text != "" {
				found = append(found, fmt.Sprintf("%s (process %d): %s", p.Name, p.PID, text))
			}
			// The environment is read last, and only root may read that of other accounts.
			if p.Unreadable != "" && !strings.HasPrefix(p.Unreadable, "environ:") {
				r.unknown(fmt.Sprintf("/proc/%d", p.PID), want, errors.New(p.Unreadable))
			}
		}
		if !r.asRoot() && !slices.ContainsFunc(processes, func(p host.ProcessSummary) bool { return p.PID == 1 }) {
			r.unknown(source, want, fmt.Errorf("/proc hides the processes of other accounts: %w", fs.ErrPermission))
		}
		r.hold(len(found) == 0, source, want, list(found, "none"),
			"# end the process, revoke the secret, and enter it on standard input: vault login -, vault operator unseal")
	},
}
