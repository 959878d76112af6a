package secureboot

import (
	"bytes"
	"encoding/binary"
	"fmt"
	"time"
	"unicode/utf16"

	"github.com/foxboron/go-uefi/efi/signature"
	"github.com/foxboron/go-uefi/efi/util"
	"github.com/foxboron/go-uefi/pkcs7"
)

// Variable is a UEFI variable of Secure Boot.
type Variable struct {
	Name  string
	Space string // vendor GUID
}

// The variables with the policy of a machine. The owner of PK may change KEK, and that of KEK may change db and dbx. Programs signed by a certificate in db may
// run, except those in dbx.
var (
	PK  = Variable{"PK", "8be4df61-93ca-11d2-aa0d-00e098032b8c"}
	KEK = Variable{"KEK", "8be4df61-93ca-11d2-aa0d-00e098032b8c"}
	DB  = Variable{"db", "d719b2cb-3d3a-4596-a3bc-dad00e67656f"}
	DBX = Variable{"dbx", "d719b2cb-3d3a-4596-a3bc-dad00e67656f"}
)

// Attributes of all four: non-volatile, boot service access, runtime access, and time-based authenticated write access.
const Attributes uint32 = 0x27

// owner is the SignatureOwner in signature lists. It has no meaning for firmware, but it is a part of what is measured into PCR 7, so it must not change.
const owner = "abc5a789-1f30-4d5c-a84b-e19b33d482e2"

// SignatureList returns an EFI_SIGNATURE_LIST with the certificate, the value of PK, KEK or db on a machine that trusts only this identity.
func (i Identity) SignatureList() []byte {
	list := signature.NewSignatureDatabase()
	if err := list.Append(signature.CERT_X509_GUID, *util.StringToGUID(owner), i.certificate.Raw); err != nil {
		panic(err) // cannot fail for an empty list
	}
	return list.Bytes()
}

// Update returns a signed update of a variable for SetVariable, also known as .auth file. Firmware accepts it if its time is later than that of the variable, or in
// setup mode.
func (i Identity) Update(v Variable, value []byte, at time.Time) ([]byte, error) {
	at = at.UTC()
	stamp := util.EFITime{Year: uint16(at.Year()), Month: uint8(at.Month()), Day: uint8(at.Day()), Hour: uint8(at.Hour()), Minute: uint8(at.Minute()), Second: uint8(at.Second())}
	var message bytes.Buffer
	for _, part := range []any{utf16.Encode([]rune(v.Name)), *util.StringToGUID(v.Space), Attributes, stamp, value} {
		if err := binary.Write(&message, binary.LittleEndian, part); err != nil {
			return nil, fmt.Errorf("cannot sign the variable %s: %w", v.Name, err)
		}
	}
	signed, err := i.signedData(pkcs7.OIDData, message.Bytes())
	if err != nil {
		return nil, fmt.Errorf("cannot sign the variable %s: %w", v.Name, err)
	}
	update := signature.NewEFIVariableAuthentication2()
	update.Time = stamp
	update.AuthInfo.Header.Length += uint32(len(signed))
	update.AuthInfo.CertData = signed
	var out bytes.Buffer
	update.Marshal(&out)
	out.Write(value)
	return out.Bytes(), nil
}

// Bundle returns the files to enrol only this identity on a machine, by name. PK, KEK and db have the same certificate; owners of separate keys can sign db.esl
// with their own KEK.
func (i Identity) Bundle(at time.Time) (map[string][]byte, error) {
	list := i.SignatureList()
	files := map[string][]byte{"README.txt": []byte(bundleReadme)}
	for _, v := range []Variable{PK, KEK, DB} {
		update, err := i.Update(v, list, at)
		if err != nil {
			return nil, err
		}
		files[v.Name+".cer"], files[v.Name+".esl"], files[v.Name+".auth"] = i.certificate.Raw, list, update
	}
	return files, nil
}

const bundleReadme = `The public keys for a machine that runs only this image under Secure Boot.

  *.cer   the certificate, DER: for firmware menus
  *.esl   the same as EFI signature list: for OVMF tools and for signing it with a KEK of your own
  *.auth  the list as a signed update: for efi-updatevar, sbkeysync, KeyTool and firmware menus

On a machine in setup mode (its PK deleted in the firmware's menu), db first and PK last, since PK ends the setup mode:

  for v in db KEK PK; do efi-updatevar -f $v.auth $v; done

With these keys alone, cards with an option ROM signed by Microsoft no longer work. "imagebuild help option-roms" explains how to find them,
and how to keep Microsoft's certificate in db.
`
