package pki

import (
	"crypto/tls"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/asn1"
	"io"
	"log"
	"net"
	"net/http"
	"net/http/httptest"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/strongroom/strongroom/internal/base/certificates"
	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/testkit/certtest"
	"github.com/strongroom/strongroom/internal/testkit/must"
)

func scopeOf(entries ...string) (s Scope) {
	for _, entry := range entries {
		must.Do(s.Add(entry))
	}
	return s
}

// newCluster changes to the directory of a constrained root CA, and returns its request.
func newCluster(t *testing.T) (request []byte) {
	t.Chdir(t.TempDir())
	_, _, err := CreateRoot(".", "prod root CA", scopeOf("vault.test", "127.0.0.0/24"), time.Now().AddDate(10, 0, 0), "admins.test")
	must.NoError(t, err)
	return must.Get(CrossRequest(RootKeyFile))
}

// deliver replaces the files of the company's CA.
func deliver(t *testing.T, files ...[]byte) *Root {
	must.NoError(t, os.RemoveAll(CrossFolder))
	must.NoError(t, os.Mkdir(CrossFolder, 0o700))
	for i, content := range files {
		must.NoError(t, os.WriteFile(filepath.Join(CrossFolder, string(rune('a'+i))), content, 0o600))
	}
	return must.Get(OpenRoot("."))
}

func openssl(t *testing.T, line string) []byte {
	t.Helper()
	out, err := exec.Command("openssl", strings.Fields(line)...).Output()
	if err != nil {
		t.Fatalf("openssl %s: %v", line, err)
	}
	return out
}

// companyOfOpenSSL writes company.pem and issuing.pem with their keys.
func companyOfOpenSSL(t *testing.T) {
	const create = "req -x509 -noenc -newkey ec -pkeyopt ec_paramgen_curve:P-384 -addext keyUsage=critical,keyCertSign "
	openssl(t, create+"-subj /O=Company/CN=Root -keyout company.key -out company.pem")
	openssl(t, create+"-subj /O=Company/CN=Issuing -keyout issuing.key -out issuing.pem -CA company.pem -CAkey company.key")
}

const signWithOpenSSL = "x509 -req -in ca.csr -CA issuing.pem -CAkey issuing.key "

// clientsAccept serves a chain as a node does after a renewal, and asks Go, openssl and curl. They must agree.
func clientsAccept(t *testing.T, root *Root, cross []*x509.Certificate, trusted ...string) bool {
	t.Helper()
	caKey := certtest.NewKey(t)
	ca := must.Get(root.SignIntermediate(caKey.Public(), "nodes"))
	key := certtest.NewKey(t)
	template := root.template("vault.test", time.Hour)
	template.DNSNames = []string{"vault.test"}
	template.IPAddresses = []net.IP{net.ParseIP("127.0.0.1")}
	chain := slices.Concat([]*x509.Certificate{certtest.Sign(t, template, ca, key.Public(), caKey), ca}, cross)

	server := httptest.NewUnstartedServer(http.NotFoundHandler())
	server.TLS = &tls.Config{Certificates: []tls.Certificate{must.Get(tls.X509KeyPair(certificates.Encode(chain), certtest.KeyPEM(t, key)))}}
	server.Config.ErrorLog = log.New(io.Discard, "", 0)
	server.StartTLS()
	defer server.Close()

	var bundle []byte
	for _, file := range trusted {
		bundle = append(bundle, must.Get(os.ReadFile(file))...)
	}
	must.NoError(t, os.WriteFile("trusted.pem", bundle, 0o600))
	ofGo := certificates.VerifyAt(chain, certificates.Pool(bundle), "vault.test", time.Now())
	for _, line := range []string{
		"curl --noproxy * --silent --show-error --cacert trusted.pem " + server.URL,
		"openssl s_client -brief -verify_return_error -x509_strict -verify_hostname vault.test -CAfile trusted.pem " + server.Listener.Addr().String(),
	} {
		words := strings.Fields(line)
		if out, err := exec.Command(words[0], words[1:]...).CombinedOutput(); (err == nil) != (ofGo == nil) {
			t.Errorf("trusting %s, Go says %v, and %s says %v: %s", trusted, ofGo, words[0], err, out)
		}
	}
	return ofGo == nil
}

func TestClientsOfEitherRootVerifyTheNodes(t *testing.T) {
	request := newCluster(t)
	must.NoError(t, os.WriteFile("ca.csr", request, 0o600))
	companyOfOpenSSL(t)
	must.NoError(t, os.WriteFile("profile", []byte("basicConstraints=critical,CA:TRUE\nkeyUsage=critical,keyCertSign\n"), 0o600))
	above := openssl(t, "crl2pkcs7 -nocrl -certfile company.pem -certfile issuing.pem")

	// The second CA ignores the request's extensions, and computes the key identifier itself.
	for _, extensions := range []string{"-copy_extensions copyall", "-extfile profile"} {
		root := deliver(t, openssl(t, signWithOpenSSL+extensions), above)
		must.NoError(t, root.Cross.Err)
		for _, trusted := range [][]string{{"company.pem"}, {RootCertificateFile}, {"company.pem", RootCertificateFile}} {
			if !clientsAccept(t, root, root.Cross.Chain, trusted...) {
				t.Errorf("%s: clients that trust %s refuse the nodes", extensions, trusted)
			}
		}
		if warns := strings.Contains(root.Cross.Consequence(), "ANY SERVER"); warns != (extensions == "-extfile profile") {
			t.Errorf("%s: %s", extensions, root.Cross.Consequence())
		}
	}

	issuing := certtest.LoadCA(t, must.Get(os.ReadFile("issuing.pem")), must.Get(os.ReadFile("issuing.key")))
	lastYear := certtest.Validity{From: time.Now().AddDate(-1, 0, 0), Until: time.Now().Add(-time.Hour)}
	expired := must.Get(certificates.Parse(slices.Concat(issuing.SignCA(request, lastYear), issuing.PEM)))
	root := must.Get(OpenRoot("."))
	if clientsAccept(t, root, expired, "company.pem") {
		t.Error("clients of the company accept an expired chain")
	}
	if !clientsAccept(t, root, expired, RootCertificateFile) || !clientsAccept(t, root, expired, "company.pem", RootCertificateFile) {
		t.Error("an expired chain breaks the clients of the cluster's root")
	}
}

// Java throws an exception if two CAs of a chain exclude 0.0.0.0/0 and ::/0, or if they permit no common address.
func TestScopeWithoutNetworksForbidsAddressesInAWayThatJavaCanMerge(t *testing.T) {
	scope := scopeOf("vault.test")
	var requested x509.Certificate
	scope.constrain(&requested)
	for name, c := range map[string]struct {
		above    x509.Certificate
		excludes bool
	}{
		"a CA without constraints":    {},
		"the requested constraints":   {above: requested},
		"a CA that excludes all":      {above: x509.Certificate{ExcludedIPRanges: ipNets(scopeOf("0.0.0.0/0", "::/0").Networks...)}},
		"a CA that permits a network": {above: x509.Certificate{PermittedIPRanges: ipNets(scopeOf("10.0.0.0/8").Networks...)}, excludes: true},
	} {
		var ca x509.Certificate
		scope.constrainBelow(&ca, []*x509.Certificate{&c.above})
		if excludes := len(ca.ExcludedIPRanges) > 0; excludes != c.excludes || !scope.Covers(&ca) || !scope.Constrains(&ca) {
			t.Errorf("below %s, the CA is constrained to %s", name, describeConstraints(&ca))
		}
		for _, address := range []string{"0.0.0.0", "10.0.0.1", "127.0.0.1", "192.0.2.1", "::1", "2001:db8::1"} {
			if permits(&ca, address) {
				t.Errorf("below %s, the CA may certify %s", name, address)
			}
		}
	}
}

func TestAnswerIsReadInEveryFormatAndOrder(t *testing.T) {
	request := newCluster(t)
	must.NoError(t, os.WriteFile("ca.csr", request, 0o600))
	companyOfOpenSSL(t)
	openssl(t, signWithOpenSSL+"-copy_extensions copyall -out cross.pem")
	file := func(name, options string) []byte { return openssl(t, "x509 -in "+name+".pem "+options) }
	const container = "crl2pkcs7 -nocrl -certfile issuing.pem -certfile cross.pem -certfile company.pem"
	ofWindows := strings.NewReplacer("PKCS7", "CERTIFICATE", "\n", "\r\n").Replace(string(openssl(t, container)))
	for name, files := range map[string][][]byte{
		"one bundle with text": {slices.Concat(file("company", "-text"), file("cross", "-text"), file("issuing", ""))},
		"DER and PEM":          {file("issuing", "-outform der"), file("cross", "-outform der"), file("company", "")},
		"PKCS #7 in DER":       {openssl(t, container+" -outform der")},
		"PKCS #7 of Windows":   {[]byte(ofWindows), file("cross", "")},
	} {
		cross := deliver(t, files...).Cross
		if got := certificates.Encode(cross.Chain); string(got) != string(file("cross", ""))+string(file("issuing", "")) {
			t.Errorf("%s: got %d certificates and %v", name, len(cross.Chain), cross.Err)
		}
	}
}

func TestFaultyAnswerIsRefusedWithItsRemedy(t *testing.T) {
	request := newCluster(t)
	today := certtest.Today()
	top := certtest.NewCA(t, today)
	issuing := top.Intermediate(today)
	changed := func(change func(*x509.Certificate)) [][]byte {
		return [][]byte{top.PEM, issuing.PEM, issuing.SignCA(request, today, change)}
	}
	below := func(change func(*x509.Certificate)) [][]byte {
		ca := top.IntermediateWith(today, change)
		return [][]byte{top.PEM, ca.PEM, ca.SignCA(request, today)}
	}
	rename := func(name pkix.Name) func(*x509.Certificate) {
		return func(c *x509.Certificate) { c.RawSubject = must.Get(asn1.Marshal(name.ToRDNSequence())) }
	}
	inUTF8 := pkix.AttributeTypeAndValue{Type: asn1.ObjectIdentifier{2, 5, 4, 3}, Value: asn1.RawValue{Tag: asn1.TagUTF8String, Bytes: []byte("prod root CA")}}
	unknown := []pkix.Extension{{Id: asn1.ObjectIdentifier{1, 2, 3}, Critical: true, Value: asn1.NullBytes}}
	for want, files := range map[string][][]byte{
		"for another key":               changed(func(c *x509.Certificate) { c.PublicKey = certtest.NewKey(t).Public() }),
		"with exactly its subject":      changed(rename(pkix.Name{CommonName: "prod root CA", Organization: []string{"Company"}})),
		"byte for byte":                 changed(rename(pkix.Name{ExtraNames: []pkix.AttributeTypeAndValue{inUTF8}})),
		"with its subjectKeyIdentifier": changed(func(c *x509.Certificate) { c.SubjectKeyId = []byte{1} }),
		"CA:TRUE":                       changed(func(c *x509.Certificate) { c.IsCA, c.MaxPathLen = false, -1 }),
		"keyCertSign":                   changed(func(c *x509.Certificate) { c.KeyUsage = x509.KeyUsageDigitalSignature }),
		"path length of at least 1":     changed(func(c *x509.Certificate) { c.MaxPathLen, c.MaxPathLenZero = 0, true }),
		"path length of at least 2":     below(func(c *x509.Certificate) { c.MaxPathLen = 1 }),
		"usage serverAuth, such as":     below(func(c *x509.Certificate) { c.ExtKeyUsage = []x509.ExtKeyUsage{x509.ExtKeyUsageAny} }),
		"critical extension 1.2.3":      below(func(c *x509.Certificate) { c.ExtraExtensions = unknown }),
		`not permit "vault.test"`:       below(func(c *x509.Certificate) { c.PermittedDNSDomains = []string{".vault.test"} }),
		`not permit "127.0.0.1"`:        changed(func(c *x509.Certificate) { c.ExcludedIPRanges = ipNets(scopeOf("0.0.0.0/0").Networks...) }),
		"expired on":                    below(func(c *x509.Certificate) { c.NotAfter = time.Now().Add(-time.Minute) }),
		"not valid before":              changed(func(c *x509.Certificate) { c.NotBefore = time.Now().Add(time.Minute) }),
		`"CN=test intermediate" is mis`: {top.PEM, issuing.SignCA(request, today)},
		`"CN=test CA" is missing`:       {issuing.PEM, issuing.SignCA(request, today)},
		"add the answer":                {top.PEM, issuing.PEM, must.Get(os.ReadFile(RootCertificateFile))},
		`"CERTIFICATE REQUEST"`:         {request},
		`"PRIVATE KEY"`:                 {must.Get(os.ReadFile(RootKeyFile))},
		"it is empty":                   {nil},
	} {
		cross := deliver(t, files...).Cross.For([]string{"vault.test", "127.0.0.1"})
		if cross.Err == nil || !strings.Contains(hints.Render(cross.Err), want) || len(cross.Chain) > 0 || cross.Difference(nil) != "" {
			t.Errorf("got %v, want %q", cross.Err, want)
		}
	}
}

func TestNewestValidAnswerCounts(t *testing.T) {
	request := newCluster(t)
	top := certtest.NewCA(t, certtest.Today())
	during := func(from, until time.Duration) []byte {
		return top.SignCA(request, certtest.Validity{From: time.Now().Add(from * time.Hour), Until: time.Now().Add(until * time.Hour)})
	}
	renewed := during(-1, 5)
	cross := deliver(t, during(-9, -5), renewed, during(-3, 9), during(1, 20), top.PEM).Cross
	if string(certificates.Encode(cross.Chain)) != string(renewed) {
		t.Errorf("got %d certificates and %v", len(cross.Chain), cross.Err)
	}
}

func FuzzDelivery(f *testing.F) {
	f.Add(certtest.NewCA(f, certtest.Today()).PEM)
	f.Add([]byte("0\x80\x06\t*\x86H\x86\xf7\r\x01\a\x02\xa0\x800\x00\x00\x00\x00\x00"))
	f.Fuzz(func(t *testing.T, content []byte) {
		if found, err := parseDelivery(content); (len(found) == 0) == (err == nil) {
			t.Errorf("got %d certificates and %v", len(found), err)
		}
	})
}
