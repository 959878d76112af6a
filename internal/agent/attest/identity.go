package attest

import (
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"

	"github.com/google/go-tpm/legacy/tpm2"
	"github.com/google/go-tpm/tpmutil"
)

// Identity is what a machine says about its TPM. Only the answer to a [Challenge] proves that a certificate is the TPM's own.
type Identity struct {
	Virtual      bool          `json:"virtual,omitempty"` // according to the TPM's manufacturer
	Certificates []Certificate `json:"certificates,omitempty"`
	Chain        []byte        `json:"chain,omitempty"` // intermediate certificates in DER, one after the other
	// Answer is the secret of a challenge. The other fields are then empty.
	Answer []byte `json:"answer,omitempty"`
}

// Certificate is the certificate of an endorsement key, with whatever header and padding it is stored with.
type Certificate struct {
	Index   uint32 `json:"index"`
	Content []byte `json:"content"`
}

// The NV indices of the TCG EK Credential Profile.
const (
	IndexRSA   = 0x01c00002 // the certificate for RSA 2048
	IndexECC   = 0x01c0000a // the certificate for P-256
	IndexChain = 0x01c00100

	lastChainIndex = 0x01c001ff
)

// certificateIndices begin with the key that a TPM derives fastest, and end with the profile's "high range".
var certificateIndices = []tpmutil.Handle{
	IndexECC, IndexRSA, 0x01c00012, 0x01c00014, 0x01c00016, 0x01c00018, 0x01c0001a, 0x01c0001c, 0x01c0001e,
}

// Identify describes a TPM, or has it answer a challenge if there is one. It stores nothing in the TPM.
func Identify(tpm io.ReadWriter, c *Challenge) (Identity, error) {
	if c != nil {
		answer, err := c.answer(tpm)
		return Identity{Answer: answer}, err
	}
	virtual, err := isVirtual(tpm)
	if err != nil {
		return Identity{}, err
	}
	identity := Identity{Virtual: virtual}
	for _, index := range certificateIndices {
		content, err := readIndex(tpm, index)
		if err != nil {
			return Identity{}, err
		}
		if content != nil {
			identity.Certificates = append(identity.Certificates, Certificate{uint32(index), content})
		}
	}
	identity.Chain, err = readChain(tpm)
	return identity, err
}

// readChain joins the indices, because a certificate may continue in the next one.
func readChain(tpm io.ReadWriter) ([]byte, error) {
	var chain []byte
	for index := tpmutil.Handle(IndexChain); index <= lastChainIndex; index++ {
		content, err := readIndex(tpm, index)
		if err != nil {
			return nil, err
		}
		if content == nil {
			break
		}
		chain = append(chain, content...)
	}
	return chain, nil
}

// readIndex returns nil if an index does not exist or was never written. Any other failure must not look like a TPM
// without a certificate.
func readIndex(tpm io.ReadWriter, index tpmutil.Handle) ([]byte, error) {
	const step = 512 // bytes that every TPM returns at once
	public, err := tpm2.NVReadPublic(tpm, index)
	var absent tpm2.HandleError
	if errors.As(err, &absent) && absent.Code == tpm2.RCHandle {
		return nil, nil
	}
	if err != nil {
		return nil, fmt.Errorf("cannot look up the TPM's index %#x: %w", index, err)
	}
	if public.Attributes&tpm2.AttrWritten == 0 {
		return nil, nil
	}
	reader := index
	if public.Attributes&tpm2.AttrAuthRead == 0 {
		reader = tpm2.HandleOwner
	}
	content, err := tpm2.NVReadEx(tpm, index, reader, "", step)
	if err != nil {
		return nil, fmt.Errorf("cannot read the TPM's index %#x: %w", index, err)
	}
	return content, nil
}

// hypervisors are the manufacturers that swtpm, vSphere, Hyper-V and Azure, Google Cloud and AWS report.
var hypervisors = []string{"IBM", "VMW", "MSFT", "GOOG", "AMZN"}

func isVirtual(tpm io.ReadWriter) (bool, error) {
	properties, _, err := tpm2.GetCapability(tpm, tpm2.CapabilityTPMProperties, 2, uint32(tpm2.Manufacturer))
	if err != nil {
		return false, fmt.Errorf("cannot read the TPM's manufacturer: %w", err)
	}
	texts := map[tpm2.TPMProp]string{}
	for _, property := range properties {
		if p, ok := property.(tpm2.TaggedProperty); ok {
			texts[p.Tag] = strings.TrimRight(string(binary.BigEndian.AppendUint32(nil, p.Value)), " \x00")
		}
	}
	isPluton := texts[tpm2.VendorString1] == "Plut" // Microsoft's TPM within a processor
	return slices.Contains(hypervisors, texts[tpm2.Manufacturer]) && !isPluton, nil
}
