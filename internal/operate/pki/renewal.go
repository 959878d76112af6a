package pki

import (
	"crypto/x509"
	"path/filepath"
	"slices"
	"time"

	"github.com/strongroom/strongroom/internal/base/atomicfile"
	"github.com/strongroom/strongroom/internal/base/carenewal"
	"github.com/strongroom/strongroom/internal/base/certificates"
	"github.com/strongroom/strongroom/internal/base/keyfile"
)

const (
	// DirectoryCALifetime outlasts every cluster and its backups. An earlier end would stop them, and would protect nothing,
	// because whoever has the key can renew the certificate.
	DirectoryCALifetime = 100 * 365 * 24 * time.Hour
	// RenewalMargin is how long before its end a directory's CA is renewed. No intermediate CA is then cut short.
	RenewalMargin = intermediateLifetime
)

// Renewed returns the same CA with a certificate that lasts until end.
func (ca CA) Renewed(end time.Time) (_ CA, err error) {
	ca.Certificate, err = carenewal.Sign(ca.Certificate, ca.Key, end)
	return ca, err
}

func (ca CA) hasExpired() bool { return time.Now().After(ca.Certificate.NotAfter) }

// revived renews the expired CA of a cluster's directory in memory, so that an admin can look at the cluster, and try a
// restore, before up has saved a renewal.
func (ca CA) revived(keyPath string) (CA, error) {
	if !ca.hasExpired() || !keyfile.HasDirectoryKey(keyPath) {
		return ca, nil
	}
	ca.isRevived = true
	return ca.Renewed(time.Now().Add(DirectoryCALifetime))
}

// renewIfExpired renews a CA that is not of a cluster's directory, in the files that contain its certificate.
func renewIfExpired(certificatePath, keyPath string, end time.Time) error {
	ca, err := open(certificatePath, keyPath)
	if err != nil || !ca.hasExpired() {
		return nil // The caller opens the CA next.
	}
	ca, err = ca.Renewed(end)
	if err != nil {
		return err
	}
	if _, _, err := ReadCertificates(keyPath); err == nil && filepath.Ext(keyPath) != keyfile.Suffix {
		pair, err := encodePair(ca.Certificate, ca.Key)
		if err != nil {
			return err
		}
		if _, err := pair.Write(keyPath, true); err != nil {
			return err
		}
	}
	all, _, err := ReadCertificates(certificatePath)
	if err != nil {
		return err
	}
	return atomicfile.WriteFile(certificatePath, certificates.Encode(ca.InPlaceOfEarlier(all)), 0o644, atomicfile.Durable)
}

// InPlaceOfEarlier returns a bundle in which the CA's certificate replaces the others for its key.
func (ca CA) InPlaceOfEarlier(bundle []*x509.Certificate) []*x509.Certificate {
	renewed := slices.Clone(bundle)
	for i, c := range renewed {
		if ca.HasKeyOf(c) {
			renewed[i] = ca.Certificate
		}
	}
	return renewed
}
