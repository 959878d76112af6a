package configure

import (
	"errors"

	"github.com/strongroom/strongroom/internal/node/configsig"
)

// vouched returns the file's voucher, or nil, with what it has to be a signature of. Release 0.3.0 knew no vouchers, so an
// admin sent one as a comment at the end of node.hcl. The content keeps that comment, because its digest names the file.
func (k kept) vouched() (v *configsig.Voucher, purpose configsig.Purpose, signed []byte) {
	if k.Voucher != nil {
		return k.Voucher, k.purpose(), k.Content
	}
	signed, v = configsig.Detach(k.Content)
	return v, configsig.Sent, signed
}

// errMayWithdrawAccess means that neither file is safe: the kept one may be planted, and the source's may grant too much.
var errMayWithdrawAccess = errors.New("release 0.3.0 may have kept it, and the source's node.hcl would undo its changes")

// mayWithdrawAccess reports whether an admin may have sent the file to a release that kept no evidence, in order to take
// away something that the source's file grants. Revocations do not count, because they are held in any case.
func (e examiner) mayWithdrawAccess(k kept) bool {
	voucher, _, _ := k.vouched()
	claimsEvidence := len(k.Tags) > 0 || voucher != nil
	if !k.Sent || claimsEvidence {
		return false
	}
	base, other, valid := e.parseBoth(k)
	if !valid || base.Operator == nil { // Without the operator's API, nobody can have sent a file.
		return false
	}
	return other.Operator == nil || !grantsNoMore(base, other)
}
