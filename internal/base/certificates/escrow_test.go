package certificates

import (
	"bytes"
	"crypto/x509"
	"crypto/x509/pkix"
	"testing"

	"github.com/strongroom/strongroom/internal/testkit/must"
)

func FuzzEscrowOf(f *testing.F) {
	f.Add(must.Get(Escrow{"3113a1170de7", []byte("ciphertext")}.Extensions())[0].Value)
	f.Fuzz(func(t *testing.T, value []byte) {
		found := EscrowOf(&x509.Certificate{Extensions: []pkix.Extension{{Id: escrowOID, Value: value}}})
		if !bytes.Contains(value, found.Ciphertext) {
			t.Errorf("got %x, which is not in the extension", found.Ciphertext)
		}
	})
}
