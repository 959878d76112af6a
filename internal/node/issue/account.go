package issue

import (
	"crypto"
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/x509"
	"encoding/json"
	"fmt"
	"time"

	"github.com/strongroom/strongroom/internal/base/atomicfile"
	"github.com/strongroom/strongroom/internal/base/text"
)

// AccountPath is in memory: each boot has an account of its own.
const AccountPath = "/run/hostcheck/acme.json"

// account is what the node keeps of an ACME authority for the renewals of a boot. Some authorities accept an external account binding only once.
type account struct {
	Directory string    `json:"directory"`
	Key       []byte    `json:"key"` // PKCS #8
	RetryAt   time.Time `json:"retry_at"`
}

// loadAccount makes a new one if there is none for the directory.
func (c Client) loadAccount(directory string) (a account, key crypto.Signer, err error) {
	if content, err := text.ReadFile(c.Account); err == nil && json.Unmarshal(content, &a) == nil && a.Directory == directory {
		if key, err := x509.ParsePKCS8PrivateKey(a.Key); err == nil {
			return a, key.(crypto.Signer), nil
		}
	}
	private, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	if err != nil {
		return a, nil, err
	}
	a = account{Directory: directory}
	if a.Key, err = x509.MarshalPKCS8PrivateKey(private); err != nil {
		return a, nil, err
	}
	return a, private, c.saveAccount(a)
}

func (c Client) saveAccount(a account) error {
	content, err := json.Marshal(a)
	if err == nil {
		err = atomicfile.WriteFile(c.Account, content, 0o600)
	}
	if err != nil {
		return fmt.Errorf("cannot save the ACME account: %w", err)
	}
	return nil
}
