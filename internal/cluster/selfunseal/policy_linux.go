package selfunseal

import (
	"bytes"
	"crypto/rsa"
	"crypto/sha256"
	"crypto/x509"
	"encoding/json"
	"encoding/pem"
	"errors"
	"fmt"

	"github.com/google/go-tpm/tpm2"
	"github.com/google/go-tpm/tpm2/transport"

	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/base/text"
)

const (
	// UsualPCRs are the state and the keys of Secure Boot, and the additions to the signed image. The signed policy for
	// PCR 11 always applies too.
	UsualPCRs = "7+12"
	// sameCodePCRs pin the programs that boot instead of the keys, while a change of the firmware is announced.
	sameCodePCRs = "2+4+12"
	imagePCR     = 11

	// PoliciesPath is where systemd puts the section .pcrsig of the kernel image, which Secure Boot has verified.
	PoliciesPath = "/run/systemd/tpm2-pcr-signature.json"
)

// parsePCRs keeps whoever can edit the data partition from choosing what the shares are sealed to next. Under weaker
// conditions any system could imitate the image.
func parsePCRs(pcrs string) ([]uint, error) {
	switch pcrs {
	case UsualPCRs:
		return []uint{7, 12}, nil
	case sameCodePCRs:
		return []uint{2, 4, 12}, nil
	}
	return nil, fmt.Errorf("the PCRs %.40q do not protect key shares", pcrs)
}

// signedPolicy approves one value of PCR 11. Its key signs only the images with self_unseal.
type signedPolicy struct {
	Key       string `json:"strongroom_unseal_key"` // in PEM
	Signature []byte `json:"sig"`
}

func (k *ShareStore) readSignedPolicy() (signedPolicy, error) {
	var banks map[string][]signedPolicy
	content, err := text.ReadFile(k.path(PoliciesPath))
	if err == nil {
		err = json.Unmarshal(bytes.TrimRight(content, "\x00"), &banks)
	}
	if err != nil {
		return signedPolicy{}, fmt.Errorf("read the image's signed policies: %w", err)
	}
	for _, signed := range banks["sha256"] {
		if signed.Key != "" {
			return signed, nil
		}
	}
	return signedPolicy{}, hints.With(errors.New("the image has no signed policy for key shares"), `bake it with the parameter self_unseal = "tpm"`)
}

// signer returns the key in the TPM's format. Its digest is part of all that is sealed, so no field may ever change.
func (s signedPolicy) signer() (tpm2.TPMTPublic, error) {
	block, _ := pem.Decode([]byte(s.Key))
	if block == nil {
		return tpm2.TPMTPublic{}, errors.New("it is not in PEM format")
	}
	parsed, err := x509.ParsePKIXPublicKey(block.Bytes)
	if err != nil {
		return tpm2.TPMTPublic{}, err
	}
	const defaultExponent = 65537 // It is written as 0, which every TPM accepts.
	key, isRSA := parsed.(*rsa.PublicKey)
	if !isRSA || key.E != defaultExponent {
		return tpm2.TPMTPublic{}, fmt.Errorf("it is not an RSA key with the exponent %d", defaultExponent)
	}
	return tpm2.TPMTPublic{
		Type:             tpm2.TPMAlgRSA,
		NameAlg:          tpm2.TPMAlgSHA256,
		ObjectAttributes: tpm2.TPMAObject{SignEncrypt: true, Decrypt: true, UserWithAuth: true},
		Parameters:       tpm2.NewTPMUPublicParms(tpm2.TPMAlgRSA, &tpm2.TPMSRSAParms{KeyBits: tpm2.TPMKeyBits(key.N.BitLen())}),
		Unique:           tpm2.NewTPMUPublicID(tpm2.TPMAlgRSA, &tpm2.TPM2BPublicKeyRSA{Buffer: key.N.Bytes()}),
	}, nil
}

// policy is the condition under which the TPM releases a key: the signer has approved the value of PCR 11, and the
// other PCRs are unchanged. systemd seals the partitions in the same way.
type policy struct {
	signer    tpm2.TPMTPublic
	signature []byte
	pcrs      []uint
}

func (k *ShareStore) policyFor(pcrs string) (policy, error) {
	numbers, err := parsePCRs(pcrs)
	if err != nil {
		return policy{}, err
	}
	signed, err := k.readSignedPolicy()
	if err != nil {
		return policy{}, err
	}
	signer, err := signed.signer()
	if err != nil {
		return policy{}, fmt.Errorf("read the policy key for key shares in %s: %w", PoliciesPath, err)
	}
	return policy{signer, signed.Signature, numbers}, nil
}

func selection(pcrs ...uint) tpm2.TPMLPCRSelection {
	bank := tpm2.TPMSPCRSelection{Hash: tpm2.TPMAlgSHA256, PCRSelect: tpm2.PCClientCompatible.PCRs(pcrs...)}
	return tpm2.TPMLPCRSelection{PCRSelections: []tpm2.TPMSPCRSelection{bank}}
}

// digest returns the digest of the policy with the present values of its PCRs.
func (p policy) digest(tpm transport.TPM) ([]byte, error) {
	present, err := tpm2.PCRRead{PCRSelectionIn: selection(p.pcrs...)}.Execute(tpm)
	if err != nil {
		return nil, fmt.Errorf("read the PCRs: %w", err)
	}
	if len(present.PCRValues.Digests) != len(p.pcrs) {
		return nil, hints.With(errors.New("it has no SHA-256 PCR bank"), "enable the SHA-256 bank in the firmware")
	}
	values := sha256.New()
	for _, value := range present.PCRValues.Digests {
		values.Write(value.Buffer)
	}
	signer, err := tpm2.ObjectName(&p.signer)
	if err != nil {
		return nil, err
	}
	calculator, err := tpm2.NewPolicyCalculator(tpm2.TPMAlgSHA256)
	if err != nil {
		return nil, err
	}
	for _, condition := range []tpm2.PolicyCommand{
		tpm2.PolicyAuthorize{KeySign: *signer},
		tpm2.PolicyPCR{Pcrs: selection(p.pcrs...), PcrDigest: tpm2.TPM2BDigest{Buffer: values.Sum(nil)}},
	} {
		if err := condition.Update(calculator); err != nil {
			return nil, err
		}
	}
	return calculator.Hash().Digest, nil
}

// satisfy proves the conditions in a policy session.
func (p policy) satisfy(tpm transport.TPM, session tpm2.TPMHandle) error {
	if err := p.proveImage(tpm, session); err != nil {
		return fmt.Errorf("check the signature for PCR %d: %w", imagePCR, err)
	}
	_, err := tpm2.PolicyPCR{PolicySession: session, Pcrs: selection(p.pcrs...)}.Execute(tpm)
	return err
}

func (p policy) proveImage(tpm transport.TPM, session tpm2.TPMHandle) error {
	_, err := tpm2.PolicyPCR{PolicySession: session, Pcrs: selection(imagePCR)}.Execute(tpm)
	if err != nil {
		return err
	}
	present, err := tpm2.PolicyGetDigest{PolicySession: session}.Execute(tpm)
	if err != nil {
		return err
	}
	signer, err := tpm2.LoadExternal{InPublic: tpm2.New2B(p.signer), Hierarchy: tpm2.TPMRHOwner}.Execute(tpm)
	if err != nil {
		return err
	}
	defer flush(tpm, signer.ObjectHandle)
	signed := sha256.Sum256(present.PolicyDigest.Buffer)
	signature := &tpm2.TPMSSignatureRSA{Hash: tpm2.TPMAlgSHA256, Sig: tpm2.TPM2BPublicKeyRSA{Buffer: p.signature}}
	verified, err := tpm2.VerifySignature{
		KeyHandle: signer.ObjectHandle,
		Digest:    tpm2.TPM2BDigest{Buffer: signed[:]},
		Signature: tpm2.TPMTSignature{SigAlg: tpm2.TPMAlgRSASSA, Signature: tpm2.NewTPMUSignature(tpm2.TPMAlgRSASSA, signature)},
	}.Execute(tpm)
	if err != nil {
		return err
	}
	_, err = tpm2.PolicyAuthorize{
		PolicySession: session, ApprovedPolicy: present.PolicyDigest, KeySign: signer.Name, CheckTicket: verified.Validation,
	}.Execute(tpm)
	return err
}
