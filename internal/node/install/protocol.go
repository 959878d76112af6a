package install

import (
	"crypto"
	"crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"crypto/x509/pkix"
	"fmt"
	"net"
	"time"

	"github.com/strongroom/strongroom/internal/node/nodekey"
)

// RackPath is where an installer posts each [Message] to "imagebuild rack", in the directory of its image.
//
// Both sides use TLS. The server's certificate is signed with one of the image's seed keys. The installer's certificate
// is for a key that it has made for this boot, by which the server tells two installers apart.
const RackPath = "installer"

// MaxMessage limits a [Message] in JSON.
const MaxMessage = 64 << 10

// Step is the subject of a [Message].
type Step string

// The steps. An installer begins with StepHello, and ends with one of the last three, or with StepErased if it does not
// install. It may send each message several times.
const (
	StepHello     Step = "hello"     // asks for the assignment
	StepExamined  Step = "examined"  // has a [Finding], and asks what to do with the disk
	StepProgress  Step = "progress"  // has a sentence for the operator
	StepErased    Step = "erased"    // the disk is empty now
	StepSeed      Step = "seed"      // the image is written and verified: asks for the seed
	StepInstalled Step = "installed" // the machine restarts from its disk
	StepPresent   Step = "present"   // the disk has a node already, and the machine restarts from it
	StepFailed    Step = "failed"    // the installer has stopped, and the text says why
)

// Message is a request of an installer. Each one says who is calling, because the server may have been restarted.
type Message struct {
	Identity
	RootHash string   `json:"root_hash"` // of the installer's image
	Step     Step     `json:"step"`
	Text     string   `json:"text,omitempty"`
	Finding  *Finding `json:"finding,omitempty"` // nil until the installer has looked at the disk
	Erasure  *Erasure `json:"erasure,omitempty"` // nil until it has erased the disk
}

// Assignment is what an installer has to do.
type Assignment struct {
	Disk    string `json:"disk,omitempty"`  // a selector
	Erase   bool   `json:"erase,omitempty"` // destroy the node that is on the disk
	Install bool   `json:"install,omitempty"`
	// Examine makes the installer send StepExamined before it writes. The reply to that replaces the assignment, so the
	// run that has seen the disk decides, even if another run has started the installer.
	Examine bool `json:"examine,omitempty"`
	// Interrupted is the [Finding.Hardware] of a disk whose erasure has not finished. A disk that has erased itself may
	// read as noise, which is then not taken for somebody's data.
	Interrupted string `json:"interrupted,omitempty"`
}

// Reply is the server's answer.
type Reply struct {
	Assignment
	Seed []byte `json:"seed,omitempty"`
	// Refusal is why the server has not accepted the message. The installer shows it, and asks again later.
	Refusal string `json:"refusal,omitempty"`
}

// timeless returns a certificate that is valid at any time, because nobody has set the clock of a new machine. The keys
// of such certificates are never stored on a disk.
func timeless(name string) *x509.Certificate {
	return &x509.Certificate{
		Subject:   pkix.Name{CommonName: name},
		NotBefore: time.Unix(0, 0),
		NotAfter:  time.Date(9999, 12, 31, 23, 59, 59, 0, time.UTC),
	}
}

func seedAuthority() *x509.Certificate {
	c := timeless("Strongroom seed key")
	c.IsCA, c.BasicConstraintsValid, c.KeyUsage = true, true, x509.KeyUsageCertSign
	return c
}

// ServerCertificate returns a new key with a certificate for a host, which the installers of an image accept if seedKey
// is among its seed keys.
func ServerCertificate(seedKey crypto.Signer, host string) (tls.Certificate, error) {
	key, err := nodekey.New()
	if err != nil {
		return tls.Certificate{}, err
	}
	c := timeless("imagebuild rack")
	c.KeyUsage, c.ExtKeyUsage = x509.KeyUsageDigitalSignature, []x509.ExtKeyUsage{x509.ExtKeyUsageServerAuth}
	if ip := net.ParseIP(host); ip != nil {
		c.IPAddresses = []net.IP{ip}
	} else {
		c.DNSNames = []string{host}
	}
	der, err := x509.CreateCertificate(rand.Reader, c, seedAuthority(), key.Public(), seedKey)
	if err != nil {
		return tls.Certificate{}, fmt.Errorf("cannot sign the server's certificate with the seed key: %w", err)
	}
	return tls.Certificate{Certificate: [][]byte{der}, PrivateKey: key}, nil
}

// serverRoots wraps the seed keys in certificates. Nobody checks the signature of a root, so any key can sign them.
func serverRoots(seedKeys []crypto.PublicKey, signer crypto.Signer) (*x509.CertPool, error) {
	roots := x509.NewCertPool()
	for _, key := range seedKeys {
		der, err := x509.CreateCertificate(rand.Reader, seedAuthority(), seedAuthority(), key, signer)
		if err != nil {
			return nil, err
		}
		root, err := x509.ParseCertificate(der)
		if err != nil {
			return nil, err
		}
		roots.AddCert(root)
	}
	return roots, nil
}
