package lab

import (
	"context"

	"github.com/strongroom/strongroom/internal/clusterdir"
	"github.com/strongroom/strongroom/internal/platform/lab/drill"
)

// Drills returns the drills of the lab. replace runs imagebuild up --replace-machine.
func (l Lab) Drills(r *clusterdir.Run, replace func(name string) error) *drill.Session {
	return drill.NewSession(r, drillMachines{l, r, replace}, l.machines)
}

// drillMachines implements [drill.Machines].
type drillMachines struct {
	Lab
	run     *clusterdir.Run
	replace func(name string) error
}

func (d drillMachines) Replace(_ context.Context, name string) error { return d.replace(name) }

func (d drillMachines) Restart(ctx context.Context, name string, withoutSeed bool) error {
	m, err := d.Find(name)
	if err != nil {
		return err
	}
	if err := d.Kill(ctx, name); err != nil {
		return err
	}
	return d.switchOn(ctx, d.run, m, withoutSeed)
}
