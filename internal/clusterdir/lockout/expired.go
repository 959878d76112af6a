package lockout

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"slices"
	"strings"
	"time"

	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/cluster/roles"
	"github.com/strongroom/strongroom/internal/clusterdir"
	"github.com/strongroom/strongroom/internal/clusterdir/keys"
	"github.com/strongroom/strongroom/internal/node/expiry"
	"github.com/strongroom/strongroom/internal/operate/nodeops"
	"github.com/strongroom/strongroom/internal/operate/pki"
	"github.com/strongroom/strongroom/internal/operate/pki/certify"
	"github.com/strongroom/strongroom/internal/vault"
)

// This file repairs what has expired in a cluster. Nobody can log in before that, so it uses no login.

// isPast reports whether a date has passed by this computer's clock and by the node's.
func isPast(n clusterdir.Node, date time.Time) bool {
	return time.Now().After(date) && n.Status.Time.After(date)
}

// expiredCAs returns the bundles whose decisive CA has expired on a node.
func expiredCAs(n clusterdir.Node) []bundle {
	return slices.DeleteFunc([]bundle{operatorCAs, clusterCAs}, func(b bundle) bool {
		return !slices.ContainsFunc(n.Status.Expiry, func(e expiry.Entry) bool {
			return e.Name == b.setting && !e.Expires.IsZero() && isPast(n, e.Expires)
		})
	})
}

// HasExpiredCA reports whether a node that answers lacks a valid root CA or operators' CA.
func HasExpiredCA(n clusterdir.Node) bool { return n.Answers() && len(expiredCAs(n)) > 0 }

// Expired returns the nodes whose certificate or CAs have expired, and that can take new ones.
func Expired(r *clusterdir.Run, v clusterdir.View) []clusterdir.Node {
	return slices.DeleteFunc(changeable(r, v), func(n clusterdir.Node) bool {
		isOurs := v.Describes(n) && !n.IsForeign()
		return !isOurs || !HasExpiredCA(n) && !isPast(n, n.Status.Certificate.NotAfter)
	})
}

// RenewNode gives a node of [Expired] the directory's CAs if it needs them, and then a certificate.
func RenewNode(ctx context.Context, r *clusterdir.Run, runner nodeops.Runner, signer certify.Signer, n clusterdir.Node) error {
	if HasExpiredCA(n) {
		if err := sendCAs(ctx, r.Dir, runner, n, otherCAs(r.Dir, n)); err != nil {
			return err
		}
		r.Say(n.Name + " has the renewed CAs.")
	}
	request, err := signer.Examine(ctx, n.Node)
	if err != nil || request.Reason == "" {
		return err
	}
	return signer.Grant(ctx, request)
}

// LoginsHaveExpired reports whether the server refuses an admin's certificate, and an earlier CA of the
// directory has expired. The server does not always say which check has failed.
func LoginsHaveExpired(ctx context.Context, r *clusterdir.Run, v clusterdir.View) bool {
	if !v.IsEstablished() || !keys.RolesMayHaveExpired(r) {
		return false
	}
	login, err := r.Access.Login(ctx, v, clusterdir.AdminLogin)
	if err == nil {
		login.Close()
		return false
	}
	status := vault.StatusCode(err)
	return status == http.StatusBadRequest || status != 0 && strings.Contains(vault.Reason(err), "x509: ")
}

// RenewRoles gives the login roles the directory's present CAs. api needs a root token.
func RenewRoles(ctx context.Context, r *clusterdir.Run, api roles.API) error {
	root, err := pki.OpenRoot(r.Dir.Path(clusterdir.KeysDir))
	if err != nil {
		return err
	}
	l := &logins{root: root, mount: authMount(r)}
	plans := []func() roles.Plan{l.renewals}
	if keys.Generation(r.Dir) != "" { // A backup may be from before the login CA.
		plans = append(plans, l.additions)
	}
	changes := 0
	for _, plan := range plans {
		if err := l.readWith(ctx, api); err != nil {
			return fmt.Errorf("read the server's logins: %w", err)
		}
		p := plan()
		if err := p.Apply(ctx, api); err != nil {
			return err
		}
		changes += len(p.Changes)
	}
	if changes == 0 {
		return ErrRolesAreCurrent
	}
	return nil
}

// ErrRolesAreCurrent is the error of [RenewRoles] if the logins fail for another reason.
var ErrRolesAreCurrent = hints.With(errors.New("the server refuses the login, although no role contains an expired CA of the directory"),
	"see imagebuild help lost-logins")
