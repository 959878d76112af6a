package resource

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/strongroom/strongroom/internal/catalogue/control"
	"github.com/strongroom/strongroom/internal/catalogue/host"
	"github.com/strongroom/strongroom/internal/catalogue/overlay"
)

// ProcessSecrets requires that no process has a secret in its environment or command line. Secrets are recognised by the name of the
// variable or by their format. The report contains names and positions, never values.
type ProcessSecrets struct {
	Variables []string `yaml:"variables" json:"variables"` // names of variables that contain secrets
}

func (s *ProcessSecrets) Key() control.Key { return control.Key{Kind: "process_secrets", Name: "none"} }

func (s *ProcessSecrets) Validate() error {
	var r require
	r.that(len(s.Variables) > 0, "variables is empty")
	for _, v := range s.Variables {
		r.that(variableName().MatchString(v), "variable %q is not a valid name", v)
	}
	return r.err()
}

func (s *ProcessSecrets) Render(control.Profile) ([]overlay.Fragment, error) { return nil, nil }

func (s *ProcessSecrets) Verify(_ context.Context, h host.Host, stage control.Stage) []control.Observation {
	if !stage.Runs() {
		return nil
	}
	o := effective(s.Key())
	const source = "/proc/*/{environ,cmdline}"
	want := "no tokens or unseal keys, none of " + strings.Join(s.Variables, ", ")
	processes, err := h.Processes()
	if err != nil {
		o.unknown(source, want, err)
		return o.out
	}
	var found []string
	for _, p := range processes {
		who := fmt.Sprintf("process %d (%s): ", p.PID, p.Name)
		for _, name := range p.Environment {
			if slices.Contains(s.Variables, name) {
				found = append(found, who+"environment "+name)
			}
		}
		for _, where := range p.Secrets {
			found = append(found, who+where)
		}
		if p.Unreadable != "" {
			o.unknown(fmt.Sprintf("/proc/%d", p.PID), want, errors.New(p.Unreadable))
		}
	}
	o.check(source, want, joined(found, fmt.Sprintf("none found in %d processes", len(processes))), len(found) == 0)
	return o.out
}
