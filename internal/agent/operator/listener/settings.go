package listener

import (
	"bytes"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"io/fs"
	"path/filepath"
	"slices"
	"sync"
	"time"

	"github.com/strongroom/strongroom/internal/agent/operator"
	"github.com/strongroom/strongroom/internal/base/certificates"
	"github.com/strongroom/strongroom/internal/base/text"
	"github.com/strongroom/strongroom/internal/node"
)

// settings are the files of configure in parsed form.
type settings struct {
	node.OperatorSettings
	identity  tls.Certificate
	operators *x509.CertPool
	cluster   []*x509.Certificate
	expiry    time.Time // of the last of the operators' CAs
}

// settingsFiles reads the files for each use, so that a change counts at once.
type settingsFiles struct {
	dir string

	mu      sync.Mutex
	content [2][]byte // that parsed was made from
	parsed  *settings
}

func (f *settingsFiles) current() (*settings, error) {
	f.mu.Lock()
	defer f.mu.Unlock()
	block, err := text.ReadFile(filepath.Join(f.dir, node.OperatorSettingsFile))
	if errors.Is(err, fs.ErrNotExist) {
		return nil, ErrOff
	}
	identity, identityErr := text.ReadFile(filepath.Join(f.dir, node.OperatorIdentityFile))
	if err := errors.Join(err, identityErr); err != nil {
		return nil, err
	}
	if f.parsed == nil || !bytes.Equal(block, f.content[0]) || !bytes.Equal(identity, f.content[1]) {
		s, err := parseSettings(block, identity)
		if err != nil {
			return nil, fmt.Errorf("%s: %w", f.dir, err)
		}
		f.content, f.parsed = [2][]byte{block, identity}, s
	}
	return f.parsed, nil
}

// last returns the settings that were read last. [New] has read some.
func (f *settingsFiles) last() *settings {
	f.mu.Lock()
	defer f.mu.Unlock()
	return f.parsed
}

// latest returns the current settings, or the last ones if the files cannot be used.
func (f *settingsFiles) latest() *settings {
	_, _ = f.current() // Serve logs the error
	return f.last()
}

func parseSettings(block, identity []byte) (s *settings, err error) {
	s = &settings{}
	if s.OperatorSettings, err = node.ParseOperatorSettings(block); err != nil {
		return nil, err
	}
	if s.identity, err = tls.X509KeyPair(identity, identity); err != nil {
		return nil, err
	}
	cas, err := certificates.Parse([]byte(s.CA))
	if err != nil {
		return nil, err
	}
	s.operators = x509.NewCertPool()
	for _, ca := range cas {
		if s.operators.AddCert(ca); ca.NotAfter.After(s.expiry) {
			s.expiry = ca.NotAfter
		}
	}
	s.cluster, _ = certificates.Parse([]byte(s.ClusterCA)) // empty if the node has none
	return s, nil
}

// maxChain limits the work that a stranger's certificates cause.
const maxChain = 5

// verifyAt returns the path from a client's certificate to one of the operators' CAs.
func (s *settings) verifyAt(chain []*x509.Certificate, date time.Time) ([]*x509.Certificate, error) {
	if len(chain) > maxChain {
		return nil, fmt.Errorf("the client has presented more than %d certificates", maxChain)
	}
	intermediates := x509.NewCertPool()
	for _, c := range chain[1:] {
		intermediates.AddCert(c)
	}
	paths, err := chain[0].Verify(x509.VerifyOptions{Roots: s.operators, Intermediates: intermediates, CurrentTime: date,
		KeyUsages: []x509.ExtKeyUsage{x509.ExtKeyUsageClientAuth}})
	if err != nil {
		return nil, err
	}
	for _, c := range slices.Concat(paths...) {
		if slices.ContainsFunc(s.cluster, func(ca *x509.Certificate) bool {
			return bytes.Equal(ca.RawSubjectPublicKeyInfo, c.RawSubjectPublicKeyInfo)
		}) {
			return nil, errors.New("the certificate is from the cluster's CA")
		}
	}
	return paths[0], nil
}

// issued returns an error unless one of the operators' CAs has issued a certificate, whatever the date is. A CA is
// valid at the start or at the end of what it issues.
func (s *settings) issued(chain []*x509.Certificate) error {
	if _, err := s.verifyAt(chain, chain[0].NotBefore); err == nil {
		return nil
	}
	if _, err := s.verifyAt(chain, chain[0].NotAfter); err == nil {
		return nil
	}
	_, err := s.verifyAt(chain, time.Now()) // a certificate that begins before its CA and ends after it
	return err
}

// authenticate identifies the holder of a certificate. The client is valid for the log even with an error.
func (s *settings) authenticate(chain []*x509.Certificate, now time.Time) (operator.Client, error) {
	client := operator.ClientOf(chain[0])
	refuse := func(hint, format string, args ...any) (operator.Client, error) {
		client.Role = ""
		return client, operator.Errorf(operator.Unauthenticated, hint, "the certificate of %.64q %s", client.Name,
			fmt.Sprintf(format, args...))
	}
	const again = "pull the cluster's directory if you use one, or else get a new one with imagebuild certificate issue"
	path, err := s.verifyAt(chain, now)
	invalid, isInvalid := errors.AsType[x509.CertificateInvalidError](err)
	switch {
	case isInvalid && invalid.Reason == x509.Expired:
		return refuse(again+"; if the node's clock is wrong, pass its time to imagebuild certificate issue --from",
			"is not valid now: %.64q is valid from %s to %s, and the node's clock shows %s", invalid.Cert.Subject.CommonName,
			stamp(invalid.Cert.NotBefore), stamp(invalid.Cert.NotAfter), stamp(now))
	case err != nil:
		return refuse(again, "is not accepted: %v", err)
	case slices.ContainsFunc(path, func(c *x509.Certificate) bool {
		return slices.Contains(s.Block.Revoked, c.SerialNumber.Text(16))
	}):
		return refuse(again, "is revoked")
	case client.Name == "":
		return refuse("issue one whose subject has a common name (CN)", "does not name its holder")
	case client.Role == "":
		return refuse("its subject needs an organizational unit such as OU="+operator.Reader.Unit(), "has no role")
	}
	return client, nil
}

func stamp(t time.Time) string { return t.UTC().Format(time.RFC3339) }
