package resource

import (
	"maps"
	"slices"
	"strings"

	"github.com/strongroom/strongroom/internal/base/proxy"
	"github.com/strongroom/strongroom/internal/catalogue/control"
	"github.com/strongroom/strongroom/internal/catalogue/host"
	"github.com/strongroom/strongroom/internal/catalogue/overlay"
	"github.com/strongroom/strongroom/internal/catalogue/unitfile"
	"github.com/strongroom/strongroom/internal/vault/collector"
)

// Complete implements control.Completer. It adds the variables that the baseline's files give the unit to OnlyEnvironment, and leaves one of the
// two lists.
func (p *Process) Complete(files []overlay.Fragment) control.Resource {
	if len(p.OnlyEnvironment) == 0 {
		return p
	}
	complete := *p
	stated, all := statedVariables(unitfile.Planned(files), p.Unit)
	if !all && len(p.NoEnvironment) > 0 {
		complete.OnlyEnvironment = nil
		return &complete
	}
	complete.OnlyEnvironment, complete.NoEnvironment = slices.Clone(p.OnlyEnvironment), nil
	for _, name := range stated {
		if variableName().MatchString(name) && !slices.Contains(complete.OnlyEnvironment, name) && !slices.Contains(p.NoEnvironment, name) {
			complete.OnlyEnvironment = append(complete.OnlyEnvironment, name)
		}
	}
	return &complete
}

// statedVariables returns the variables that the files of an overlay give a unit. They are not all if the unit reads a file that the overlay lacks.
// A unit that cannot be loaded has none; the bake reports why.
func statedVariables(planned host.Host, name string) (names []string, all bool) {
	unit, err := unitfile.Load(planned, name)
	if err != nil {
		return nil, true
	}
	variables, err := unitfile.Environment(planned, unit)
	if err != nil {
		return nil, true
	}
	names = slices.Sorted(maps.Keys(variables))
	for _, s := range unit.Assignments("Service", "PassEnvironment") {
		names = append(names, unitfile.Words(s.Value)...)
	}
	return names, !slices.ContainsFunc(unit.Assignments("Service", "EnvironmentFile"), func(s unitfile.Setting) bool {
		file := strings.TrimPrefix(s.Value, "-")
		_, err := planned.Stat(file)
		// The control lists the variables of these files, so they must not lift the list.
		isWrittenAtBoot := file == proxy.ServerEnvironment || file == collector.EnvironmentFile
		return s.Value != "" && err != nil && !isWrittenAtBoot
	})
}

// verifyFiles checks the variables that the files of an image give the process.
func (p *Process) verifyFiles(h host.Host) []control.Observation {
	if len(p.NoEnvironment) == 0 && len(p.OnlyEnvironment) == 0 || !atRest(h) {
		return nil
	}
	o := onDisk(p.Key())
	source, want := p.Unit+" environment", p.wantedEnvironment()
	var variables map[string]string
	unit, err := unitfile.Load(h, p.Unit)
	if err == nil {
		variables, err = unitfile.Environment(h, unit)
	}
	if err != nil {
		o.unknown(source, want, err)
		return o.out
	}
	var found []string
	for _, name := range slices.Sorted(maps.Keys(variables)) {
		if place := variables[name]; place != "" && p.forbidsVariable(name) {
			found = append(found, name+" ("+place+")")
		}
	}
	o.check(source, want, joined(found, "none"), len(found) == 0)
	return o.out
}

func (p *Process) wantedEnvironment() string {
	if len(p.OnlyEnvironment) > 0 {
		return "only " + strings.Join(p.OnlyEnvironment, ", ")
	}
	return "none of " + strings.Join(p.NoEnvironment, ", ")
}

func (p *Process) forbidsVariable(name string) bool {
	if len(p.OnlyEnvironment) > 0 {
		return !slices.Contains(p.OnlyEnvironment, name)
	}
	return slices.Contains(p.NoEnvironment, name)
}
