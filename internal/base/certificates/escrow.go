package certificates

import (
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/asn1"
)

// escrowOID is in the arc that is open to identifiers made from a UUID, split into parts that Go can represent.
var escrowOID = asn1.ObjectIdentifier{1, 2, 840, 113556, 1, 8000, 2554, 65189, 56256, 59910, 16556, 34961, 15797490, 9295407}

// Escrow is an encrypted copy of the key of a cluster's directory. Once that key has been replaced, the CA above each
// node's certificate contains it, so that admins can get it from any node although they cannot log in.
type Escrow struct {
	Generation string `json:"generation"`
	Ciphertext []byte `json:"ciphertext"`
}

// Extensions returns what a certificate needs to contain the escrow. The zero value needs nothing.
func (e Escrow) Extensions() ([]pkix.Extension, error) {
	if e.Generation == "" {
		return nil, nil
	}
	value, err := asn1.Marshal(e)
	return []pkix.Extension{{Id: escrowOID, Value: value}}, err
}

// EscrowOf returns the first escrow in a chain, or the zero value.
func EscrowOf(chain ...*x509.Certificate) Escrow {
	for _, c := range chain {
		for _, extension := range c.Extensions {
			if !extension.Id.Equal(escrowOID) {
				continue
			}
			var e Escrow
			if _, err := asn1.Unmarshal(extension.Value, &e); err == nil {
				return e
			}
		}
	}
	return Escrow{}
}
