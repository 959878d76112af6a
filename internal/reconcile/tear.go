package reconcile

// planAfterTear only switches machines on and renews the people's certificates, which a repair or a restore may need.
func planAfterTear(f observedState) *plan {
	p := newPlan(f)
	p.blocked = f.view.Tear().CheckStop()
	p.add(maintenance, f.work.Revive...)
	if f.stale == nil {
		p.prepend(f.keys)
	}
	return p
}
