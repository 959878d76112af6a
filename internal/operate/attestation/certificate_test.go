package attestation

import (
	"bytes"
	"cmp"
	"crypto"
	"crypto/ed25519"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/asn1"
	"fmt"
	"math/big"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/testkit/certtest"
	"github.com/strongroom/strongroom/internal/testkit/must"
)

func wantText(t *testing.T, got any, parts ...string) {
	t.Helper()
	if err, ok := got.(error); ok {
		got = hints.Render(err)
	}
	for _, part := range parts {
		if !strings.Contains(fmt.Sprint(got), part) {
			t.Errorf("want %q in: %v", part, got)
		}
	}
}

// ca belongs to a manufacturer of TPMs. Its signatures have a fixed size, so a test can replace one.
type ca struct {
	*x509.Certificate
	t   testing.TB
	key ed25519.PrivateKey
}

func inYears(n int) time.Time { return time.Now().AddDate(n, 0, 0) }

func newCA(t testing.TB, name string, parent *ca) *ca {
	public, key, err := ed25519.GenerateKey(nil)
	must.NoError(t, err)
	c := &ca{&x509.Certificate{
		Subject: pkix.Name{CommonName: name}, NotBefore: inYears(-20), NotAfter: inYears(20), IsCA: true, BasicConstraintsValid: true,
	}, t, key}
	c.Certificate = cmp.Or(parent, c).sign(c.Certificate, public)
	return c
}

func (c *ca) alone() []*x509.Certificate { return []*x509.Certificate{c.Certificate} }

func (c *ca) sign(template *x509.Certificate, key crypto.PublicKey) *x509.Certificate {
	template.IssuingCertificateURL = []string{"https://pki.invalid/" + c.Subject.CommonName + ".cer"}
	return certtest.Sign(c.t, template, c.Certificate, key, c.key)
}

// endorse issues a certificate without a subject, whose critical alternative name contains only the manufacturer.
func (c *ca) endorse(key crypto.PublicKey, changes ...func(*x509.Certificate)) *x509.Certificate {
	manufacturer := must.Get(asn1.Marshal(pkix.RDNSequence{{{Type: asn1.ObjectIdentifier{2, 23, 133, 2, 1}, Value: "id:00001014"}}}))
	names := must.Get(asn1.Marshal([]asn1.RawValue{{Class: asn1.ClassContextSpecific, Tag: 4, IsCompound: true, Bytes: manufacturer}}))
	template := &x509.Certificate{
		SerialNumber: new(big.Int).SetBytes([]byte("serial")), NotBefore: inYears(-10), NotAfter: inYears(10), BasicConstraintsValid: true,
		UnknownExtKeyUsage: []asn1.ObjectIdentifier{oidEndorsement},
		ExtraExtensions:    []pkix.Extension{{Id: oidAlternativeName, Critical: true, Value: names}},
	}
	for _, change := range changes {
		change(template)
	}
	return c.sign(template, key)
}

func TestCertificatesAsManufacturersStoreThem(t *testing.T) {
	root := newCA(t, "Root", nil)
	key := certtest.NewKey(t).Public()
	plain := root.endorse(key)
	with := func(change func(*x509.Certificate)) []byte { return root.endorse(key, change).Raw }
	renumber := func(der []byte, serial string) []byte { return bytes.Replace(der, []byte("serial"), []byte(serial), 1) }
	withSerial := func(serial string) []byte {
		return bytes.Replace(renumber(plain.Raw, serial), plain.Signature, ed25519.Sign(root.key, renumber(plain.RawTBSCertificate, serial)), 1)
	}
	const accepted = "<nil>"
	for name, c := range map[string]struct {
		stored []byte
		want   string
	}{
		"a header and padding": {slices.Concat([]byte{0x10, 1, 0, 2, 0}, plain.Raw, make([]byte, 99)), accepted},
		"a padded serial":      {withSerial("\x00\x00rial"), accepted},
		"a negative serial":    {withSerial("\x80erial"), accepted},
		"expired":              {with(func(c *x509.Certificate) { c.NotAfter = inYears(-1) }), accepted},
		"no purpose":           {with(func(c *x509.Certificate) { c.UnknownExtKeyUsage = nil }), accepted},
		"a changed serial":     {renumber(plain.Raw, "Serial"), "not trusted"},
		"truncated":            {plain.Raw[:100], "cannot read"},
		"a CA":                 {root.Raw, "not issued for"},
		"another purpose":      {with(func(c *x509.Certificate) { c.UnknownExtKeyUsage[0] = asn1.ObjectIdentifier{1, 2} }), "not issued for"},
		"an unknown extension": {with(func(c *x509.Certificate) { c.ExtraExtensions[0].Id = asn1.ObjectIdentifier{1, 2} }), "critical"},
	} {
		t.Run(name, func(t *testing.T) {
			_, err := verifyCertificate(c.stored, nil, root.alone())
			wantText(t, err, c.want)
		})
	}
}

func TestReadCAs(t *testing.T) {
	dir := t.TempDir()
	write := func(name string, content []byte) {
		must.NoError(t, os.WriteFile(filepath.Join(dir, name), content, 0o600))
	}
	write(".gitkeep", nil)
	_, err := ReadCAs(dir)
	wantText(t, err, "contains no certificate")

	root := newCA(t, "Root", nil)
	write("one.cer", root.Raw)
	write("two.pem", bytes.Repeat(certtest.PEM(root.Certificate), 2))
	for name, want := range map[string]int{".": 3, "one.cer": 1, "two.pem": 2} {
		if got := must.Get(ReadCAs(filepath.Join(dir, name))); len(got) != want || !got[0].Equal(root.Certificate) {
			t.Errorf("%s: got %d certificates, want the root %d times", name, len(got), want)
		}
	}
	write("many.der", bytes.Repeat(root.Raw, maxCertificates+1))
	write("mixed.cer", slices.Concat(root.Raw, certtest.PEM(root.Certificate)))
	for _, name := range []string{"many.der", "mixed.cer"} {
		_, err = ReadCAs(filepath.Join(dir, name))
		wantText(t, err, name, "a file of its own")
		must.NoError(t, os.Remove(filepath.Join(dir, name)))
	}
	write("page.cer", []byte("<html>"))
	_, err = ReadCAs(dir)
	wantText(t, err, "page.cer", "PEM or DER")
}

func FuzzEndorsementCertificate(f *testing.F) {
	root := newCA(f, "Root", nil)
	f.Add(root.endorse(certtest.NewKey(f).Public()).Raw, root.Raw)
	f.Fuzz(func(t *testing.T, stored, chain []byte) {
		intermediates, _ := parseChain(chain)
		if _, err := verifyCertificate(stored, intermediates, nil); err == nil {
			t.Error("a certificate is trusted without a CA")
		}
	})
}
