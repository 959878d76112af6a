package drill

import (
	"context"
	"crypto/x509"
	"net/http"
	"slices"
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

// trustedBeside returns the other CAs of the roles that trust one.
func trustedBeside(ca *x509.Certificate, all roles.Roles) (others []*x509.Certificate) {
	for _, r := range all.Ours {
		if slices.ContainsFunc(r.CAs, ca.Equal) {
			others = append(others, r.CAs...)
		}
	}
	return slices.DeleteFunc(others, ca.Equal)
}

// loseLogins replaces the cluster's CAs in all roles. The API needs a root token.
func loseLogins(ctx context.Context, api roles.API, mount string) (string, error) {
	lost, err := pki.New("A CA whose key is lost", time.Now().AddDate(0, 3, 0))
	if err != nil {
		return "", err
	}
	wrong := certificatesOf(lost.Certificate)
	err = changeRoles(ctx, api, mount, func(all roles.Roles) (roles.Plan, error) {
		return all.Trust(wrong, nil, time.Now())
	})
	if err == nil {
		err = changeRoles(ctx, api, mount, func(all roles.Roles) (roles.Plan, error) {
			return all.Distrust(trustedBeside(wrong[0], all), nil, nil, time.Now())
		})
	}
	if err == nil {
		err = retry(ctx, func(ctx context.Context) error {
			return api(ctx, http.MethodPut, "sys/leases/revoke-prefix/auth/"+mount, nil, nil)
		})
	}
	return "Somebody has written the wrong CA into all login roles, and all their tokens have expired.", err
}
