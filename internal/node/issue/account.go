package issue

import (
	"context"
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
	"github.com/strongroom/strongroom/internal/node"
	"github.com/strongroom/strongroom/internal/node/reference"
)

// AccountPath is in memory: each boot has an account of its own.
const AccountPath = "/run/hostcheck/acme.json"

// account is what the node keeps of an ACME authority for the renewals of a boot. Some authorities accept an external account binding only once.
type account struct {
	Directory string    `json:"directory"`
	Key       []byte    `json:"key"` // PKCS #8; empty if node.hcl has an account_key
	RetryAt   time.Time `json:"retry_at"`

	path string
}

// loadAccount makes a new one if there is none for the directory.
func (c Client) loadAccount(ctx context.Context, issuer node.ACMEIssuer, reader reference.Reader) (account, crypto.Signer, error) {
	path := c.Account
	if issuer.ForClients { // The node's own certificate may come from another authority.
		path += ".clients"
	}
	a := readAccount(path, issuer.Directory)
	if issuer.AccountKey != "" {
		key, err := reader.Signer(ctx, issuer.AccountKey)
		return a, key, err
	}
	if key, err := x509.ParsePKCS8PrivateKey(a.Key); err == nil {
		return a, key.(crypto.Signer), nil
	}
	private, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	if err != nil {
		return a, nil, err
	}
	if a.Key, err = x509.MarshalPKCS8PrivateKey(private); err != nil {
		return a, nil, err
	}
	return a, private, a.save()
}

// readAccount returns an account without a key if the file has none for the directory.
func readAccount(path, directory string) account {
	a := account{path: path}
	content, err := text.ReadFile(path)
	if err != nil || json.Unmarshal(content, &a) != nil || a.Directory != directory {
		return account{Directory: directory, path: path}
	}
	return a
}

func (a account) save() error {
	content, err := json.Marshal(a)
	if err == nil {
		err = atomicfile.WriteFile(a.path, content, 0o600)
	}
	if err != nil {
		return fmt.Errorf("cannot save the ACME account: %w", err)
	}
	return nil
}
