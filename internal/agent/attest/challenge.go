package attest

import (
	"crypto/sha256"
	"encoding/binary"
	"fmt"
	"io"

	"github.com/google/go-tpm/legacy/tpm2"
	"github.com/google/go-tpm/tpmutil"
)

// Challenge is a secret that a TPM decrypts only if it contains both an endorsement key and the attestation key. The TCG
// calls this credential activation.
type Challenge struct {
	Index      uint32 `json:"index"`      // of the endorsement key's certificate
	Credential []byte `json:"credential"` // TPMS_ID_OBJECT
	Seed       []byte `json:"seed"`       // encrypted to the endorsement key
}

// CanChallenge reports whether the key of the certificate at an index is supported.
func CanChallenge(index uint32) bool { return index == IndexRSA || index == IndexECC }

// Validate checks the challenge's form.
func (c Challenge) Validate() error {
	const limit = 256
	if !CanChallenge(c.Index) {
		return fmt.Errorf("the index %#x belongs to no supported endorsement key", c.Index)
	}
	for _, part := range [][]byte{c.Credential, c.Seed} {
		if len(part) == 0 || len(part) > limit {
			return fmt.Errorf("the credential and the seed of a challenge must have 1 to %d bytes", limit)
		}
	}
	return nil
}

// storedRSAKey is where many TPMs keep the endorsement key that is slow to derive.
const storedRSAKey = 0x81010001

func (c Challenge) answer(tpm io.ReadWriter) ([]byte, error) {
	if err := c.Validate(); err != nil {
		return nil, err
	}
	k, err := loadKey(tpm)
	if err != nil {
		return nil, err
	}
	defer k.close()
	if c.Index == IndexRSA {
		if secret, err := k.activate(storedRSAKey, c); err == nil {
			return secret, nil
		}
	}
	template, err := endorsementTemplate(tpm, tpmutil.Handle(c.Index))
	if err != nil {
		return nil, err
	}
	endorsementKey, _, err := tpm2.CreatePrimary(tpm, tpm2.HandleEndorsement, tpm2.PCRSelection{}, "", "", template)
	if err != nil {
		return nil, fmt.Errorf("cannot create the endorsement key in the TPM: %w", err)
	}
	defer func() { _ = tpm2.FlushContext(tpm, endorsementKey) }()
	return k.activate(endorsementKey, c)
}

func (k *key) activate(endorsementKey tpmutil.Handle, c Challenge) ([]byte, error) {
	session, _, err := tpm2.StartAuthSession(k.tpm, tpm2.HandleNull, tpm2.HandleNull, make([]byte, sha256.Size), nil,
		tpm2.SessionPolicy, tpm2.AlgNull, tpm2.AlgSHA256)
	if err != nil {
		return nil, fmt.Errorf("cannot start a session with the TPM: %w", err)
	}
	defer func() { _ = tpm2.FlushContext(k.tpm, session) }()
	noPassword := tpm2.AuthCommand{Session: tpm2.HandlePasswordSession, Attributes: tpm2.AttrContinueSession}
	if _, _, err := tpm2.PolicySecret(k.tpm, tpm2.HandleEndorsement, noPassword, session, nil, nil, nil, 0); err != nil {
		return nil, fmt.Errorf("cannot use the TPM's endorsement hierarchy: %w", err)
	}
	byPolicy := tpm2.AuthCommand{Session: session, Attributes: tpm2.AttrContinueSession}
	secret, err := tpm2.ActivateCredentialUsingAuth(k.tpm, []tpm2.AuthCommand{noPassword, byPolicy}, k.handle, endorsementKey, c.Credential, c.Seed)
	if err != nil {
		return nil, fmt.Errorf("the TPM cannot decrypt the challenge: %w", err)
	}
	return secret, nil
}

// endorsementTemplate returns the template of a certificate's key. A manufacturer may store a nonce and a template of its
// own in the two indices after the certificate.
func endorsementTemplate(tpm io.ReadWriter, certificate tpmutil.Handle) (tpm2.Public, error) {
	nonce, err := readIndex(tpm, certificate+1)
	if err != nil {
		return tpm2.Public{}, err
	}
	stored, err := readIndex(tpm, certificate+2)
	if err != nil {
		return tpm2.Public{}, err
	}
	template := defaultTemplate(certificate)
	if stored != nil {
		template, err = tpm2.DecodePublic(stored)
		if err != nil {
			return tpm2.Public{}, fmt.Errorf("cannot decode the template of the endorsement key: %w", err)
		}
	}
	if nonce != nil {
		setUnique(&template, nonce)
	}
	return template, nil
}

// defaultTemplate returns the template L-1 or L-2 of the TCG EK Credential Profile.
func defaultTemplate(certificate tpmutil.Handle) tpm2.Public {
	template := tpm2.Public{
		NameAlg: tpm2.AlgSHA256,
		Attributes: tpm2.FlagFixedTPM | tpm2.FlagFixedParent | tpm2.FlagSensitiveDataOrigin | tpm2.FlagAdminWithPolicy |
			tpm2.FlagRestricted | tpm2.FlagDecrypt,
		AuthPolicy: endorsementPolicy(),
	}
	cipher := &tpm2.SymScheme{Alg: tpm2.AlgAES, KeyBits: 128, Mode: tpm2.AlgCFB}
	if certificate == IndexRSA {
		template.Type = tpm2.AlgRSA
		template.RSAParameters = &tpm2.RSAParams{Symmetric: cipher, KeyBits: 2048}
	} else {
		template.Type = tpm2.AlgECC
		template.ECCParameters = &tpm2.ECCParams{Symmetric: cipher, CurveID: tpm2.CurveNISTP256}
	}
	setUnique(&template, nil)
	return template
}

// setUnique puts a nonce, padded with zeros, in the place of the public key.
func setUnique(template *tpm2.Public, nonce []byte) {
	switch template.Type {
	case tpm2.AlgRSA:
		template.RSAParameters.ModulusRaw = make([]byte, 256)
		copy(template.RSAParameters.ModulusRaw, nonce)
	case tpm2.AlgECC:
		template.ECCParameters.Point = tpm2.ECPoint{XRaw: make([]byte, 32), YRaw: make([]byte, 32)}
		copy(template.ECCParameters.Point.XRaw, nonce)
	}
}

// endorsementPolicy returns the digest of a session after TPM2_PolicySecret with the endorsement hierarchy.
func endorsementPolicy() []byte {
	update := binary.BigEndian.AppendUint32(make([]byte, sha256.Size), uint32(tpm2.CmdPolicySecret))
	update = binary.BigEndian.AppendUint32(update, uint32(tpm2.HandleEndorsement))
	digest := sha256.Sum256(update)
	withEmptyReference := sha256.Sum256(digest[:])
	return withEmptyReference[:]
}
