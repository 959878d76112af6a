package attest_test

import (
	"bytes"
	"crypto/rand"
	"io"
	"testing"

	"github.com/google/go-tpm/tpm2"
	"github.com/google/go-tpm/tpm2/transport"

	"github.com/strongroom/strongroom/internal/agent/attest"
	"github.com/strongroom/strongroom/internal/agent/attest/attesttest"
	"github.com/strongroom/strongroom/internal/testkit/must"
	"github.com/strongroom/strongroom/internal/testkit/tpmtest"
)

// Key holders attest a node before they unseal it, which is most likely after a power cut.
func TestAttestationNeitherCausesNorMindsALockout(t *testing.T) {
	attestFully := func(tpm io.ReadWriter) {
		if identity := must.Get(attest.Identify(tpm, nil)); len(identity.Certificates) != 1 {
			t.Errorf("the identity is %+v", identity)
		}
		quote := must.Get(attest.Quote(tpm, nonce, []byte("{}")))
		answered := must.Get(attest.Identify(tpm, challengeFor(tpm, quote.Key, nonce)))
		if !bytes.Equal(answered.Answer, nonce) {
			t.Errorf("the answer is %x", answered.Answer)
		}
	}
	tpm := tpmtest.Start(t)
	tpm.Use(func(conn io.ReadWriter) { attesttest.Define(t, conn, attest.IndexECC, []byte("a certificate")) })
	tpm.Use(attestFully)
	tpm.CutPower()
	if tpm.Failures() != 0 {
		t.Error("the TPM has counted the power cut")
	}
	tpm.LockOut()
	tpm.Use(attestFully)
}

func challengeFor(conn io.ReadWriter, key attest.Key, secret []byte) *attest.Challenge {
	tpm := transport.FromReadWriter(conn)
	endorsement := must.Get(tpm2.CreatePrimary{PrimaryHandle: tpm2.TPMRHEndorsement, InPublic: tpm2.New2B(tpm2.ECCEKTemplate)}.Execute(tpm))
	must.Get(tpm2.FlushContext{FlushHandle: endorsement.ObjectHandle}.Execute(tpm))
	recipient := must.Get(tpm2.ImportEncapsulationKey(must.Get(endorsement.OutPublic.Contents())))
	name := must.Get(tpm2.ObjectName(must.Get(tpm2.Unmarshal[tpm2.TPMTPublic](key.Public))))
	credential, seed, err := tpm2.CreateCredential(rand.Reader, recipient, name.Buffer, secret)
	must.Do(err)
	return &attest.Challenge{Index: attest.IndexECC, Credential: credential, Seed: seed}
}
