package eventlog

import (
	"bytes"
	"cmp"
	"crypto/sha256"
	"crypto/sha512"
	"crypto/x509"
	"encoding/hex"
	"errors"
	"fmt"
	"slices"
	"strings"
	"unicode/utf16"
)

// SecureBoot is what PCR 7 proves.
type SecureBoot struct {
	On              bool
	NoDMAProtection bool // The firmware has not kept devices from accessing the memory.

	authorities []authority // in the order of their first use
	unexplained []string    // events that could stand for an authority
	reference   []Digest    // the other events, as the reference firmware measures them
}

// authority is an entry of db that has allowed a program to run.
type authority struct {
	name   string
	digest Digest // of the certificate
	// oneProgram means that the entry is no certificate, but the digest of a program.
	oneProgram bool
}

// settings are the variables that firmware measures once each, before the separator.
var settings = []string{"SecureBoot", "PK", "KEK", "db", "dbx", "dbt", "dbr", "AuditMode", "DeployedMode"}

const (
	noDMAProtection = "DMA Protection Disabled"
	debugMode       = "UEFI Debug Mode"
)

// ReadSecureBoot replays a log against the value of PCR 7.
func ReadSecureBoot(log []byte, pcr7 Digest) (SecureBoot, error) {
	events, err := replay(log, pcrSecureBoot, pcr7)
	if err != nil {
		return SecureBoot{}, err
	}
	var s SecureBoot
	s.On, err = isOn(events)
	if err != nil {
		return SecureBoot{}, err
	}
	separated := false
	seen := map[string]bool{}
	for _, e := range events {
		name, value := e.variable()
		isSetting := !separated && !seen[name] && slices.Contains(settings, name)
		switch {
		case isSetting:
			seen[name] = true
			if !changesNoTrust(name, value) {
				s.reference = append(s.reference, e.digest)
			}
		case e.isSeparator():
			separated = true
			s.reference = append(s.reference, sha256.Sum256([]byte(separator)))
		case e.is(noDMAProtection): // It allows no program to run.
			s.NoDMAProtection = true
		case e.is(debugMode):
			s.unexplained = append(s.unexplained, "the firmware's debug mode")
		case name == "db":
			s.addAuthority(authorityOf(value), e.digest)
		case name != "":
			s.unexplained = append(s.unexplained, fmt.Sprintf("the variable %.40q", name))
		default:
			s.unexplained = append(s.unexplained, fmt.Sprintf("an unknown event with the digest %.8x", e.digest))
		}
	}
	return s, nil
}

// changesNoTrust reports whether a setting, which only some firmware measures, leaves the decision to PK, KEK, db and dbx.
func changesNoTrust(name string, value []byte) bool {
	switch name {
	case "dbt", "dbr":
		return len(value) == 0
	case "AuditMode":
		return len(value) == 0 || bytes.Equal(value, []byte{0})
	}
	return name == "DeployedMode"
}

// addAuthority leaves two kinds of events out of the reference: a certificate that is measured again for the next program,
// and the digest of an option ROM. The owner has put that digest into db, whose content is part of the reference.
func (s *SecureBoot) addAuthority(a authority, measured Digest) {
	s.authorities = append(s.authorities, a)
	isRepeated := len(s.reference) > 0 && s.reference[len(s.reference)-1] == measured
	if !isRepeated && !a.oneProgram {
		s.reference = append(s.reference, measured)
	}
}

// isOn trusts the first measurement of the variable, since any program can add another. An earlier event with false data
// could be that first measurement.
func isOn(events []event) (bool, error) {
	for i, e := range events {
		if e.data == nil || e.isSeparator() {
			break
		}
		if name, _ := e.variable(); name == "SecureBoot" {
			return !slices.ContainsFunc(events[i:], event.turnsOff), nil
		}
	}
	return false, errors.New("the event log does not show the state of Secure Boot")
}

func (e event) turnsOff() bool {
	name, value := e.variable()
	return name == "SecureBoot" && !bytes.Equal(value, []byte{1})
}

const guidSize = 16

// variable reads a UEFI_VARIABLE_DATA. The name is empty if the event is something else.
func (e event) variable() (name string, value []byte) {
	r := &reader{rest: e.data}
	r.bytes(guidSize)
	nameLength := r.uint64()
	valueLength := r.uint64()
	var units []uint16
	for ; nameLength > 0 && !r.failed; nameLength-- {
		units = append(units, r.uint16())
	}
	value = r.bytes(valueLength)
	if r.failed {
		return "", nil
	}
	return string(utf16.Decode(units)), value
}

// authorityOf reads an EFI_SIGNATURE_DATA, which begins with its owner's GUID.
func authorityOf(entry []byte) authority {
	content := entry[min(guidSize, len(entry)):]
	a := authority{digest: sha256.Sum256(content)}
	a.name = fmt.Sprintf("an entry of db with the digest %.8x", a.digest)
	a.oneProgram = slices.Contains([]int{sha256.Size, sha512.Size384, sha512.Size}, len(content))
	if c, err := x509.ParseCertificate(content); err == nil {
		a.name = fmt.Sprintf("%.100q", cmp.Or(c.Subject.CommonName, c.Subject.String()))
	}
	return a
}

// Authorities identifies whatever may have allowed a program to run, so that two boots can be compared. An entry of db
// appears as its SHA-256 in hex.
func (s SecureBoot) Authorities() []string {
	found := slices.Clone(s.unexplained)
	for _, a := range s.authorities {
		found = append(found, hex.EncodeToString(a.digest[:]))
	}
	return found
}

// CheckAuthorities returns an error if a program of somebody else could boot with the same PCR 7. Firmware measures an
// authority only at its first use, so further programs under it leave no trace there.
//
// own are the SHA-256 digests of the image's certificates. If there are none, the last authority counts as the image's,
// and so does any with the same name, because a boot loader may be signed with the certificate's predecessor.
func (s SecureBoot) CheckAuthorities(own []Digest) error {
	if len(s.authorities) == 0 && len(s.unexplained) == 0 {
		return errors.New("the firmware does not measure into PCR 7 which authority has signed the image")
	}
	var foreign []string
	for _, a := range s.authorities {
		isOwn := slices.Contains(own, a.digest)
		if len(own) == 0 {
			isOwn = a.name == s.authorities[len(s.authorities)-1].name
		}
		if !isOwn && !a.oneProgram {
			foreign = append(foreign, a.name)
		}
	}
	foreign = slices.Compact(append(foreign, s.unexplained...))
	if len(foreign) == 0 {
		return nil
	}
	const shown = 5
	if len(foreign) > shown {
		foreign = append(foreign[:shown], "and more")
	}
	return fmt.Errorf("PCR 7 contains an authority other than the image's own (%s)", strings.Join(foreign, ", "))
}
