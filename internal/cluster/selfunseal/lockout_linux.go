package selfunseal

import (
	"errors"
	"fmt"
	"io"

	"github.com/google/go-tpm/legacy/tpm2"
)

// Bits of TPMA_PERMANENT.
const (
	lockoutAuthSet = 1 << 2
	inLockout      = 1 << 9
)

var errLockedOut = errors.New("the TPM is locked out after too many power cuts, and has a lockout password; " +
	"leave the machine running until the lockout ends, or enrol the node again")

// endLockout lets systemd-creds use a TPM that has counted power cuts as wrong passwords. This weakens nothing, because
// every program can do the same unless the TPM has a lockout password.
func (k *ShareStore) endLockout(tpm io.ReadWriter) error {
	state, err := readPermanentState(tpm)
	if err != nil {
		return fmt.Errorf("read the state of the TPM: %w", err)
	}
	if state&inLockout == 0 {
		return nil
	}
	if state&lockoutAuthSet != 0 { // A wrong attempt would block that password too, often for a day.
		return errLockedOut
	}
	noPassword := tpm2.AuthCommand{Session: tpm2.HandlePasswordSession, Attributes: tpm2.AttrContinueSession}
	if err := tpm2.DictionaryAttackLockReset(tpm, noPassword); err != nil {
		return fmt.Errorf("end the lockout of the TPM: %w", err)
	}
	k.Log.Info("ended the lockout of the TPM")
	return nil
}

func readPermanentState(tpm io.ReadWriter) (uint32, error) {
	properties, _, err := tpm2.GetCapability(tpm, tpm2.CapabilityTPMProperties, 1, uint32(tpm2.TPMAPermanent))
	if err != nil {
		return 0, err
	}
	for _, property := range properties {
		if p, ok := property.(tpm2.TaggedProperty); ok && p.Tag == tpm2.TPMAPermanent {
			return p.Value, nil
		}
	}
	return 0, errors.New("the response lacks TPMA_PERMANENT")
}
