package reference_test

import (
	"bytes"
	"context"
	"crypto/tls"
	"crypto/x509"
	"encoding/hex"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/strongroom/strongroom/internal/base/certificates"
	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/node"
	"github.com/strongroom/strongroom/internal/node/nodetest"
	"github.com/strongroom/strongroom/internal/node/reference"
	"github.com/strongroom/strongroom/internal/testkit/certtest"
)

func TestMaterial(t *testing.T) {
	want := nodetest.Credentials(certtest.NewCA(t, certtest.Today()), "cluster {}", "a.example")
	got, err := reference.Reader{Credentials: nodetest.WriteCredentials(t, want)}.Material(t.Context(), want.From)
	if err != nil {
		t.Fatal(err)
	}
	if !bytes.Equal(got.Cert, want.Cert) || !bytes.Equal(got.CA, want.CA) || !bytes.Equal(got.Key.Reveal(), want.Key.Reveal()) {
		t.Error("what was read is not what was written")
	}
}

// Certificates and keys as tools and people write them. What configure writes has each of them alone, because the server skips what it cannot read.
func TestMaterialOfTools(t *testing.T) {
	ca, next := certtest.NewCA(t, certtest.Today()), certtest.NewCA(t, certtest.Today())
	good := nodetest.Credentials(ca, "", "a.example")
	key, both := string(good.Key.Reveal()), string(ca.PEM)+string(next.PEM)
	for name, c := range map[string]struct{ ca, key, fails string }{
		"Notepad":                   {"\xef\xbb\xbf" + strings.ReplaceAll(both, "\n", "\r\n"), "\xef\xbb\xbf" + strings.ReplaceAll(key, "\n", "\r\n"), ""},
		"cat without line breaks":   {strings.TrimSpace(string(ca.PEM)) + string(next.PEM), strings.TrimSpace(key), ""},
		"names above certificates":  {"company root\n" + strings.ReplaceAll(both, "-----BEGIN", "\nroot\n====\n-----BEGIN"), key, ""},
		"openssl ecparam, HAProxy":  {both, "-----BEGIN EC PARAMETERS-----\nBggqhkjOPQMBBw==\n-----END EC PARAMETERS-----\n" + key + string(good.Cert), ""},
		"CA certificate cut off":    {both[:len(both)-200], key, "invalid credential strongroom.tls.ca: line"},
		"CA without its first line": {string(ca.PEM) + string(next.PEM[28:]), key, "invalid credential strongroom.tls.ca: line"},
		"key with a passphrase":     {both, "-----BEGIN ENCRYPTED PRIVATE KEY-----\nAAAA\n-----END ENCRYPTED PRIVATE KEY-----\n", "invalid credential strongroom.tls.key: the key is encrypted with a passphrase"},
		"two keys":                  {both, key + string(nodetest.Credentials(next, "", "b.example").Key.Reveal()), ""},
		"legacy code page":          {"# Z\xfcrich\n" + both, "friendlyName: Z\xfcrich\n" + key, ""},
		"commented out":             {"# " + strings.ReplaceAll(string(good.Cert), "\n", "\n# ") + "\n" + both, "#" + strings.ReplaceAll(key, "\n", "\n#") + "\n" + key, ""},
		"key that is none":          {both, "PLANTED", "invalid credential strongroom.tls.key: no private key in PEM found"},
	} {
		saved := good
		saved.CA, saved.Key = []byte(c.ca), reference.NewSecret([]byte(c.key))
		got, err := reference.Reader{Credentials: nodetest.WriteCredentials(t, saved)}.Material(t.Context(), good.From)
		switch {
		case c.fails != "":
			if err == nil || !strings.Contains(hints.Render(err), c.fails) || strings.Contains(hints.Render(err), "PLANTED") {
				t.Errorf("%s: got %v, want %s", name, err, c.fails)
			}
		case err != nil || string(got.CA) != both || string(got.Key.Reveal()) != key:
			t.Errorf("%s: got\n%s, %v", name, got.CA, err)
		}
	}
}

func TestMaterialNamesWhatIsMissing(t *testing.T) {
	from := nodetest.Credentials(certtest.NewCA(t, certtest.Today()), "").From
	if _, err := (reference.Reader{}).Material(t.Context(), from); err == nil || !strings.Contains(hints.Render(err), "CREDENTIALS_DIRECTORY") {
		t.Errorf("without a directory: %v", err)
	}
	some := node.Credentials{Material: reference.Material{Cert: bytes.Repeat([]byte("x"), certificates.MaxFile+1), CA: []byte{}}}
	_, err := reference.Reader{Credentials: nodetest.WriteCredentials(t, some)}.Material(t.Context(), from)
	if err == nil {
		t.Fatal("no error")
	}
	for _, want := range []string{
		"strongroom.tls.crt: larger than", "cannot read credential strongroom.tls.key: not found",
		"io.systemd.credential.binary:strongroom.tls.key", "cannot read credential strongroom.tls.ca: empty value",
	} {
		if !strings.Contains(hints.Render(err), want) {
			t.Errorf("%q lacks %q", err, want)
		}
	}
}

// The server has a certificate of the cluster's CA and requests the node's.
func TestReadOverHTTPS(t *testing.T) {
	ca := certtest.NewCA(t, certtest.Today())
	cert, key := ca.Issue(certtest.Today(), "127.0.0.1", "pki.example")
	pair, err := tls.X509KeyPair(cert, key)
	if err != nil {
		t.Fatal(err)
	}
	var flaky, broken atomic.Int64
	handler := http.NewServeMux()
	handler.HandleFunc("/value", func(w http.ResponseWriter, _ *http.Request) { _, _ = w.Write([]byte("value")) })
	handler.HandleFunc("/large", func(w http.ResponseWriter, _ *http.Request) { _, _ = w.Write(make([]byte, 101)) })
	handler.HandleFunc("/moved", func(w http.ResponseWriter, r *http.Request) { http.Redirect(w, r, "/value", http.StatusFound) })
	handler.HandleFunc("/flaky", func(w http.ResponseWriter, _ *http.Request) {
		if flaky.Add(1) < 3 {
			w.WriteHeader(http.StatusServiceUnavailable)
		}
		_, _ = w.Write([]byte("value"))
	})
	handler.HandleFunc("/broken", func(w http.ResponseWriter, _ *http.Request) { broken.Add(1); w.WriteHeader(http.StatusBadGateway) })
	handler.HandleFunc("/who", func(w http.ResponseWriter, r *http.Request) {
		if len(r.TLS.PeerCertificates) == 1 {
			_, _ = w.Write([]byte(r.TLS.PeerCertificates[0].Subject.CommonName))
		}
	})
	server := httptest.NewUnstartedServer(handler)
	server.TLS = &tls.Config{Certificates: []tls.Certificate{pair}, ClientAuth: tls.RequestClientCert}
	server.StartTLS()
	t.Cleanup(server.Close)

	reader := reference.Reader{RootCAs: x509.NewCertPool(), Timeout: 2 * time.Second}
	trusting := reader.WithCAs(ca.PEM)
	trusting.Certificate = []tls.Certificate{pair}
	for _, c := range []struct {
		reader            reference.Reader
		path, want, fails string
	}{
		{trusting, "/value?secret=PLANTED", "value", ""},
		{trusting, "/who", "test node", ""},
		{trusting, "/flaky", "value", ""},
		{trusting, "/broken?secret=PLANTED", "", "/broken?…: timed out: HTTP status 502"},
		{trusting, "/gone?secret=PLANTED", "", "/gone?…: HTTP status 404"},
		{trusting, "/moved", "", "HTTP status 302"},
		{trusting, "/large", "", "larger than 100 bytes"},
		{reader, "/value?secret=PLANTED", "", "unknown authority"},
	} {
		got, err := c.reader.Read(t.Context(), reference.Reference(server.URL+c.path), 100)
		if string(got) != c.want || (err == nil) != (c.fails == "") {
			t.Errorf("%s: got %q, %v", c.path, got, err)
		}
		if err != nil && (!strings.Contains(hints.Render(err), c.fails) || strings.Contains(hints.Render(err), "PLANTED")) {
			t.Errorf("%s: error %q, want one with %q", c.path, err, c.fails)
		}
	}
	if n := broken.Load(); n < 2 {
		t.Errorf("%d requests to a broken server", n)
	}

	ended, cancel := context.WithCancel(t.Context())
	cancel()
	if _, err := trusting.Read(ended, reference.Reference(server.URL+"/value"), 100); err == nil {
		t.Error("the context is ignored")
	}
}

func TestReadFile(t *testing.T) {
	root := t.TempDir()
	if err := os.WriteFile(filepath.Join(root, "ca.pem"), []byte("x"), 0o600); err != nil {
		t.Fatal(err)
	}
	reader := reference.Reader{Root: root}
	if got, err := reader.Read(t.Context(), "file:/ca.pem", 10); err != nil || string(got) != "x" {
		t.Errorf("got %q, %v", got, err)
	}
	if _, err := reader.Certificates(t.Context(), "file:/ca.pem"); err == nil || !strings.Contains(err.Error(), "invalid /ca.pem: no PEM certificate found") {
		t.Errorf("got %v", err)
	}
}

func TestBcrypt(t *testing.T) {
	hash, apache := "$2y$05$"+strings.Repeat("a", 53), "$apr1$salt$"+strings.Repeat("a", 22)
	for given, fails := range map[string]string{
		hash:                               "",
		hash + "\n":                        "",
		"prometheus:" + hash + "\n\n":      "", // htpasswd -nB prometheus
		"admin:" + hash + "\n\n":           "the bcrypt hash is of another user, \"admin\"\n  hint: if the password is the same, write only the part after the colon",
		"prometheus:" + apache + "\n":      "not a bcrypt hash\n  hint: create one with htpasswd -nB prometheus",
		"a:" + hash + "\nb:" + hash + "\n": "more than one line",
	} {
		root := t.TempDir()
		if err := os.WriteFile(filepath.Join(root, "f"), []byte(given), 0o600); err != nil {
			t.Fatal(err)
		}
		got, err := reference.Reader{Root: root}.Bcrypt(t.Context(), "prometheus", "file:/f")
		if (got == hash) != (fails == "") || err != nil && !strings.Contains(hints.Render(err), fails) {
			t.Errorf("%q: got %q, %v", given, got, err)
		}
	}
}

func TestSealFile(t *testing.T) {
	raw := []byte("0123456789abcdef0123456789abcde\n") // a key may end like a line
	const encoded = "MDEyMzQ1Njc4OWFiY2RlZjAxMjM0NTY3ODlhYmNkZQo="
	ca := certtest.NewCA(t, certtest.Today())
	_, key := ca.Issue(certtest.Today(), "a")
	for name, c := range map[string]struct {
		content     reference.Content
		given, want string
		fails       string
	}{
		"token":               {reference.ContentLine, "hvs.PLANTED\n", "hvs.PLANTED", ""},
		"token of Notepad":    {reference.ContentLine, "\xef\xbb\xbfhvs.PLANTED\r\n", "hvs.PLANTED", ""},
		"token of PowerShell": {reference.ContentLine, "\xff\xfeh\x00v\x00s\x00.\x00P\x00\r\x00\n\x00", "hvs.P", ""},
		"token of a chat":     {reference.ContentLine, "hvs.\u200bPLANTED\n", "", "the value has an invisible character (U+200B)"},
		"token, two lines":    {reference.ContentLine, "PLANTED\nPLANTED\n", "", "more than one line"},
		"token, only an end":  {reference.ContentLine, "\n", "", "empty value"},
		"key":                 {reference.ContentKey, string(raw), encoded, ""},
		"key in hexadecimal":  {reference.ContentKey, hex.EncodeToString(raw) + "\n", encoded, ""},
		"key in base64":       {reference.ContentKey, encoded, encoded, ""},
		"key of another size": {reference.ContentKey, "PLANTED", "", "not a key of 32 bytes"},
		"JSON":                {reference.ContentJSON, `{"a": 1}`, `{"a": 1}`, ""},
		"JSON of Notepad":     {reference.ContentJSON, "\xef\xbb\xbf{\r\n}\r\n", "{\n}\n", ""},
		"no JSON":             {reference.ContentJSON, `PLANTED`, "", "invalid JSON"},
		"certificates":        {reference.ContentCertificates, string(ca.PEM), string(ca.PEM), ""},
		"no certificates":     {reference.ContentCertificates, "PLANTED", "", "no PEM certificate found"},
		"private key":         {reference.ContentPrivateKey, string(key), string(key), ""},
		"no private key":      {reference.ContentPrivateKey, "PLANTED", "", "no private key in PEM found"},
	} {
		t.Run(name, func(t *testing.T) {
			root := t.TempDir()
			if err := os.WriteFile(filepath.Join(root, "f"), []byte(c.given), 0o600); err != nil {
				t.Fatal(err)
			}
			got, err := reference.Reader{Root: root}.SealFile(t.Context(), reference.SealFile{Option: "o", Reference: "file:/f", Content: c.content})
			if string(got.Reveal()) != c.want || (err == nil) != (c.fails == "") {
				t.Errorf("got %q, %v", got.Reveal(), err)
			}
			if err != nil && (!strings.Contains(hints.Render(err), c.fails) || strings.Contains(hints.Render(err), "PLANTED")) {
				t.Errorf("error %q, want one with %q", err, c.fails)
			}
		})
	}
}

// For any content, the server gets one line, 32 bytes, or nothing.
func FuzzSealFile(f *testing.F) {
	for _, seed := range []string{"hvs.token\n", "a\nb", "\xff", strings.Repeat("0f", 32), "0123456789abcdef0123456789abcde\n", "{}"} {
		f.Add([]byte(seed))
	}
	path := filepath.Join(f.TempDir(), "f")
	f.Fuzz(func(t *testing.T, content []byte) {
		if err := os.WriteFile(path, content, 0o600); err != nil {
			t.Fatal(err)
		}
		for _, c := range []reference.Content{reference.ContentLine, reference.ContentKey, reference.ContentJSON, reference.ContentCertificates, reference.ContentPrivateKey} {
			got, err := reference.Reader{}.SealFile(t.Context(), reference.SealFile{Option: "o", Reference: reference.Reference("file:" + path), Content: c})
			value := got.Reveal()
			switch {
			case err != nil && len(value) > 0:
				t.Fatalf("content %d: a value beside %v", c, err)
			case err == nil && c == reference.ContentLine && (len(value) == 0 || bytes.ContainsAny(value, "\r\n\x00")):
				t.Fatalf("a line that is none: %q", value)
			case err == nil && c == reference.ContentKey && len(value) != 44:
				t.Fatalf("a key of %d characters", len(value))
			}
		}
	})
}
