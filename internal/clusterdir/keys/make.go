package keys

import (
	"crypto"
	"crypto/ed25519"
	"crypto/rand"
	"crypto/rsa"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/pem"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/strongroom/strongroom/internal/base/agekey"
	"github.com/strongroom/strongroom/internal/base/certificates"
	"github.com/strongroom/strongroom/internal/base/keyfile"
	"github.com/strongroom/strongroom/internal/base/names"
	"github.com/strongroom/strongroom/internal/clusterdir"
	"github.com/strongroom/strongroom/internal/node/nodekey"
	"github.com/strongroom/strongroom/internal/operate/pki"
)

// CrossFolder contains the certificates of a company's CA that has signed the root CA.
const CrossFolder = clusterdir.KeysDir + "/" + pki.CrossFolder

const (
	recipientFile = clusterdir.KeysDir + "/" + keyfile.RecipientFile
	rootKey       = clusterdir.KeysDir + "/" + pki.RootKeyFile + keyfile.Suffix
	operatorKey   = clusterdir.KeysDir + "/" + pki.KeyFile + keyfile.Suffix
	scopeFile     = clusterdir.KeysDir + "/" + pki.ScopeFile

	caLifetime = pki.DirectoryCALifetime
	// rsaBits is the only size that all firmware and all TPMs support.
	rsaBits = 2048
)

// Set is the folder of keys for a new directory, in memory.
type Set struct {
	// Files contain no private key in clear. Their names are relative to the directory.
	Files map[string][]byte

	key   keyfile.Key
	root  *pki.CA // nil if it is imported
	nodes pki.Scope

	people  []Person
	grantor grantor
}

// Make makes all keys of a cluster. A person may be listed with several roles. root is the CA of an existing cluster, or nil.
func Make(cluster string, people []Person, root *pki.Pair) (*Set, error) {
	key, err := keyfile.Key{}.Next()
	if err != nil {
		return nil, err
	}
	s := &Set{key: key, Files: map[string][]byte{recipientFile: []byte(key.Recipient() + "\n")}}
	if err := s.addPeople(cluster, people); err != nil {
		return nil, err
	}
	return s, errors.Join(
		s.addAgeKey(clusterdir.BackupKey, clusterdir.BackupPublicKey),
		s.addAgeKey(clusterdir.RecoveryKey, clusterdir.RecoveryPublicKey),
		s.addRoot(cluster, root),
		s.addImageKeys(cluster),
	)
}

func (s *Set) addImageKeys(cluster string) error {
	return errors.Join(
		s.addEd25519(clusterdir.SigningKey, clusterdir.SigningPublicKey),
		s.addEd25519(clusterdir.SeedKey, clusterdir.SeedPublicKey),
		s.addSecureBoot(cluster),
		s.addPCRPolicy(),
	)
}

// CheckSecretName accepts the name of an encrypted file directly in [clusterdir.KeysDir].
func CheckSecretName(name string) error {
	file, isInside := strings.CutPrefix(name, clusterdir.KeysDir+"/")
	if !isInside || !names.IsName(file) || !strings.HasSuffix(file, keyfile.Suffix) {
		return fmt.Errorf("%q is not the name of an encrypted file in %s", name, clusterdir.KeysDir)
	}
	return nil
}

// AddSecret adds a file that is encrypted to the directory key.
func (s *Set) AddSecret(name string, content []byte) (err error) {
	if err := CheckSecretName(name); err != nil {
		return err
	}
	if s.Files[name] != nil {
		return fmt.Errorf("two secrets have the name %s", name)
	}
	s.Files[name], err = keyfile.Encrypt(content, s.key.Recipient())
	return err
}

// LimitNodes sets the domains and networks that the certificates of nodes may name, and constrains a new root CA to them.
func (s *Set) LimitNodes(entries []string) error {
	for _, entry := range entries {
		if err := s.nodes.Add(entry); err != nil {
			return err
		}
	}
	s.Files[scopeFile] = s.nodes.File()
	if s.root == nil {
		return nil
	}
	root, err := s.root.Constrained(s.nodes)
	if err != nil {
		return err
	}
	s.Files[clusterdir.ClusterCA] = certificates.Encode([]*x509.Certificate{root.Certificate})
	return nil
}

// SignWithCompanyCA has a new root CA signed by the CA in two files, whose key is not kept. It follows [Set.LimitNodes].
func (s *Set) SignWithCompanyCA(certificatePath, keyPath string) (err error) {
	s.Files[CrossFolder+"/chain.pem"], err = s.root.SignWithCompanyCA(s.nodes, certificatePath, keyPath)
	return err
}

func commonName(cluster, purpose string) string { return fmt.Sprintf("%.48s %s", cluster, purpose) }

func (s *Set) addRoot(cluster string, root *pki.Pair) error {
	if root == nil {
		fresh, err := pki.NewRoot(commonName(cluster, "root CA"), time.Now().Add(caLifetime))
		if err != nil {
			return err
		}
		ca, err := fresh.CA()
		if err != nil {
			return err
		}
		s.root = &ca
		root = &fresh
	}
	s.Files[clusterdir.ClusterCA] = root.Certificate
	return s.AddSecret(rootKey, root.Key)
}

func (s *Set) addOperatorCA(cluster string) (pki.CA, error) {
	pair, err := pki.New(commonName(cluster, "operators"), time.Now().Add(caLifetime))
	if err != nil {
		return pki.CA{}, err
	}
	s.Files[clusterdir.OperatorCA] = pair.Certificate
	if err := s.AddSecret(operatorKey, slices.Concat(pair.Certificate, pair.Key)); err != nil {
		return pki.CA{}, err
	}
	return pair.CA()
}

func (s *Set) addPeople(cluster string, listed []Person) error {
	for _, p := range listed {
		if err := CheckName(p.Name); err != nil {
			return err
		}
		s.Files[p.publicFile()] = []byte(p.Key + "\n")
	}
	for _, role := range roles {
		s.Files[folderOf(role)+"/.gitkeep"] = []byte{}
	}
	people, err := distinct(listed)
	if err != nil {
		return err
	}
	operators, err := s.addOperatorCA(cluster)
	if err != nil {
		return err
	}
	name := cluster + "-" + strings.ToLower(rand.Text()[:8])
	g := grantor{grants: &grants{Directory: name}, key: s.key, operators: operators}
	for _, p := range people {
		s.Files[p.grantFile()], err = g.grant(p)
		if err != nil {
			return fmt.Errorf("%s: %w", p.Name, err)
		}
	}
	s.people = people
	s.grantor = g
	s.Files[clusterdir.PrometheusKey], err = g.grantPrometheus()
	if err != nil {
		return err
	}
	s.Files[grantsFile], err = g.encode()
	return err
}

func (s *Set) addAgeKey(private, public string) error {
	key, err := agekey.Generate()
	if err != nil {
		return err
	}
	s.Files[public] = Recipients{Present: key.Recipient().String()}.File()
	return s.AddSecret(private, []byte(key.String()+"\n"))
}

func (s *Set) addPrivateKey(name string, key crypto.Signer) error {
	content, err := nodekey.Encode(key)
	if err != nil {
		return err
	}
	return s.AddSecret(name, content)
}

func (s *Set) addKeyPair(private, public string, key crypto.Signer) error {
	der, err := x509.MarshalPKIXPublicKey(key.Public())
	if err != nil {
		return err
	}
	s.Files[public] = pem.EncodeToMemory(&pem.Block{Type: "PUBLIC KEY", Bytes: der})
	return s.addPrivateKey(private, key)
}

func (s *Set) addEd25519(private, public string) error {
	_, key, err := ed25519.GenerateKey(rand.Reader)
	if err != nil {
		return err
	}
	return s.addKeyPair(private, public, key)
}

func (s *Set) addPCRPolicy() error {
	key, err := rsa.GenerateKey(rand.Reader, rsaBits)
	if err != nil {
		return err
	}
	return s.addKeyPair(clusterdir.PCRPolicyKey, clusterdir.KeysDir+"/pcr-policy.pub", key)
}

func (s *Set) addSecureBoot(cluster string) error {
	key, err := rsa.GenerateKey(rand.Reader, rsaBits)
	if err != nil {
		return err
	}
	self := &x509.Certificate{
		Subject:   pkix.Name{CommonName: commonName(cluster, "Secure Boot")},
		NotBefore: time.Now().Add(-year), // An image has the date of its packages.
		NotAfter:  time.Now().Add(caLifetime),
		KeyUsage:  x509.KeyUsageDigitalSignature,
	}
	der, err := x509.CreateCertificate(rand.Reader, self, self, key.Public(), key)
	if err != nil {
		return err
	}
	s.Files[clusterdir.SecureBootCertificate] = pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: der})
	return s.addPrivateKey(clusterdir.SecureBootKey, key)
}
