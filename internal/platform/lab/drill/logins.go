package drill

import (
	"context"
	"crypto/x509"
	"errors"
	"fmt"
	"net/http"
	"slices"
	"time"

	"github.com/strongroom/strongroom/internal/base/certificates"
	"github.com/strongroom/strongroom/internal/cluster/roles"
	"github.com/strongroom/strongroom/internal/platform/lab/imagelab"
)

// certificatesOf parses what an authority of the lab has written.
func certificatesOf(pem []byte) []*x509.Certificate {
	all, _ := certificates.Parse(pem)
	return all
}

// changeRoles plans a change of the roles, and applies it.
func (s *Session) changeRoles(ctx context.Context, plan func(roles.Roles) (roles.Plan, error)) error {
	return s.retry(ctx, func(ctx context.Context) error {
		all, err := roles.Read(ctx, s.api, "cert")
		if err != nil {
			return err
		}
		p, err := plan(all)
		if err != nil {
			return err
		}
		return p.Apply(ctx, s.api)
	})
}

func (s *Session) loseLogins(ctx context.Context) (string, error) {
	lost, err := imagelab.NewAuthority()
	if err != nil {
		return "", err
	}
	err = s.changeRoles(ctx, func(all roles.Roles) (roles.Plan, error) {
		return all.Trust(certificatesOf(lost.CA()), nil, time.Now())
	})
	if err == nil {
		err = s.changeRoles(ctx, func(all roles.Roles) (roles.Plan, error) {
			return all.Distrust(certificatesOf(s.ca.CA()), nil, nil, time.Now())
		})
	}
	if err == nil {
		err = s.retry(ctx, func(ctx context.Context) error {
			return s.api(ctx, http.MethodPut, "sys/leases/revoke-prefix/auth/cert", nil, nil)
		})
	}
	return "Somebody has written the wrong CA into all login roles, and all their tokens have expired.", err
}

func (s *Session) announceCA(context.Context) (_ string, err error) {
	s.old = s.ca
	if s.next, err = s.site.Access().Authority.Successor(); err != nil {
		return "", err
	}
	return "Nothing is broken yet. The cluster has to move from the CA old-ca.pem to the CA new-ca.pem.",
		s.writeFiles(map[string][]byte{"old-ca.pem": s.old.CA(), "new-ca.pem": s.next.CA()})
}

func (s *Session) trustBoth(ctx context.Context) error {
	s.trusted = slices.Concat(s.old.CA(), s.next.CA())
	return s.issueAll(ctx)
}

func (s *Session) useNewCA(ctx context.Context) error {
	s.ca = s.next
	return errors.Join(s.trustBoth(ctx), s.issueOwn())
}

func (s *Session) trustNew(ctx context.Context) error {
	if s.ca != s.next {
		return errors.New("the nodes still get certificates of the old CA, and would not start without it")
	}
	s.trusted = s.next.CA()
	return s.issueAll(ctx)
}

func (s *Session) requireNewCAOnly(ctx context.Context) error {
	all, err := roles.Read(ctx, s.api, "cert")
	for _, r := range all.Ours {
		if slices.ContainsFunc(r.CAs, certificatesOf(s.old.CA())[0].Equal) {
			return fmt.Errorf("the role %s still trusts the old CA", r.Name)
		}
	}
	return err
}
