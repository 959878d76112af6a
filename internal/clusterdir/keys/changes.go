package keys

import (
	"slices"

	"github.com/strongroom/strongroom/internal/agent/operator"
	"github.com/strongroom/strongroom/internal/clusterdir"
)

// Changes returns the people who have a grant now, and those whom the folders name. Neither includes a recalled holder.
func Changes(dir clusterdir.Directory) (granted, named []Person, _ error) {
	g, err := readGrants(dir)
	if err != nil {
		return nil, nil, err
	}
	for _, grant := range g.People {
		if !grant.Recalled {
			granted = append(granted, grant.Person)
		}
	}
	named, err = readPeople(dir)
	return granted, named, err
}

// PlanGrants returns only those steps of [Plan] that give some people their grants.
func PlanGrants(r *clusterdir.Run, people []Person) ([]clusterdir.Step, error) {
	p, err := newPlanner(r)
	if err != nil {
		return nil, err
	}
	var steps []clusterdir.Step
	for _, person := range people {
		if title := p.due(person); title != "" {
			steps = append(steps, p.step(title, func(e *editor) error { return e.admit(person) }))
		}
	}
	return steps, nil
}

// PlanHolderRenewals returns the steps that renew the certificates of the present key holders, and admit nobody else.
func PlanHolderRenewals(r *clusterdir.Run) ([]clusterdir.Step, error) {
	granted, named, err := Changes(r.Dir)
	if err != nil {
		return nil, err
	}
	return PlanGrants(r, slices.DeleteFunc(granted, func(p Person) bool { return p.Role != operator.Holder || !slices.Contains(named, p) }))
}
