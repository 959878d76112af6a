package keys

import (
	"crypto/tls"
	"errors"
	"io/fs"
	"os"
	"slices"
	"strconv"
	"time"

	"github.com/strongroom/strongroom/internal/agent/operator"
	"github.com/strongroom/strongroom/internal/base/atomicfile"
	"github.com/strongroom/strongroom/internal/base/keyfile"
	"github.com/strongroom/strongroom/internal/clusterdir"
	"github.com/strongroom/strongroom/internal/operate/pki"
)

const (
	year = 365 * 24 * time.Hour
	// A holder must be able to unseal although nobody has run up for a long time, and with an old copy of the directory.
	grantLifetime = 2 * year
	// jobLifetime is long, because somebody has to copy a new certificate to each job, and to Prometheus.
	jobLifetime   = 10 * year
	renewalMargin = year
)

// grantor has the private keys with which grants are made.
type grantor struct {
	*grants
	key       keyfile.Key
	operators pki.CA
	dir       clusterdir.Directory // empty for a [Set], which has no provisioner
}

// grant records a new grant in place of the person's last one, and returns its file.
func (g *grantor) grant(p Person) ([]byte, error) {
	fresh := Grant{Person: p, Context: g.contextFor(p)}
	old := g.of(p.Name)
	if old.Key == p.Key && keepsRights(old.Role, p.Role) {
		g.remove(old.Name)
		fresh.Recalled = old.Recalled
		fresh.Certificates = slices.DeleteFunc(old.Certificates, certificate.hasExpired)
	} else {
		g.withdraw(old)
	}
	secret, err := g.fill(&fresh)
	if err != nil {
		return nil, err
	}
	defer clear(secret)
	g.People = append(g.People, fresh)
	return keyfile.Encrypt(secret, p.Key)
}

// fill returns the content of a grant, and describes it there.
func (g *grantor) fill(fresh *Grant) ([]byte, error) {
	if fresh.Role == operator.Admin {
		fresh.DirectoryKey = g.key.Recipient()
		return g.key.Reveal(), nil
	}
	if fresh.isJob() {
		return g.fillJob(fresh)
	}
	return g.certify(fresh, fresh.Role, grantLifetime)
}

// certify returns a certificate for the operator's API with its key, and adds it to the grant.
func (g *grantor) certify(fresh *Grant, role operator.Role, lifetime time.Duration) ([]byte, error) {
	// It begins with its CA, so that a node whose clock is far behind accepts it.
	from := g.operators.Certificate.NotBefore
	pair, err := issueFrom(g.operators, pki.Person{Name: fresh.Name, Role: role}, from, lifetime)
	if err != nil {
		return nil, err
	}
	parsed, err := tls.X509KeyPair(pair, pair)
	if err != nil {
		return nil, err
	}
	fresh.Certificates = append(fresh.Certificates, certificate{fresh.Name, operator.ClientOf(parsed.Leaf).Serial, parsed.Leaf.NotAfter})
	return pair, nil
}

// Issue returns a certificate and its key in PEM. It ends with its CA at the latest, and began a day ago, because the clock
// of a new machine may be set to another time zone.
func Issue(ca pki.CA, p pki.Person, lifetime time.Duration) ([]byte, error) {
	return issueFrom(ca, p, time.Now().Add(-24*time.Hour), lifetime)
}

// issueFrom counts the lifetime from now.
func issueFrom(ca pki.CA, p pki.Person, from time.Time, lifetime time.Duration) ([]byte, error) {
	if err := ca.CheckExpiry(strconv.Quote(ca.Certificate.Subject.CommonName)); err != nil {
		return nil, err
	}
	now := time.Now().Round(0) // With the monotonic clock, the sum below could exceed the CA's end by nanoseconds.
	pair, err := ca.Issue(p, from, now.Sub(from)+min(lifetime, ca.Certificate.NotAfter.Sub(now)))
	return slices.Concat(pair.Certificate, pair.Key), err
}

// editor changes the grants of an existing directory.
type editor struct {
	grantor
}

// edit saves the record last, so that an interrupted change is planned again.
func edit(dir clusterdir.Directory, change func(*editor) error) (err error) {
	e := &editor{grantor{dir: dir}}
	e.grants, err = readGrants(dir)
	if err != nil {
		return err
	}
	e.key, err = keyfile.Open(dir.Path(clusterdir.KeysDir))
	if err != nil {
		return err
	}
	e.addUnlistedAdmin(e.key)
	e.operators, err = pki.OpenOperators(dir.Path(clusterdir.KeysDir))
	if err != nil {
		return err
	}
	if err := change(e); err != nil {
		return err
	}
	return e.save()
}

func (e *editor) save() error {
	record, err := e.encode()
	if err != nil {
		return err
	}
	return e.write(grantsFile, record)
}

func (e *editor) write(name string, content []byte) error {
	return atomicfile.WriteFile(e.dir.Path(name), content, 0o644, atomicfile.Durable)
}

func (e *editor) deleteFile(p Person) error {
	if err := os.Remove(e.dir.Path(p.grantFile())); !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	return nil
}

func (e *editor) give(p Person) error {
	old := e.of(p.Name)
	content, err := e.grant(p)
	if err != nil {
		return err
	}
	if err := e.write(p.grantFile(), content); err != nil {
		return err
	}
	if old.Role == "" || old.Role == p.Role {
		return nil
	}
	return e.deleteFile(old.Person)
}

func (e *editor) take(p Person) error {
	e.withdraw(e.of(p.Name))
	return e.deleteFile(p)
}

// replaceKey publishes the new key only after every admin has got it.
func (e *editor) replaceKey(admins []Person) (err error) {
	e.key, err = e.key.Next()
	if err != nil {
		return err
	}
	keyfile.Remember(e.key)
	for _, admin := range admins {
		if err := e.give(admin); err != nil {
			return err
		}
	}
	return e.write(recipientFile, []byte(e.key.Recipient()+"\n"))
}
