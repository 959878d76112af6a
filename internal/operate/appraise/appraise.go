package appraise

import (
	"bytes"
	"crypto"
	"crypto/sha256"
	"crypto/x509"
	"errors"
	"fmt"

	tpm "github.com/google/go-attestation/attest"
	"github.com/google/go-tpm/legacy/tpm2"

	"github.com/strongroom/strongroom/internal/agent/attest"
	"github.com/strongroom/strongroom/internal/base/eventlog"
	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/catalogue/check"
	"github.com/strongroom/strongroom/internal/catalogue/report"
	"github.com/strongroom/strongroom/internal/image/measure"
)

// Expectation has the trusted values to compare with.
type Expectation struct {
	Nonce attest.Hex
	// Key is the trusted attestation key: pinned, or from a verified certificate.
	Key crypto.PublicKey
	// Measurements of the image; may be nil if PCRs has the expected values.
	Measurements *measure.Statement
	// PCRs are further values, such as those of this machine's firmware at enrolment. They override Measurements.
	PCRs map[int]measure.Digest
	// Signers are the certificates of the image and of its boot loader, if they are known. See [Signers].
	Signers []eventlog.Digest
	// Report is the node's report, byte for byte; nil for the one in the document.
	Report []byte
}

// Result is the result of all checks.
type Result struct {
	Schema string `json:"schema"`
	Pass   bool   `json:"pass"` // every check passes
	// Kernel is the measured kernel that the node runs, and Phase its boot phase.
	Kernel string  `json:"kernel,omitempty"`
	Phase  string  `json:"phase,omitempty"`
	Checks []Check `json:"checks"`
	// Notes are unchecked registers, and the Secure Boot state from the firmware's event log.
	Notes []string `json:"notes"`
}

// Schema versions the result.
const Schema = "strongroom.appraisal/v1"

// Check is the result of one check.
type Check struct {
	Name   string `json:"name"` // "key", "quote", "nonce", "report", "verdict", "image", "pcr 11"
	Pass   bool   `json:"pass"`
	Want   string `json:"want,omitempty"`
	Got    string `json:"got,omitempty"`
	Reason string `json:"reason,omitempty"` // of a failed check

	cause error // of a register that does not match the measurements
}

// Verify compares an attestation with the expected values. It returns an error if no register value is expected.
func Verify(d *attest.Document, want Expectation) (*Result, error) {
	if want.Measurements == nil && len(want.PCRs) == 0 {
		return nil, errors.New("no expected register values: any quote would pass")
	}
	r := &Result{Schema: Schema, Notes: []string{}}
	signed := r.checkQuote(d, want.Key)
	r.checkReport(d, want, signed)
	r.checkPCRs(d, want)
	r.readEventLog(d, want.Signers)
	r.Pass = true
	for _, c := range r.Checks {
		r.Pass = r.Pass && c.Pass
	}
	return r, nil
}

func valuesOf(d *attest.Document) map[int]measure.Digest {
	values := map[int]measure.Digest{}
	for _, p := range d.PCRs {
		if len(p.SHA256) == len(measure.Digest{}) {
			values[p.Index] = measure.Digest(p.SHA256)
		}
	}
	return values
}

func (r *Result) check(c Check) {
	if c.Pass {
		c.Reason = ""
	}
	r.Checks = append(r.Checks, c)
}

// checkQuote verifies that the trusted key has signed these registers, and returns the quote's extra data.
func (r *Result) checkQuote(d *attest.Document, trusted crypto.PublicKey) (signed []byte) {
	wantKey, gotKey := fingerprint(trusted), "no key"
	if public, err := tpm.ParseAKPublic(d.Key.Public); err == nil {
		gotKey = fingerprint(public.Public)
	}
	r.check(Check{Name: "key", Want: wantKey, Got: gotKey, Pass: wantKey == gotKey,
		Reason: "the attestation key is not the trusted one: this is another TPM than the enrolled one"})
	c := Check{Name: "quote"}
	attested, err := decodeQuote(d.Quote)
	if err == nil {
		signed = attested.ExtraData
		// The library verifies the signature and the digest of the registers together.
		err = verifySignature(d, trusted, signed)
	}
	if err != nil {
		c.Reason = hints.Render(err)
	}
	c.Pass = err == nil
	r.check(c)
	return signed
}

// decodeQuote decodes the structure that the TPM has signed.
func decodeQuote(raw []byte) (*tpm2.AttestationData, error) {
	attested, err := tpm2.DecodeAttestationData(raw)
	if err != nil {
		return nil, fmt.Errorf("cannot decode the quote: %w", err)
	}
	if attested.Type != tpm2.TagAttestQuote || attested.AttestedQuoteInfo == nil {
		return nil, errors.New("the signed structure is not a quote")
	}
	if hash := attested.AttestedQuoteInfo.PCRSelection.Hash; hash != tpm2.AlgSHA256 {
		return nil, fmt.Errorf("the quote is over the %v bank of registers, want SHA-256", hash)
	}
	return attested, nil
}

// pcrsOf converts the registers of a document for the library.
func pcrsOf(d *attest.Document, wanted func(index int) bool) []tpm.PCR {
	var pcrs []tpm.PCR
	for _, p := range d.PCRs {
		if wanted(p.Index) {
			pcrs = append(pcrs, tpm.PCR{Index: p.Index, Digest: p.SHA256, DigestAlg: crypto.SHA256})
		}
	}
	return pcrs
}

func verifySignature(d *attest.Document, trusted crypto.PublicKey, signed []byte) error {
	key := tpm.AKPublic{Public: trusted, Hash: crypto.SHA256}
	every := func(int) bool { return true }
	return key.VerifyAll([]tpm.Quote{{Quote: d.Quote, Signature: d.Signature}}, pcrsOf(d, every), signed)
}

// checkReport verifies that the TPM has signed this nonce and this report. It takes both checks to prove that; they are separate so that a
// reader sees which part is wrong.
func (r *Result) checkReport(d *attest.Document, want Expectation, signed []byte) {
	text := want.Report
	if text == nil {
		text = d.Report
	}
	digest := sha256.Sum256(text)
	r.check(Check{Name: "nonce", Want: want.Nonce.String(), Got: d.Nonce.String(),
		Pass:   bytes.Equal(want.Nonce, d.Nonce) && bytes.Equal(signed, attest.QualifyingData(want.Nonce, d.ReportDigest)),
		Reason: "the quote is not over this nonce and report digest: it is the response to another request"})
	c := Check{Name: "report", Want: d.ReportDigest.String(), Got: attest.Hex(digest[:]).String(), Pass: bytes.Equal(digest[:], d.ReportDigest),
		Reason: "the report is not the one whose digest the TPM has signed"}
	if len(text) == 0 {
		c.Pass, c.Reason = false, "no report"
	}
	r.check(c)
	r.checkVerdict(text, want.Measurements)
}

func (r *Result) checkVerdict(text []byte, measurements *measure.Statement) {
	document, err := report.ReadJSON(bytes.NewReader(text))
	if err != nil {
		r.check(Check{Name: "verdict", Reason: hints.Render(err)})
		return
	}
	r.check(Check{Name: "verdict", Want: string(check.Pass), Got: string(document.Verdict), Pass: document.Verdict == check.Pass,
		Reason: "the node's own report does not pass"})
	if measurements != nil {
		r.check(Check{Name: "image", Want: measurements.RootHash, Got: document.Host.RootHash, Pass: measurements.RootHash == document.Host.RootHash,
			Reason: "the report is from a node with another root file system"})
	}
}

// fingerprint returns the SHA-256 of a key's SubjectPublicKeyInfo.
func fingerprint(key crypto.PublicKey) string {
	der, err := x509.MarshalPKIXPublicKey(key)
	if err != nil {
		return "no key"
	}
	sum := sha256.Sum256(der)
	return attest.Hex(sum[:]).String()
}
