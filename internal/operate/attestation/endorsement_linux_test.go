package attestation

import (
	"bytes"
	"context"
	"crypto"
	"slices"
	"testing"

	legacy "github.com/google/go-tpm/legacy/tpm2"
	"github.com/google/go-tpm/tpm2"

	"github.com/strongroom/strongroom/internal/agent/attest"
	"github.com/strongroom/strongroom/internal/agent/attest/attesttest"
	"github.com/strongroom/strongroom/internal/testkit/must"
)

// endorsementKey takes the library's templates, so that a mistake in the node's templates shows.
func (m *machine) endorsementKey(template tpm2.TPMTPublic, isStored bool) crypto.PublicKey {
	handle, key, err := legacy.CreatePrimaryRawTemplate(m.TPM, legacy.HandleEndorsement, legacy.PCRSelection{}, "", "", tpm2.Marshal(template))
	must.NoError(m.t, err)
	if isStored {
		must.NoError(m.t, legacy.EvictControl(m.TPM, "", legacy.HandleOwner, handle, 0x81010001))
	}
	must.NoError(m.t, legacy.FlushContext(m.TPM, handle))
	return key
}

func (m *machine) certify(by *ca, index tpm2.TPMHandle, key crypto.PublicKey) {
	attesttest.Define(m.t, m.TPM, index, slices.Concat(by.endorse(key).Raw, bytes.Repeat([]byte{0xff}, 300)))
	m.policy.CAs = by.alone()
}

func TestCertifiedTPMPasses(t *testing.T) {
	root := newCA(t, "Root", nil)
	for name, provision := range map[string]func(*machine){
		"ECC": func(m *machine) { m.certify(root, attest.IndexECC, m.endorsementKey(tpm2.ECCEKTemplate, false)) },
		"RSA, beside an untrusted certificate and another stored key": func(m *machine) {
			m.certify(newCA(t, "Other", nil), attest.IndexECC, m.endorsementKey(tpm2.ECCEKTemplate, true))
			m.certify(root, attest.IndexRSA, m.endorsementKey(tpm2.RSAEKTemplate, false))
		},
		"a stored key of an unknown template": func(m *machine) {
			template := tpm2.RSAEKTemplate
			template.ObjectAttributes.NoDA = true
			m.certify(root, attest.IndexRSA, m.endorsementKey(template, true))
		},
		"the manufacturer's template and nonce": func(m *machine) {
			template := tpm2.ECCEKTemplate
			template.ObjectAttributes.NoDA = true
			attesttest.Define(m.t, m.TPM, attest.IndexECC+1, []byte{7})
			attesttest.Define(m.t, m.TPM, attest.IndexECC+2, tpm2.Marshal(template))
			template.Unique = tpm2.NewTPMUPublicID(tpm2.TPMAlgECC, &tpm2.TPMSECCPoint{
				X: tpm2.TPM2BECCParameter{Buffer: []byte{0: 7, 31: 0}}, Y: tpm2.TPM2BECCParameter{Buffer: make([]byte, 32)},
			})
			m.certify(root, attest.IndexECC, m.endorsementKey(template, false))
		},
	} {
		t.Run(name, func(t *testing.T) {
			m := boot(t, attesttest.Firmware{})
			provision(m)
			m.passes()
		})
	}
}

func TestChainInTheTPMIsUsedButNotTrusted(t *testing.T) {
	root := newCA(t, "Root", nil)
	factory := newCA(t, "Factory", root)
	chip := newCA(t, "Chip", factory)
	m := boot(t, attesttest.Firmware{})
	m.certify(chip, attest.IndexECC, m.endorsementKey(tpm2.ECCEKTemplate, false))
	chain := slices.Concat(factory.Raw, chip.Raw, make([]byte, 9))
	attesttest.Define(t, m.TPM, attest.IndexChain, chain[:100])
	attesttest.Define(t, m.TPM, attest.IndexChain+1, chain[100:])
	m.policy.CAs = root.alone()
	m.passes()
	m.policy.CAs = nil
	m.fails(Endorsement, `"CN=Root"`, "https://pki.invalid/Root.cer", "--tpm-ca")
	attesttest.Define(t, m.TPM, attest.IndexChain+2, root.Raw)
	m.policy.CAs = newCA(t, "Root", nil).alone()
	m.fails(Endorsement, "not trusted")
}

func TestCertificateOfAnotherTPMIsRefused(t *testing.T) {
	root := newCA(t, "Root", nil)
	genuine := boot(t, attesttest.Firmware{})
	key := genuine.endorsementKey(tpm2.ECCEKTemplate, false)
	genuine.certify(root, attest.IndexECC, key)
	m := boot(t, attesttest.Firmware{})
	m.certify(root, attest.IndexECC, key)
	m.fails(Endorsement, "has not proved")

	// The certified TPM gets the challenge, while the other one quotes.
	m.node.Identify = genuine.Identify
	m.fails(Endorsement, "has not proved")

	m.node.Identify = func(ctx context.Context, _ *attest.Challenge) (attest.Identity, error) { return m.Identify(ctx, nil) }
	m.fails(Endorsement, "answer is wrong")
}

func TestAttributesOfTheAttestationKeyAreRequiredAndProved(t *testing.T) {
	m := boot(t, attesttest.Firmware{})
	m.certify(newCA(t, "Root", nil), attest.IndexECC, m.endorsementKey(tpm2.ECCEKTemplate, false))
	for flag, want := range map[legacy.KeyProp]string{
		legacy.FlagRestricted: "not confined", legacy.FlagFixedTPM: "not confined", legacy.FlagNoDA: "has not proved",
	} {
		m.node.Quote = func(ctx context.Context, nonce attest.Hex, statement []byte) ([]byte, error) {
			d := must.Get(attest.Parse(must.Get(m.Quote(ctx, nonce, statement))))
			public := must.Get(legacy.DecodePublic(d.Key.Public))
			public.Attributes &^= flag
			d.Key.Public = must.Get(public.Encode())
			return d.Marshal()
		}
		m.fails(Endorsement, want)
	}
}

func TestUnusableCertificateIsNotAMissingOne(t *testing.T) {
	for index, want := range map[tpm2.TPMHandle]string{attest.IndexRSA: "cannot read", 0x01c00016: "alone are supported"} {
		m := boot(t, attesttest.Firmware{})
		attesttest.Define(t, m.TPM, index, []byte("something"))
		m.fails(Endorsement, want)
	}
}
