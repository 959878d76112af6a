package attributes

import (
	"crypto"
	"time"

	"github.com/strongroom/strongroom/internal/base/sign"
	"github.com/strongroom/strongroom/internal/base/signature"
	"github.com/strongroom/strongroom/internal/catalogue/control"
	"github.com/strongroom/strongroom/internal/plugin/packer"
)

// Check checks the block without reading the key, and returns when the statement expires; zero is never.
func (b *SigningConfig) Check(wrong *packer.Errors) (validUntil time.Time) {
	if b == nil {
		return time.Time{}
	}
	switch {
	case b.Key == "":
		wrong.Add("signing.key", "is required: the path of a private key, PEM, or vault:MOUNT/KEY")
	case sign.IsTransit(b.Key):
		if err := sign.CheckTransit(b.Key); err != nil {
			wrong.Add("signing.key", "%w", err)
		}
	}
	if b.ValidUntil == "" || b.ValidUntil == packer.Unknown {
		return time.Time{}
	}
	until, err := time.Parse(time.RFC3339, b.ValidUntil)
	if err != nil {
		until, err = control.ParseExpiry(b.ValidUntil)
	}
	if err != nil {
		wrong.Add("signing.valid_until", "%q is not an RFC 3339 time, such as 2027-06-30T00:00:00Z, a date, or \"never\"", b.ValidUntil)
	}
	return control.Storable(until)
}

// CheckBaseline checks the block of a component that signs the baseline and writes no statement.
func (b *SigningConfig) CheckBaseline(wrong *packer.Errors) {
	b.Check(wrong)
	if b != nil && b.ValidUntil != "" {
		wrong.Add("signing.valid_until", "only the builder's statement expires, and this component signs the baseline alone: remove it")
	}
}

// OpenKey opens the key when the build starts: `packer validate` reads no secrets. Without a block there is no key.
func (b *SigningConfig) OpenKey() (crypto.Signer, error) {
	if b == nil {
		return nil, nil
	}
	var wrong packer.Errors
	key, err := sign.OpenKey(b.Key)
	if err == nil {
		err = signature.CheckKey(key.Public())
	}
	if err != nil {
		wrong.Add("signing.key", "%w", err)
		return nil, wrong.Err()
	}
	return key, nil
}
