package drill

import (
	"context"
	"crypto/x509"
	"net/http"
	"time"

	"github.com/strongroom/strongroom/internal/base/certificates"
	"github.com/strongroom/strongroom/internal/cluster/roles"
	"github.com/strongroom/strongroom/internal/operate/pki"
)

// certificatesOf parses what an authority of the lab has written.
func certificatesOf(pem []byte) []*x509.Certificate {
	all, _ := certificates.Parse(pem)
	return all
}

// changeRoles plans a change of the roles, and applies it.
func changeRoles(ctx context.Context, api roles.API, mount string, plan func(roles.Roles) (roles.Plan, error)) error {
	return retry(ctx, func(ctx context.Context) error {
		all, err := roles.Read(ctx, api, mount)
		if err != nil {
			return err
		}
		p, err := plan(all)
		if err != nil {
			return err
		}
		return p.Apply(ctx, api)
	})
}

// loseLogins replaces a CA in all roles. The API needs a root token.
func loseLogins(ctx context.Context, api roles.API, mount string, ca []byte) (string, error) {
	lost, err := pki.New("A CA whose key is lost", time.Now().AddDate(0, 3, 0))
	if err != nil {
		return "", err
	}
	err = changeRoles(ctx, api, mount, func(all roles.Roles) (roles.Plan, error) {
		return all.Trust(certificatesOf(lost.Certificate), nil, time.Now())
	})
	if err == nil {
		err = changeRoles(ctx, api, mount, func(all roles.Roles) (roles.Plan, error) {
			return all.Distrust(certificatesOf(ca), nil, nil, time.Now())
		})
	}
	if err == nil {
		err = retry(ctx, func(ctx context.Context) error {
			return api(ctx, http.MethodPut, "sys/leases/revoke-prefix/auth/"+mount, nil, nil)
		})
	}
	return "Somebody has written the wrong CA into all login roles, and all their tokens have expired.", err
}
