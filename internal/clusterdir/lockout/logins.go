package lockout

import (
	"bytes"
	"context"
	"crypto/x509"
	"fmt"
	"net/http"
	"time"

	"github.com/strongroom/strongroom/internal/base/certificates"
	"github.com/strongroom/strongroom/internal/cluster/roles"
	"github.com/strongroom/strongroom/internal/clusterdir"
	"github.com/strongroom/strongroom/internal/operate/pki"
	"github.com/strongroom/strongroom/internal/operate/pki/certify"
	"github.com/strongroom/strongroom/internal/vault"
)

// The admins' policy keeps them from changing a role by mistake, but lets them write other policies. This one allows the
// change, and is deleted last, so it also shows that a run was interrupted.
const (
	policyName = "imagebuild-lock-out"
	policyPath = "sys/policies/acl/" + policyName
	policyText = `path "auth/%s/certs/*" {
  capabilities       = ["read", "update"]
  allowed_parameters = { "certificate" = [] }
}
path "auth/token/revoke-self" { capabilities = ["update"] }
`
)

// logins are the server's cert roles.
type logins struct {
	root  *pki.Root
	mount string
	logIn func(context.Context) (*clusterdir.Login, error)
	say   func(string)

	admin       *clusterdir.Login
	roles       roles.Roles
	replacement roles.Replacement
	interrupted bool
}

func openLogins(ctx context.Context, r *clusterdir.Run, v clusterdir.View) (l *logins, err error) {
	l = &logins{mount: authMount(r), say: r.Say}
	l.logIn = func(ctx context.Context) (*clusterdir.Login, error) {
		return r.Access.Login(ctx, v, clusterdir.AdminLogin)
	}
	l.root, err = pki.OpenRoot(r.Dir.Path(clusterdir.KeysDir))
	if err != nil {
		return nil, err
	}
	l.admin, err = l.logIn(ctx)
	if err != nil {
		return nil, err
	}
	err = l.admin.Client.Read(ctx, policyPath, nil)
	l.interrupted = err == nil
	if l.interrupted || vault.IsNotFound(err) {
		err = l.read(ctx)
	}
	if err != nil {
		l.close()
		return nil, fmt.Errorf("read the server's logins: %w", err)
	}
	return l, nil
}

func (l *logins) close() { l.admin.Close() }

func (l *logins) read(ctx context.Context) error { return l.readWith(ctx, l.admin.Client.Do) }

func (l *logins) readWith(ctx context.Context, api roles.API) (err error) {
	l.roles, err = roles.Read(ctx, api, l.mount)
	if err != nil {
		return err
	}
	l.replacement = roles.Replacement{ForAll: l.root.Signer().Certificate, IsFormer: l.isFormer}
	intermediate, err := certify.ReadIntermediate(ctx, api)
	if intermediate != nil && !l.root.Supersedes(intermediate) {
		l.replacement.ForMachines = intermediate
	}
	return err
}

// isFormer includes the root CA, and the intermediate CAs at which a former admin could get a certificate.
func (l *logins) isFormer(ca *x509.Certificate) bool {
	hasGeneration := certificates.EscrowOf(ca).Generation != ""
	return l.root.Signer().Replaces(ca) || hasGeneration && l.root.Supersedes(ca)
}

func (l *logins) isDue() bool {
	changes := len(l.additions().Changes) + len(l.replacement.Finish(l.roles).Changes)
	return changes > 0 || l.interrupted || l.replacement.ForMachines == nil
}

func (l *logins) trustPresentKeys(ctx context.Context) error {
	return l.apply(ctx, l.additions())
}

func (l *logins) additions() roles.Plan { return l.replacement.Begin(l.roles) }

// renewals leaves the root CA to expire once there is a login CA, because a former admin knows its key.
func (l *logins) renewals() roles.Plan { return l.roles.Renew(l.root.Signer().Certificate, l.isSpent) }

// isSpent reports whether a CA is an earlier intermediate CA whose certificates have all expired. The agents would report
// its end.
func (l *logins) isSpent(ca *x509.Certificate) bool {
	present := l.replacement.ForMachines
	if present == nil || present.Equal(ca) || !bytes.Equal(present.RawSubject, ca.RawSubject) {
		return false
	}
	return time.Now().After(ca.NotAfter) || time.Since(present.NotBefore) > pki.Backdating+roles.MaxNodeLifetime
}

func (l *logins) finish(ctx context.Context) error {
	return l.admin.Client.Do(ctx, http.MethodDelete, policyPath, nil, nil)
}

func (l *logins) endEarlierKeys(ctx context.Context, ownToken string) error {
	if err := l.read(ctx); err != nil { // There may be a new intermediate CA.
		return err
	}
	if err := l.trustPresentKeys(ctx); err != nil {
		return err
	}
	removals := l.replacement.Finish(l.roles)
	if err := l.apply(ctx, removals); err != nil {
		return err
	}
	if len(removals.Changes) > 0 || l.interrupted {
		l.say("All admins have to log in again.") // So do the agents.
		isEarlier := func(t token) bool { return t.Accessor != ownToken && l.mayBeFormerAdmins(t) }
		if err := revokeTokens(ctx, l.admin, l.say, isEarlier); err != nil {
			return fmt.Errorf("revoke the tokens of earlier keys: %w", err)
		}
	}
	return l.finish(ctx)
}

// apply changes the roles with a token that may do nothing else, and reads them again.
func (l *logins) apply(ctx context.Context, plan roles.Plan) error {
	if len(plan.Changes) == 0 {
		return nil
	}
	editor, err := logInWithPolicy(ctx, l.logIn, policyName, fmt.Sprintf(policyText, l.mount))
	if err != nil {
		return err
	}
	defer editor.Close()
	if err := plan.Apply(ctx, editor.Client.Do); err != nil {
		return err
	}
	return l.read(ctx)
}
