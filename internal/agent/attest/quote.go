package attest

import (
	"bytes"
	"crypto/sha256"
	"crypto/x509"
	"encoding/pem"
	"errors"
	"fmt"
	"io"

	"github.com/google/go-tpm/legacy/tpm2"
	"github.com/google/go-tpm/tpmutil"

	"github.com/strongroom/strongroom/internal/base/hints"
)

// quoted is the number of PCRs in a quote: those that firmware, boot stub and system measure into. Programs can reset the ones from 16 on. A
// quote over all of them takes the TPM no longer than one over a few, and lets the verifier choose.
const quoted = 16

// attempts bounds the retries when a PCR is extended between reading and quoting.
const attempts = 5

// keyTemplate is the template of the attestation key: restricted, so that it only signs structures that the TPM itself has made, and unable
// to leave the TPM. It is a primary key in the endorsement hierarchy: the TPM derives the same key from the same template each time, so
// that nothing has to be stored, and the key survives a new owner and a new disk. It is an elliptic curve key, since a TPM can take minutes to
// derive an RSA key.
func keyTemplate() tpm2.Public {
	unique := sha256.Sum256([]byte("strongroom attestation key v1"))
	return tpm2.Public{
		Type:    tpm2.AlgECC,
		NameAlg: tpm2.AlgSHA256,
		Attributes: tpm2.FlagFixedTPM | tpm2.FlagFixedParent | tpm2.FlagSensitiveDataOrigin | tpm2.FlagUserWithAuth | tpm2.FlagNoDA |
			tpm2.FlagRestricted | tpm2.FlagSign,
		ECCParameters: &tpm2.ECCParams{
			Sign:    &tpm2.SigScheme{Alg: tpm2.AlgECDSA, Hash: tpm2.AlgSHA256},
			CurveID: tpm2.CurveNISTP256,
			Point:   tpm2.ECPoint{XRaw: unique[:], YRaw: make([]byte, sha256.Size)},
		},
	}
}

// key is the attestation key, loaded.
type key struct {
	tpm    io.ReadWriter
	handle tpmutil.Handle
	public Key
}

func loadKey(tpm io.ReadWriter) (*key, error) {
	handle, public, _, _, _, _, err := tpm2.CreatePrimaryEx(tpm, tpm2.HandleEndorsement, tpm2.PCRSelection{}, "", "", keyTemplate())
	if err != nil {
		return nil, fmt.Errorf("cannot create the attestation key in the TPM: %w", err)
	}
	k := &key{tpm: tpm, handle: handle}
	if k.public, err = publicOf(public); err != nil {
		k.close()
		return nil, fmt.Errorf("cannot decode the TPM's attestation key: %w", err)
	}
	return k, nil
}

func publicOf(raw []byte) (Key, error) {
	public, err := tpm2.DecodePublic(raw)
	if err != nil {
		return Key{}, err
	}
	parsed, err := public.Key()
	if err != nil {
		return Key{}, err
	}
	der, err := x509.MarshalPKIXPublicKey(parsed)
	if err != nil {
		return Key{}, err
	}
	return Key{Public: raw, PEM: string(pem.EncodeToMemory(&pem.Block{Type: "PUBLIC KEY", Bytes: der}))}, nil
}

func (k *key) close() { _ = tpm2.FlushContext(k.tpm, k.handle) }

// PublicKey returns the public attestation key of a TPM in PEM, to be pinned when the node is enrolled.
func PublicKey(tpm io.ReadWriter) (string, error) {
	k, err := loadKey(tpm)
	if err != nil {
		return "", err
	}
	defer k.close()
	return k.public.PEM, nil
}

// Quote has a TPM attest a report.
func Quote(tpm io.ReadWriter, nonce Hex, report []byte) (*Document, error) {
	k, err := loadKey(tpm)
	if err != nil {
		return nil, err
	}
	defer k.close()
	digest := sha256.Sum256(report)
	d := &Document{Schema: Schema, Nonce: nonce, ReportDigest: digest[:], Key: k.public, Report: report}
	for range attempts {
		if d.PCRs, err = readPCRs(tpm); err != nil {
			return nil, err
		}
		stable, err := k.quote(d)
		if err != nil {
			return nil, err
		}
		if stable {
			d.EKCertificates = ekCertificates(tpm)
			return d, nil
		}
	}
	return nil, errors.New("cannot quote: the PCRs keep changing")
}

// quote adds quote and signature to the document. stable is false if a PCR has changed since d.PCRs was read.
func (k *key) quote(d *Document) (stable bool, err error) {
	d.Quote, d.Signature, err = tpm2.QuoteRaw(k.tpm, k.handle, "", "", QualifyingData(d.Nonce, d.ReportDigest), selection(0, quoted), tpm2.AlgNull)
	if err != nil {
		return false, fmt.Errorf("cannot get a quote from the TPM: %w", err)
	}
	attested, err := tpm2.DecodeAttestationData(d.Quote)
	if err != nil {
		return false, fmt.Errorf("cannot decode the TPM's quote: %w", err)
	}
	if attested.AttestedQuoteInfo == nil {
		return false, errors.New("cannot decode the TPM's quote: not a quote")
	}
	return bytes.Equal(attested.AttestedQuoteInfo.PCRDigest, digestOf(d.PCRs)), nil
}

// digestOf returns the PCR digest as in a quote.
func digestOf(pcrs []PCR) []byte {
	h := sha256.New()
	for _, p := range pcrs {
		h.Write(p.SHA256)
	}
	return h.Sum(nil)
}

// selection selects the PCRs from first up to, not including, end.
func selection(first, end int) tpm2.PCRSelection {
	s := tpm2.PCRSelection{Hash: tpm2.AlgSHA256}
	for i := first; i < end; i++ {
		s.PCRs = append(s.PCRs, i)
	}
	return s
}

// readPCRs reads eight PCRs at a time, which is the maximum of every TPM.
func readPCRs(tpm io.ReadWriter) ([]PCR, error) {
	const step = 8
	var pcrs []PCR
	for first := 0; first < quoted; first += step {
		values, err := tpm2.ReadPCRs(tpm, selection(first, first+step))
		if err != nil {
			return nil, fmt.Errorf("cannot read the TPM's PCRs: %w", err)
		}
		for i := first; i < first+step; i++ {
			if len(values[i]) != sha256.Size {
				return nil, hints.With(errors.New("the TPM has no SHA-256 PCR bank"), "enable the SHA-256 bank in the firmware")
			}
			pcrs = append(pcrs, PCR{Index: i, SHA256: values[i]})
		}
	}
	return pcrs, nil
}

// ekCertificates reads the certificates that exist. They are optional: with a pinned key an attestation does not need them.
func ekCertificates(tpm io.ReadWriter) [][]byte {
	var found [][]byte
	for _, index := range []tpmutil.Handle{IndexRSA, IndexECC} {
		if content, err := readIndex(tpm, index); err == nil && content != nil {
			found = append(found, content)
		}
	}
	return found
}
