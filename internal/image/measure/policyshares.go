package measure

import (
	"crypto"
	"crypto/rand"
	"crypto/sha256"
	"fmt"

	"filippo.io/keygen"
)

// sharesLabel must never change, or no new image would get the shares that nodes remember. Its length is not that of a
// policy, so its signature is never published.
const sharesLabel = "strongroom: the key of the policy for remembered key shares, version 1"

// WithShares returns a key that also signs the last phase of the boot with a second key, to which nodes seal key shares.
// Images without that signature open the data, but not the shares. They may take commands from unmeasured SMBIOS tables.
//
// The second key is derived from the first (c2sp.org/det-keygen), so that users have no further key to keep.
func (k PolicyKey) WithShares() (PolicyKey, error) {
	label := sha256.Sum256([]byte(sharesLabel))
	secret, err := k.signer.Sign(rand.Reader, label[:], crypto.SHA256) // PKCS #1 v1.5 uses no random numbers.
	if err != nil {
		return PolicyKey{}, fmt.Errorf("cannot derive the policy key for key shares: %w", err)
	}
	defer clear(secret)
	derived, err := keygen.RSA(policyBits, secret)
	if err != nil {
		return PolicyKey{}, fmt.Errorf("cannot derive the policy key for key shares: %w", err)
	}
	k.forShares = &PolicyKey{signer: derived, public: &derived.PublicKey}
	return k, nil
}

func (k PolicyKey) signForShares(ready PhaseValue) (signedPolicy, error) {
	policy, err := k.sign(ready)
	if err != nil {
		return signedPolicy{}, err
	}
	public, err := k.PEM()
	policy.UnsealKey = string(public)
	return policy, err
}
