package nodetest

import (
	"crypto/tls"
	"encoding/json"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"testing"

	"github.com/strongroom/strongroom/internal/testkit/certtest"
)

// KMS is a fake of AWS KMS in eu-central-1, with the three requests of a seal and the key alias/unseal. It checks the access key, the session token and the
// region.
type KMS struct {
	*httptest.Server
	Credentials map[string]string // that Seal refers to
}

// NewKMS starts a fake with a certificate for a host.
func NewKMS(t testing.TB, ca *certtest.CA, host string) *KMS {
	t.Helper()
	const id, session = "AKIDEXAMPLE", "a-session-of-the-test"
	cert, key := ca.Issue(certtest.Today(), host)
	pair, err := tls.X509KeyPair(cert, key)
	if err != nil {
		t.Fatal(err)
	}
	k := &KMS{Credentials: map[string]string{"strongroom.seal.id": id + "\n", "strongroom.seal.secret": "wJalrXUtnFEMIK7MDENG\n", "strongroom.seal.session": session + "\n"}}
	k.Server = httptest.NewUnstartedServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		who := r.Header.Get("Authorization")
		if !strings.Contains(who, "Credential="+id+"/") || !strings.Contains(who, "/eu-central-1/kms/") || r.Header.Get("X-Amz-Security-Token") != session {
			http.Error(w, `{"__type":"AccessDeniedException"}`, http.StatusBadRequest)
			return
		}
		answerKMS(w, r)
	}))
	k.TLS = &tls.Config{Certificates: []tls.Certificate{pair}}
	k.StartTLS()
	t.Cleanup(k.Close)
	return k
}

// Seal returns the block of node.hcl for a seal with this key, at an address of the fake.
func (*KMS) Seal(endpoint string) string {
	return `
seal "awskms" {
  kms_key_id    = "alias/unseal"
  region        = "eu-central-1"
  endpoint      = "` + endpoint + `"
  access_key    = "credential:strongroom.seal.id"
  secret_key    = "credential:strongroom.seal.secret"
  session_token = "credential:strongroom.seal.session"
}
`
}

func answerKMS(w http.ResponseWriter, r *http.Request) {
	var in struct {
		KeyID                     string `json:"KeyId"`
		Plaintext, CiphertextBlob []byte
	}
	if err := json.NewDecoder(r.Body).Decode(&in); err != nil || in.KeyID != "" && in.KeyID != "alias/unseal" {
		http.Error(w, `{"__type":"NotFoundException"}`, http.StatusBadRequest)
		return
	}
	out := map[string]any{"KeyId": "alias/unseal"}
	switch r.Header.Get("X-Amz-Target") {
	case "TrentService.DescribeKey":
		out = map[string]any{"KeyMetadata": map[string]any{"KeyId": "alias/unseal", "Arn": "arn:aws:kms:eu-central-1:1:alias/unseal"}}
	case "TrentService.Encrypt":
		out["CiphertextBlob"] = turned(in.Plaintext)
	case "TrentService.Decrypt":
		out["Plaintext"] = turned(in.CiphertextBlob)
	}
	w.Header().Set("Content-Type", "application/x-amz-json-1.1")
	_ = json.NewEncoder(w).Encode(out)
}

// turned is a reversible cipher.
func turned(b []byte) []byte {
	b = slices.Clone(b)
	slices.Reverse(b)
	return b
}
