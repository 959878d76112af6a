package machines

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/strongroom/strongroom/internal/base/certificates"
	"github.com/strongroom/strongroom/internal/clusterdir"
	"github.com/strongroom/strongroom/internal/node"
	"github.com/strongroom/strongroom/internal/node/credential"
	"github.com/strongroom/strongroom/internal/node/expiry"
	"github.com/strongroom/strongroom/internal/node/validate"
)

// CheckClientListener returns why the nodes or their clients would refuse the files of client_listener. The dates of a
// certificate that is already in use do not count, so that it does not hold up other changes. It also refuses an API
// listener that keeps the admins out, which [Open] accepts so that such a cluster can still be unsealed and repaired.
func (s *Inventory) CheckClientListener(v clusterdir.View) error {
	for _, m := range s.Written.Machines {
		if err := s.checkAdminsLogIn(&m); err != nil {
			return fmt.Errorf("%s: %w", s.path, err)
		}
		names := m.Config.ClientListener.Credentials()
		values, err := s.readCredentials(&m, names)
		if err != nil {
			return err
		}
		now := time.Now()
		if isInUse(m.Config.ClientListener, values, v) {
			now = time.Time{}
		}
		if err := validate.CheckClientListener(m.Config, values, now); err != nil {
			var files []string
			for _, name := range names {
				files = append(files, s.Written.CredentialFiles(&m)[name])
			}
			return fmt.Errorf("%s, with %s: %w", s.path, strings.Join(files, ", "), err)
		}
	}
	return nil
}

// isInUse reports whether a node lists the end date of the listener's certificate.
func isInUse(listener *node.ClientListener, values credential.Values, v clusterdir.View) bool {
	if listener == nil {
		return false
	}
	_, name := listener.Cert.Split()
	chain, err := certificates.Parse(values[name])
	if err != nil {
		return false
	}
	isSame := func(e expiry.Entry) bool {
		return e.Name == expiry.ClientListenerName && e.Expires.Equal(chain[0].NotAfter)
	}
	return slices.ContainsFunc(v.Nodes, func(n clusterdir.Node) bool { return n.Answers() && slices.ContainsFunc(n.Status.Expiry, isSame) })
}
