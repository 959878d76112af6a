package keys

import (
	"fmt"
	"slices"
	"strings"

	"github.com/strongroom/strongroom/internal/clusterdir"
)

// A restore makes earlier key shares valid again. If the present holders have too few of them, the former holders are
// recalled: they get a holder's certificate, although the folders do not name them, and no rekey gives them a share.

// PlanRecalls returns the steps after which these former holders, and no others, are recalled.
func PlanRecalls(r *clusterdir.Run, needed []Person) ([]clusterdir.Step, error) {
	p, err := newPlanner(r)
	if err != nil {
		return nil, err
	}
	var steps []clusterdir.Step
	for _, old := range p.People {
		if old.Recalled && !p.names(old.Name) && !slices.Contains(needed, old.Person) {
			title := fmt.Sprintf("Withdraw the certificate of the former holder %s, whose key share is no longer needed.", old.Name)
			steps = append(steps, p.step(title, func(e *editor) error { return e.take(old.Person) }))
		}
	}
	for _, person := range needed {
		if CheckName(person.Name) != nil || p.isKnown(person) {
			continue
		}
		title := fmt.Sprintf("Give the former holder %s a holder's certificate until the next rekey, "+
			"because the present holders have too few of the key shares that the data requires.", person)
		steps = append(steps, p.step(title, func(e *editor) error { return e.recall(person) }))
	}
	return steps, nil
}

// names reports whether a folder contains a public key with that name.
func (p *planner) names(name string) bool {
	return slices.ContainsFunc(p.people, func(person Person) bool { return strings.EqualFold(person.Name, name) })
}

// isKnown reports whether the folders or the grants contain a person's name or key.
func (p *planner) isKnown(person Person) bool {
	matches := func(other Person) bool { return strings.EqualFold(other.Name, person.Name) || other.Key == person.Key }
	return slices.ContainsFunc(p.people, matches) || slices.ContainsFunc(p.People, func(g Grant) bool { return matches(g.Person) })
}

func (e *editor) recall(p Person) error {
	if err := e.give(p); err != nil {
		return err
	}
	e.setRecalled(p, true)
	return nil
}

// admit ends a recall, because the folders name the person.
func (e *editor) admit(p Person) error {
	if err := e.give(p); err != nil {
		return err
	}
	e.setRecalled(p, false)
	return nil
}

func (g *grants) setRecalled(p Person, recalled bool) {
	i := slices.IndexFunc(g.People, func(granted Grant) bool { return granted.Person == p })
	g.People[i].Recalled = recalled
}
