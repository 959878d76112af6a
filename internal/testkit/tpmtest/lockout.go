package tpmtest

import (
	"io"

	"github.com/google/go-tpm/legacy/tpm2"

	"github.com/strongroom/strongroom/internal/testkit/must"
)

// Failures returns the counter of the protection against dictionary attacks.
func (m *TPM) Failures() uint32 { return m.property(tpm2.LockoutCounter) }

func (m *TPM) property(tag tpm2.TPMProp) (value uint32) {
	m.Use(func(tpm io.ReadWriter) {
		properties, _, err := tpm2.GetCapability(tpm, tpm2.CapabilityTPMProperties, 1, uint32(tag))
		must.Do(err)
		value = properties[0].(tpm2.TaggedProperty).Value
	})
	return value
}

// LockOut uses a protected key and cuts the power, until the TPM refuses all such keys.
func (m *TPM) LockOut() {
	limit := m.property(tpm2.MaxAuthFail)
	for range limit - m.Failures() {
		m.Use(useProtectedKey)
		m.CutPower()
	}
	if failures := m.Failures(); failures != limit {
		m.t.Fatalf("the TPM has counted %d power cuts, want %d", failures, limit)
	}
}

func useProtectedKey(tpm io.ReadWriter) {
	key, _, err := tpm2.CreatePrimary(tpm, tpm2.HandleOwner, tpm2.PCRSelection{}, "", "", tpm2.Public{
		Type: tpm2.AlgECC, NameAlg: tpm2.AlgSHA256, Attributes: tpm2.FlagSignerDefault &^ tpm2.FlagRestricted,
		ECCParameters: &tpm2.ECCParams{CurveID: tpm2.CurveNISTP256},
	})
	must.Do(err)
	must.Get(tpm2.Sign(tpm, key, "", make([]byte, 32), nil, &tpm2.SigScheme{Alg: tpm2.AlgECDSA, Hash: tpm2.AlgSHA256}))
}
