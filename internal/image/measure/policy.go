package measure

import (
	"crypto"
	"crypto/rand"
	"crypto/rsa"
	"crypto/sha256"
	"crypto/x509"
	"encoding/binary"
	"encoding/hex"
	"encoding/json"
	"encoding/pem"
	"fmt"

	"github.com/strongroom/strongroom/internal/base/hints"
)

// PolicyKey signs PCR 11 policies. A TPM unseals data that is bound to its public key for every image with a signed policy, so that an updated image can
// unlock the data of the previous one.
type PolicyKey struct {
	signer crypto.Signer
	public *rsa.PublicKey
	// forShares adds a policy of its own. It may be nil.
	forShares *PolicyKey
}

// policyBits is the RSA key size for policies: TPMs must load the public key, and not all support more than 2048 bits.
const policyBits = 2048

// NewPolicyKey returns a policy key. It must be an RSA key, because systemd supports no other for this.
func NewPolicyKey(signer crypto.Signer) (PolicyKey, error) {
	public, ok := signer.Public().(*rsa.PublicKey)
	if !ok {
		return PolicyKey{}, hints.With(fmt.Errorf("unsupported key type %T: PCR policies require an RSA key", signer.Public()), generateKey)
	}
	if public.N.BitLen() != policyBits {
		return PolicyKey{}, hints.With(fmt.Errorf("unsupported key size %d: PCR policies require %d bits, which every TPM 2.0 supports", public.N.BitLen(), policyBits), generateKey)
	}
	return PolicyKey{signer: signer, public: public}, nil
}

const generateKey = "openssl genpkey -algorithm RSA -pkeyopt rsa_keygen_bits:2048 -out key.pem"

// PEM returns the public key, for the section .pcrpkey.
func (k PolicyKey) PEM() ([]byte, error) {
	der, err := x509.MarshalPKIXPublicKey(k.public)
	if err != nil {
		return nil, err
	}
	return pem.EncodeToMemory(&pem.Block{Type: "PUBLIC KEY", Bytes: der}), nil
}

// Fingerprint returns the SHA-256 of the RSAPublicKey (PKCS #1) in DER, as in systemd's "pkfp".
func (k PolicyKey) Fingerprint() Digest { return sha256.Sum256(x509.MarshalPKCS1PublicKey(k.public)) }

// signedPolicy is one policy in the format of systemd-measure(1).
type signedPolicy struct {
	PCRs        []int  `json:"pcrs"`
	Fingerprint string `json:"pkfp"`
	Policy      string `json:"pol"`
	Signature   []byte `json:"sig"`
	// UnsealKey is our addition, which systemd ignores. It is the public key of the policy for key shares, in PEM.
	UnsealKey string `json:"strongroom_unseal_key,omitempty"`
}

// Sign signs a policy for each phase from the initrd on, and returns them as JSON for the section .pcrsig. The boot stub itself unseals nothing, so its phase
// needs no policy. The output is reproducible.
func (k PolicyKey) Sign(values []PhaseValue) ([]byte, error) {
	var policies []signedPolicy
	for _, v := range values {
		if v.Phase == "" {
			continue
		}
		policy, err := k.sign(v)
		if err != nil {
			return nil, err
		}
		policies = append(policies, policy)
	}
	if k.forShares != nil {
		policy, err := k.forShares.signForShares(values[len(values)-1])
		if err != nil {
			return nil, err
		}
		policies = append(policies, policy) // It is the last, because verifiers take the first policy for a value.
	}
	return json.Marshal(map[string][]signedPolicy{"sha256": policies})
}

func (k PolicyKey) sign(v PhaseValue) (signedPolicy, error) {
	policy := policyPCR11(v.SHA256)
	digest := sha256.Sum256(policy[:])
	signature, err := k.signer.Sign(rand.Reader, digest[:], crypto.SHA256)
	if err != nil {
		return signedPolicy{}, fmt.Errorf("cannot sign the policy of phase %q: %w", v.Phase, err)
	}
	return signedPolicy{PCRs: []int{11}, Fingerprint: k.Fingerprint().String(), Policy: hex.EncodeToString(policy[:]), Signature: signature}, nil
}

// policyPCR11 returns the digest of a TPM policy that requires a value of PCR 11 in the SHA-256 bank (TPM 2.0 Library, part 3, TPM2_PolicyPCR).
func policyPCR11(value Digest) Digest {
	const (
		commandPolicyPCR = 0x0000017f
		algorithmSHA256  = 0x000b
	)
	composite := sha256.Sum256(value[:])
	message := make([]byte, sha256.Size) // the initial digest of a session is zero
	message = binary.BigEndian.AppendUint32(message, commandPolicyPCR)
	message = binary.BigEndian.AppendUint32(message, 1) // number of selections
	message = binary.BigEndian.AppendUint16(message, algorithmSHA256)
	message = append(message, 3, 0, 1<<(11-8), 0) // three bytes, a bit for each PCR
	return sha256.Sum256(append(message, composite[:]...))
}
