package certificates

import (
	"bytes"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/pem"
	"fmt"
	"math/big"
	"strings"
	"testing"
	"time"

	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/testkit/certtest"
)

// issue returns a CA certificate in PEM.
func issue(t testing.TB, name string) string {
	t.Helper()
	key := certtest.NewKey(t)
	template := &x509.Certificate{SerialNumber: big.NewInt(1), Subject: pkix.Name{CommonName: name}, NotAfter: time.Now().Add(time.Hour), IsCA: true, BasicConstraintsValid: true}
	return string(certtest.PEM(certtest.Sign(t, template, template, key.Public(), key)))
}

func TestParseReadsEveryCertificate(t *testing.T) {
	a, b, c := issue(t, "a"), issue(t, "b"), issue(t, "c")
	all := a + b + c
	for name, bundle := range map[string]string{
		"joined":                           all,
		"without line breaks between":      strings.TrimSpace(a) + strings.TrimSpace(b) + strings.TrimSpace(c),
		"comments":                         "# Let's Encrypt\n" + a + "\nACME Root -----\n=====\n" + b + "# the END of it\n" + c + "that's all",
		"openssl x509 -text":               "Certificate:\n    Data:\n        Version: 3 (0x2)\n" + all,
		"prose about certificates":         "# ---- Begin root certificate ----\n" + all + "End of certificate list\n",
		"a comment without its line break": "# ours" + all,
		"a NUL byte at the end":            all + "\x00",
		"CRLF":                             strings.ReplaceAll(all, "\n", "\r\n"),
		"byte-order mark":                  "\xef\xbb\xbf" + all,
		"indented, as in YAML":             "    " + strings.ReplaceAll(all, "\n", "\n    "),
		"on one line, as in a variable":    strings.ReplaceAll(all, "\n", " "),
		"blank lines":                      strings.ReplaceAll(all, "\n", "\n\n"),
	} {
		certs, err := Parse([]byte(bundle))
		if err != nil {
			t.Errorf("%s: %v", name, err)
			continue
		}
		var names []string
		for _, cert := range certs {
			names = append(names, cert.Subject.CommonName)
		}
		if got := strings.Join(names, " "); got != "a b c" {
			t.Errorf("%s: read %s", name, got)
		}
		if got := Encode(certs); string(got) != all {
			t.Errorf("%s: encoded as\n%s", name, got)
		}
	}
}

func TestParseRefuses(t *testing.T) {
	a, b := issue(t, "a"), issue(t, "b")
	lines := strings.Count(a, "\n")
	second := fmt.Sprintf("line %d: ", lines+1)
	block, _ := pem.Decode([]byte(a))
	for name, test := range map[string]struct{ bundle, want string }{
		"empty":                     {"\n", "no PEM certificate found"},
		"name of a file":            {"/etc/ssl/ca.pem", "no PEM certificate found"},
		"cut off at the end":        {a + b[:300], second + `the PEM block "CERTIFICATE" has no end`},
		"cut off in the middle":     {a + b[:300] + "\n" + a, second + `the PEM block "CERTIFICATE" has no end`},
		"first line missing":        {a + b[strings.Index(b, "\n")+1:], "a PEM block begins or ends here"},
		"a dash less":               {a + b[1:], second + "a PEM block begins or ends here"},
		"an OpenPGP key":            {"-----BEGIN PGP PUBLIC KEY BLOCK-----\n\nAAAA\n=AAAA\n-----END PGP PUBLIC KEY BLOCK-----\n", "line 1: an OpenPGP key, want PEM"},
		"a character of it changed": {a + strings.Replace(b, "M", "*", 1), second + `the PEM block "CERTIFICATE" is damaged`},
		`\n as two characters`:      {strings.ReplaceAll(a, "\n", `\n`), `its line breaks are written as \n`},
		"private key":               {a + string(pem.EncodeToMemory(&pem.Block{Type: "PRIVATE KEY", Bytes: []byte("x")})), second + `PEM block "PRIVATE KEY": only certificates are allowed`},
		"DER":                       {string(block.Bytes), "the certificate is in DER, not in PEM"},
		"PKCS #7":                   {string(pem.EncodeToMemory(&pem.Block{Type: "PKCS7", Bytes: []byte("x")})), "openssl pkcs7 -print_certs"},
		"OpenSSL's trusted format":  {string(pem.EncodeToMemory(&pem.Block{Type: "TRUSTED CERTIFICATE", Bytes: block.Bytes})), "openssl x509 -in FILE"},
	} {
		if certs, err := Parse([]byte(test.bundle)); err == nil || !strings.Contains(hints.Render(err), test.want) {
			t.Errorf("%s: %d certificates, %v; want %q", name, len(certs), err, test.want)
		}
	}
}

// What Parse accepts, it also accepts from Encode, with a comment above it.
func TestParseLimitsTheSize(t *testing.T) {
	one := issue(t, "a")
	count := MaxSize / len(one)
	bundle := strings.Repeat(one, count)
	if certs, err := Parse([]byte("# CA certificates of the image, in a file with a comment that is as long as the rest of the limit" + bundle)); err != nil || len(certs) != count {
		t.Errorf("%d certificates of %d, %v", len(certs), count, err)
	}
	if _, err := Parse([]byte(bundle + one)); err == nil || !strings.Contains(err.Error(), "the maximum is 1048576") {
		t.Errorf("a certificate more: %v", err)
	}
	if _, err := Parse([]byte(one + strings.Repeat("#", MaxFile))); err == nil || !strings.Contains(err.Error(), "the maximum is 4194304") {
		t.Errorf("a comment of 4 MiB: %v", err)
	}
}

func TestPool(t *testing.T) {
	a, b := issue(t, "a"), issue(t, "b")
	certs, err := Parse([]byte(a + b))
	if err != nil {
		t.Fatal(err)
	}
	want := x509.NewCertPool()
	want.AddCert(certs[0])
	want.AddCert(certs[1])
	if !Pool([]byte(a + strings.TrimSpace(b))).Equal(want) {
		t.Error("the pool has other certificates")
	}
	if !Pool([]byte(a + b[:200])).Equal(x509.NewCertPool()) {
		t.Error("a damaged file is trusted in part")
	}
}

func FuzzBlocks(f *testing.F) {
	a := issue(f, "a")
	f.Add([]byte(a + a))
	f.Add([]byte(strings.TrimSpace(a) + a[:200]))
	f.Fuzz(func(t *testing.T, b []byte) {
		blocks, err := Blocks(b)
		if err != nil {
			return
		}
		for rest := b; ; {
			block, after := pem.Decode(rest)
			if block == nil {
				return
			}
			if len(blocks) == 0 || blocks[0].Type != block.Type || !bytes.Equal(blocks[0].Bytes, block.Bytes) {
				t.Fatalf("pem.Decode reads a %s that Blocks does not have", block.Type)
			}
			blocks, rest = blocks[1:], after
		}
	})
}

// The time per byte is the same for a bundle of 140 certificates, the size of Mozilla's, and for one of 1,400.
func BenchmarkParse(b *testing.B) {
	one := issue(b, "a")
	for _, count := range []int{140, 1400} {
		bundle := []byte(strings.Repeat(one, count))
		b.Run(fmt.Sprint(count), func(b *testing.B) {
			b.SetBytes(int64(len(bundle)))
			for b.Loop() {
				if certs, err := Parse(bundle); err != nil || len(certs) != count {
					b.Fatal(len(certs), err)
				}
			}
		})
	}
}
