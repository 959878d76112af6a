package keys

import (
	"crypto/x509"
	"os"
	"slices"
	"time"

	"filippo.io/age"

	"github.com/strongroom/strongroom/internal/agent/operator"
	"github.com/strongroom/strongroom/internal/base/agekey"
	"github.com/strongroom/strongroom/internal/base/certificates"
	"github.com/strongroom/strongroom/internal/base/keyfile"
	"github.com/strongroom/strongroom/internal/clusterdir"
	"github.com/strongroom/strongroom/internal/operate/pki"
)

// Each generation of the directory key after the first has its own operators' CA, login CA and backup key. They are derived
// from it, so the directory key is all that has to outlast an interruption or a lost copy.

// Generation names the present keys. It is empty if the directory still has those of init, or cannot be read.
func Generation(dir clusterdir.Directory) string {
	g, err := readGrants(dir)
	if err != nil {
		return ""
	}
	return g.Generation
}

// HasReplaced reports whether up has changed a CA of the directory.
func HasReplaced(dir clusterdir.Directory) bool {
	_, missing := os.Stat(dir.Path(nextRootKey))
	return missing == nil || Generation(dir) != ""
}

// lagsBehind reports whether the directory key has been replaced, and the keys that are derived from it have not.
func (g *grants) lagsBehind(key keyfile.Key) bool {
	return len(key.History()) > 1 && key.Generation() != g.Generation
}

// beginGeneration saves that a new generation is due, and what former admins know, before any file changes.
func (e *editor) beginGeneration() error {
	e.recordExposure()
	e.KeyExposed = true
	e.Replacing = true
	return e.save()
}

// newGeneration replaces the directory key, and the keys that are derived from it. root is nil unless it changes too.
func (e *editor) newGeneration(admins []Person, root *pki.CA) error {
	if err := e.beginGeneration(); err != nil {
		return err
	}
	if err := e.replaceKey(admins); err != nil {
		return err
	}
	if root != nil {
		if err := e.changeRoot(*root); err != nil {
			return err
		}
	}
	for _, replace := range []func() error{e.replaceLoginCA, e.replaceOperatorCA, e.replaceBackupKey, e.replaceCertificates} {
		if err := replace(); err != nil {
			return err
		}
	}
	e.Generation = e.key.Generation()
	e.KeyExposed = false
	e.Replacing = false
	return nil
}

// laterGenerations returns all but the first, the newest first.
func (e *editor) laterGenerations() []keyfile.Key {
	all := e.key.History()
	return all[:len(all)-1]
}

// deriveCA returns the CA of the present generation, with those of the earlier ones.
func (e *editor) deriveCA(purpose string, levels int, escrow certificates.Escrow) (pki.CA, error) {
	var all []pki.CA
	for i, key := range e.laterGenerations() {
		secret, err := key.Derive(purpose)
		if err != nil {
			return pki.CA{}, err
		}
		s := pki.Successor{Name: "Strongroom " + purpose + " " + key.Generation(), Secret: secret, Levels: levels, NotAfter: time.Now().Add(caLifetime)}
		if i == 0 {
			s.Escrow = escrow
		}
		ca, err := s.CA()
		if err != nil {
			return pki.CA{}, err
		}
		all = append(all, ca)
	}
	all[0].Succeed(all[1:]...)
	return all[0], nil
}

func (e *editor) replaceLoginCA() error {
	root, err := pki.OpenRoot(e.dir.Path(clusterdir.KeysDir))
	if err != nil {
		return err
	}
	escrow, err := e.makeEscrow(root.CA)
	if err != nil {
		return err
	}
	login, err := e.deriveCA("login CA", 1, escrow)
	if err != nil {
		return err
	}
	login.Succeed(root.Signer().All()...)
	return e.writeCA(loginKey, login)
}

func (e *editor) replaceOperatorCA() error {
	operators, err := e.deriveCA("operator CA", 0, certificates.Escrow{})
	if err != nil {
		return err
	}
	operators.Succeed(e.operators.All()...)
	e.operators = operators
	if err := e.writeCA(operatorKey, operators); err != nil {
		return err
	}
	return e.editBundle(clusterdir.OperatorCA, func(cas []*x509.Certificate) []*x509.Certificate {
		return append(slices.DeleteFunc(cas, operators.Replaces), operators.Certificate)
	})
}

func (e *editor) replaceBackupKey() error {
	var derived []*age.X25519Identity
	for _, key := range e.laterGenerations() {
		secret, err := key.Derive("backup key")
		if err != nil {
			return err
		}
		identity, err := agekey.FromSecret(secret)
		if err != nil {
			return err
		}
		derived = append(derived, identity)
	}
	return e.prependAgeKeys(clusterdir.BackupKey, clusterdir.BackupPublicKey, derived...)
}

// replaceCertificates gives all users except the admins, and Prometheus, certificates of the present CAs.
func (e *editor) replaceCertificates() error {
	for _, granted := range slices.Clone(e.People) {
		if granted.Role == operator.Admin {
			continue
		}
		if err := e.give(granted.Person); err != nil {
			return err
		}
	}
	return e.givePrometheus()
}
