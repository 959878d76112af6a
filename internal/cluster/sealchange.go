package cluster

import "github.com/strongroom/strongroom/internal/catalogue/report"

// noteSeal reports how far a change of the seal has come on this node.
func (j *Joiner) noteSeal(own serverState) {
	phase := ""
	switch {
	case own.migration:
		phase = report.SealChangePending
	case j.DisabledSeal != nil && j.DisabledSeal():
		phase = report.SealChangeDone
	}
	j.update(func(s *Status) { s.SealChange = phase })
}

// awaitsKeyHolders says why a sealed server does not unseal itself during a change of its seal; nil: there is none.
func (j *Joiner) awaitsKeyHolders(own serverState) error {
	switch {
	case own.migration:
		return failed("have the key holders run imagebuild unseal --migrate, or vault operator unseal -migrate at this node (see imagebuild help change-seal)",
			"the server is sealed and waits for its key holders, because its seal is being changed to %s", own.seal)
	case own.seal != "shamir" && j.Status().SealChange != "":
		return failed("remove the disabled seal block from node.hcl, or unseal with the recovery keys (see imagebuild help change-seal)",
			"the seal has been changed, but the server does not unseal itself while node.hcl contains the disabled seal")
	}
	return nil
}
