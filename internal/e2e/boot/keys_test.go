//go:build boot

package boot

import (
	"crypto"
	"crypto/ed25519"
	"crypto/rand"
	"crypto/rsa"
	"crypto/x509"
	"crypto/x509/pkix"
	"math/big"
	"os"
	"path/filepath"
	"sync"
	"testing"
	"time"

	"github.com/strongroom/strongroom/internal/image"
	"github.com/strongroom/strongroom/internal/image/measure"
	"github.com/strongroom/strongroom/internal/image/secureboot"
	"github.com/strongroom/strongroom/internal/platform/lab/qemu"
)

// keys sign the images of these tests.
type keys struct {
	image    secureboot.Identity
	policy   measure.PolicyKey
	baseline crypto.Signer
}

var bakery = sync.OnceValues(func() (*keys, error) {
	id, err := newIdentity()
	if err != nil {
		return nil, err
	}
	private, err := rsa.GenerateKey(rand.Reader, 2048)
	if err != nil {
		return nil, err
	}
	policy, err := measure.NewPolicyKey(private)
	if err != nil {
		return nil, err
	}
	_, baseline, err := ed25519.GenerateKey(rand.Reader)
	return &keys{id, policy, baseline}, err
})

func newIdentity() (secureboot.Identity, error) {
	private, err := rsa.GenerateKey(rand.Reader, 2048)
	if err != nil {
		return secureboot.Identity{}, err
	}
	template := &x509.Certificate{SerialNumber: big.NewInt(1), Subject: pkix.Name{CommonName: "lab"}, NotBefore: time.Unix(0, 0), NotAfter: time.Date(2100, 1, 1, 0, 0, 0, 0, time.UTC)}
	der, err := x509.CreateCertificate(rand.Reader, template, template, private.Public(), private)
	if err != nil {
		return secureboot.Identity{}, err
	}
	certificate, err := x509.ParseCertificate(der)
	if err != nil {
		return secureboot.Identity{}, err
	}
	return secureboot.New(struct{ crypto.Signer }{private}, certificate)
}

// enrolled has the keys of an image's enrolment bundle.
func enrolled(t testing.TB, dir string) *qemu.SecureBoot {
	t.Helper()
	s := &qemu.SecureBoot{}
	for name, value := range map[string]*[]byte{"PK": &s.PK, "KEK": &s.KEK, "db": &s.DB} {
		var err error
		if *value, err = os.ReadFile(filepath.Join(dir, image.EnrolmentDir, name+".esl")); err != nil {
			t.Fatal(err)
		}
	}
	return s
}
