package drill

import (
	"context"
	"errors"
	"os"
	"path/filepath"
	"strings"

	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/cluster/bootstrap/policies"
	"github.com/strongroom/strongroom/internal/cluster/roles"
	"github.com/strongroom/strongroom/internal/operate/holder"
	"github.com/strongroom/strongroom/internal/operate/nodeclient"
	"github.com/strongroom/strongroom/internal/platform/lab/imagelab"
	"github.com/strongroom/strongroom/internal/vault/variables"
)

const (
	// trainee is the name in the certificate with which people log in.
	trainee     = "me.people.example.net"
	contextName = "context.yaml"
)

// standalone is a cluster without a directory. The test holds its keys, and gives the trainee the files of an operator.
type standalone struct {
	site *site
	dir  string // with what the trainee holds

	ca        *imagelab.Authority // issues the certificates
	trusted   []byte              // the CAs that the nodes get
	old, next *imagelab.Authority // of the drill new-ca
	own       imagelab.Material   // the trainee's certificate
}

// endpoint contains the lab's root token, which the trainee is not given.
func (s *standalone) endpoint() Endpoint {
	access := s.site.Access()
	return Endpoint{Hosts: access.Hosts, Port: access.Services.API, Proxy: access.Proxy, CA: access.Authority.Bundle(),
		Token: string(access.Keys.RootToken.Reveal())}
}

// api is a [roles.API]. It keeps no endpoint, because a drill changes the hosts and the CA.
func (s *standalone) api(ctx context.Context, method, path string, in, out any) error {
	return s.endpoint().api(ctx, method, path, in, out)
}

// prepare gives the cluster the logins of a bootstrapped one and some data, and the trainee the files of an operator.
func (s *standalone) prepare(ctx context.Context, r *Record) error {
	access := s.site.Access()
	s.ca = access.Authority
	s.trusted = access.Authority.CA()
	ca, people := string(s.ca.CA()), []string{trainee}
	setup := roles.Setup{Mount: "cert", Roles: append(roles.ForNodes(ca, []string{access.Pattern}),
		roles.Wanted{Name: "admins", Policy: policies.Admin, CA: ca, Names: people},
		roles.Wanted{Name: "break-glass", Policy: policies.BreakGlass, CA: ca, Names: people})}
	if err := errors.Join(s.writeFiles(map[string][]byte{"ca.pem": s.trusted}), s.issueOwn(),
		s.writeEnvironment(), access.WriteContext(filepath.Join(s.dir, contextName))); err != nil {
		return err
	}
	return retry(ctx, func(ctx context.Context) error {
		plan, err := roles.Install(ctx, s.api, setup)
		if err == nil {
			err = plan.Apply(ctx, s.api)
		}
		if err == nil {
			err = r.fill(ctx, s.api)
		}
		if err == nil {
			err = s.requireWhole(ctx)
		}
		if err == nil {
			err = s.handOverShare(ctx, access.Keys)
		}
		return err
	})
}

func (s *standalone) issueOwn() (err error) {
	if s.own, err = s.ca.Issue(trainee); err != nil {
		return err
	}
	return s.writeFiles(map[string][]byte{"me.pem": s.own.Cert, "me-key.pem": s.own.Key})
}

func (s *standalone) writeFiles(files map[string][]byte) error {
	err := os.MkdirAll(s.dir, 0o700)
	for name, content := range files {
		err = errors.Join(err, os.WriteFile(filepath.Join(s.dir, name), content, 0o600))
	}
	return err
}

// writeEnvironment overrides whatever could lead a command of the page to a real cluster, or send a real token here.
func (s *standalone) writeEnvironment() error {
	access := s.site.Access()
	script := "unset VAULT_FORMAT " + strings.Join(variables.OfConnection(), " ") + "\n"
	for _, v := range [][2]string{
		{"VAULT_ADDR", url(access.Hosts[0], access.Services.API)}, {"VAULT_TOKEN", "none"},
		{"VAULT_CACERT", filepath.Join(s.dir, "ca.pem")},
		{"VAULT_CLIENT_CERT", filepath.Join(s.dir, "me.pem")}, {"VAULT_CLIENT_KEY", filepath.Join(s.dir, "me-key.pem")},
		{nodeclient.FileVariable, filepath.Join(s.dir, contextName)}, {nodeclient.ContextVariable, "lab"},
		{holder.IdentityVariable, filepath.Join(s.dir, identityName)},
	} {
		script += "export " + v[0] + "=" + hints.Quote(v[1]) + "\n"
	}
	return s.writeFiles(map[string][]byte{"env": []byte(script)})
}
