package attestation

import (
	"bytes"
	"crypto/x509"
	"fmt"
	"os"
	"path/filepath"
	"strings"

	"github.com/strongroom/strongroom/internal/base/certificates"
	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/base/text"
)

// CADir is where a cluster's directory keeps the CAs of its TPMs.
const CADir = "keys/tpm-ca"

// ReadCAs reads the certificates in a file, or in all files of a directory that are not hidden. Finding none is an error,
// because a policy without CAs accepts a TPM without a certificate.
func ReadCAs(path string) ([]*x509.Certificate, error) {
	info, err := os.Stat(path)
	if err != nil {
		return nil, err
	}
	if !info.IsDir() {
		return readCAFile(path)
	}
	entries, err := os.ReadDir(path)
	if err != nil {
		return nil, err
	}
	var all []*x509.Certificate
	for _, entry := range entries {
		if strings.HasPrefix(entry.Name(), ".") {
			continue
		}
		cas, err := readCAFile(filepath.Join(path, entry.Name()))
		if err != nil {
			return nil, err
		}
		all = append(all, cas...)
	}
	if len(all) == 0 {
		return nil, hints.With(fmt.Errorf("%s contains no certificate", path), "add the CAs of your TPMs' manufacturers, or do without the directory")
	}
	return all, nil
}

func readCAFile(path string) ([]*x509.Certificate, error) {
	content, err := text.ReadFile(path)
	if err != nil {
		return nil, err
	}
	if cas, rest := parseChain(content); len(cas) > 0 {
		if len(bytes.TrimSpace(rest)) > 0 {
			return nil, hints.With(fmt.Errorf("%s: cannot read what follows certificate %d", path, len(cas)),
				"give each certificate in DER a file of its own")
		}
		return cas, nil
	}
	cas, err := certificates.Parse(content)
	if err != nil {
		return nil, hints.With(fmt.Errorf("%s: %w", path, err), "a file of CAs must contain certificates in PEM or DER")
	}
	return cas, nil
}

// AddCAs trusts the CAs in files and directories, as [ReadCAs] reads them.
func (p *Policy) AddCAs(paths ...string) error {
	for _, path := range paths {
		cas, err := ReadCAs(path)
		if err != nil {
			return fmt.Errorf("read the CAs of the TPMs: %w", err)
		}
		p.CAs = append(p.CAs, cas...)
	}
	return nil
}
