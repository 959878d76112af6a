package credentials

import (
	"crypto/tls"
	"slices"
	"time"

	"github.com/strongroom/strongroom/internal/agent/operator"
	"github.com/strongroom/strongroom/internal/operate/nodeclient"
	"github.com/strongroom/strongroom/internal/operate/pki"
)

// openSession lets an admin reach nodes whose clocks are wrong.
func (a *Access) openSession(contexts string) (*nodeclient.Session, error) {
	session, err := nodeclient.Open(contexts, a.grant.Context)
	if err != nil {
		return nil, err
	}
	session.Issuers = a.issuers
	if a.grant.Role == operator.Admin {
		session.Reissue = a.reissue
	}
	return session, nil
}

// reissue returns a certificate that is valid by both clocks. It may last for years, so its key is never saved.
func (a *Access) reissue(nodeTime time.Time) (tls.Certificate, error) {
	ca, err := pki.OpenOperators(a.folder())
	if err != nil {
		return tls.Certificate{}, err
	}
	clocks := []time.Time{time.Now(), nodeTime}
	from := slices.MinFunc(clocks, time.Time.Compare)
	until := slices.MaxFunc(clocks, time.Time.Compare).Add(ownLifetime)
	lifetime := min(until.Sub(from), ca.Certificate.NotAfter.Sub(from))
	pair, err := ca.Issue(pki.Person{Name: a.grant.Name, Role: operator.Admin}, from, lifetime)
	if err != nil {
		return tls.Certificate{}, err
	}
	return tls.X509KeyPair(pair.Certificate, pair.Key)
}
