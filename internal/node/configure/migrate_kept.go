package configure

import (
	"errors"

	"github.com/strongroom/strongroom/internal/node/configsig"
)

// errMayWithdrawAccess means that neither file is safe: the kept one may be planted, and the source's may grant too much.
var errMayWithdrawAccess = errors.New("release 0.3.0 may have kept it, and the source's node.hcl would undo its changes")

// mayWithdrawAccess reports whether an admin may have sent the file to a release that kept no evidence, in order to take
// away something that the source's file grants. Revocations do not count, because they are held in any case.
func (e examiner) mayWithdrawAccess(k kept) bool {
	_, attached := configsig.Detach(k.Content)
	claimsEvidence := len(k.Tags) > 0 || k.Voucher != nil || attached != nil
	if !k.Sent || claimsEvidence {
		return false
	}
	base, other, valid := e.parseBoth(k)
	if !valid || base.Operator == nil { // Without the operator's API, nobody can have sent a file.
		return false
	}
	return other.Operator == nil || !grantsNoMore(base, other)
}
