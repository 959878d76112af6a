package lockout

import (
	"context"
	"crypto/x509"
	"fmt"
	"net/http"
	"slices"
	"strings"

	"github.com/strongroom/strongroom/internal/base/certificates"
	"github.com/strongroom/strongroom/internal/cluster/bootstrap/policies"
	"github.com/strongroom/strongroom/internal/cluster/roles"
	"github.com/strongroom/strongroom/internal/clusterdir"
	"github.com/strongroom/strongroom/internal/clusterdir/keys"
)

// Each provisioner has a role that trusts only their certificate, so no CA decides who logs in. The policy that allows an
// admin to change these roles is deleted last, so it also shows that a run was interrupted before it had revoked the tokens.
const (
	provisionerPolicyPath = "sys/policies/acl/" + policies.Provisioner
	admitPolicy           = "imagebuild-provisioners"
	admitPolicyPath       = "sys/policies/acl/" + admitPolicy
	admitText             = `path "auth/%s/certs/` + clusterdir.ProvisionerLogins + `*" { capabilities = ["create", "update", "delete"] }
path "` + provisionerPolicyPath + `" { capabilities = ["create", "update"] }
path "auth/token/revoke-self" { capabilities = ["update"] }
`
)

// UpdateProvisioners returns a step if the server admits other provisioners than the directory names. The cluster must
// serve, and the person must be an admin. The step comes after those of [keys.Plan].
func UpdateProvisioners(ctx context.Context, r *clusterdir.Run, v clusterdir.View) ([]clusterdir.Step, error) {
	p, err := openProvisioners(ctx, r, v)
	if err != nil {
		return nil, err
	}
	defer p.admin.Close()
	title := strings.Join(p.sentences(), " ")
	if title == "" {
		return nil, nil
	}
	return []clusterdir.Step{{Title: title, Do: func(ctx context.Context) error {
		v, err := r.Observe(ctx)
		if err != nil {
			return err
		}
		p, err := openProvisioners(ctx, r, v)
		if err != nil {
			return err
		}
		defer p.admin.Close()
		return p.apply(ctx)
	}}}, nil
}

// provisioners compares those of a directory with the server's roles.
type provisioners struct {
	wanted []keys.Provisioner
	mount  string
	logIn  func(context.Context) (*clusterdir.Login, error)
	say    func(string)
	admin  *clusterdir.Login

	missing        []keys.Provisioner
	surplus        []string // the names of roles
	policyOutdated bool
	interrupted    bool
}

func openProvisioners(ctx context.Context, r *clusterdir.Run, v clusterdir.View) (p *provisioners, err error) {
	p = &provisioners{mount: authMount(r), say: r.Say}
	p.logIn = func(ctx context.Context) (*clusterdir.Login, error) {
		return r.Access.Login(ctx, v, clusterdir.AdminLogin)
	}
	p.wanted, err = keys.Provisioners(r)
	if err != nil {
		return nil, err
	}
	p.admin, err = p.logIn(ctx)
	if err != nil {
		return nil, err
	}
	if err := p.compare(ctx); err != nil {
		p.admin.Close()
		return nil, fmt.Errorf("read the provisioners' logins: %w", err)
	}
	return p, nil
}

func (p *provisioners) compare(ctx context.Context) error {
	all, err := roles.Read(ctx, p.admin.Client.Do, p.mount)
	if err != nil {
		return err
	}
	p.missing = slices.Clone(p.wanted)
	for _, role := range all.Ours {
		i := slices.IndexFunc(p.missing, func(w keys.Provisioner) bool {
			return role.Name == clusterdir.ProvisionerLogin(w.Name) && role.CAs[0].Equal(w.Certificate)
		})
		switch {
		case i >= 0:
			p.missing = slices.Delete(p.missing, i, i+1)
		case strings.HasPrefix(role.Name, clusterdir.ProvisionerLogins):
			p.surplus = append(p.surplus, role.Name)
		}
	}
	leftOver, err := readPolicy(ctx, p.admin, admitPolicyPath)
	if err != nil {
		return err
	}
	p.interrupted = leftOver != ""
	if len(p.wanted) == 0 {
		return nil
	}
	stored, err := readPolicy(ctx, p.admin, provisionerPolicyPath)
	p.policyOutdated = strings.TrimSpace(stored) != strings.TrimSpace(policies.ForProvisioner(p.mount))
	return err
}

// sentences describes the work, and is empty if there is none.
func (p *provisioners) sentences() []string {
	var all []string
	if p.policyOutdated {
		all = append(all, "Replace the policy "+policies.Provisioner+" with the text of this release.")
	}
	for _, role := range p.surplus {
		name := strings.TrimPrefix(role, clusterdir.ProvisionerLogins)
		all = append(all, "End the earlier login of the provisioner "+name+", and revoke its tokens.")
	}
	for _, w := range p.missing {
		all = append(all, "Let the provisioner "+w.Name+" log in to the server.")
	}
	if p.interrupted && len(all) == 0 {
		all = append(all, "Finish the interrupted change of the provisioners' logins.")
	}
	return all
}

func (p *provisioners) apply(ctx context.Context) error {
	for _, w := range p.missing {
		if w.Certificate == nil {
			return fmt.Errorf("the provisioner %s has no certificate yet", w.Name)
		}
	}
	if err := p.changeRoles(ctx); err != nil {
		return err
	}
	if len(p.surplus) > 0 || p.interrupted {
		if err := revokeTokens(ctx, p.admin, p.say, p.isOfEarlierLogin); err != nil {
			return fmt.Errorf("revoke the tokens of former provisioners: %w", err)
		}
	}
	return p.admin.Client.Do(ctx, http.MethodDelete, admitPolicyPath, nil, nil)
}

// changeRoles uses a token that may do nothing else.
func (p *provisioners) changeRoles(ctx context.Context) error {
	editor, err := logInWithPolicy(ctx, p.logIn, admitPolicy, fmt.Sprintf(admitText, p.mount))
	if err != nil {
		return err
	}
	defer editor.Close()
	for _, role := range p.surplus {
		if err := roles.Delete(ctx, editor.Client.Do, p.mount, role); err != nil {
			return fmt.Errorf("delete the role %s: %w", role, err)
		}
	}
	if p.policyOutdated {
		text := map[string]string{"policy": policies.ForProvisioner(p.mount)}
		if err := editor.Client.Write(ctx, provisionerPolicyPath, text, nil); err != nil {
			return fmt.Errorf("write the policy %s: %w", policies.Provisioner, err)
		}
	}
	for _, w := range p.missing {
		pinned := certificates.Encode([]*x509.Certificate{w.Certificate})
		role := roles.Wanted{Name: clusterdir.ProvisionerLogin(w.Name), Policy: policies.Provisioner, CA: string(pinned)}
		if err := role.Create(ctx, editor.Client.Do, p.mount); err != nil {
			return fmt.Errorf("create the role %s: %w", role.Name, err)
		}
	}
	return nil
}

// isOfEarlierLogin goes by the certificate, because a provisioner with a new key keeps the name of its role.
func (p *provisioners) isOfEarlierLogin(t token) bool {
	isProvisioners := t.Path == "auth/"+p.mount+"/login" && strings.HasPrefix(t.Meta["cert_name"], clusterdir.ProvisionerLogins)
	isPresent := slices.ContainsFunc(p.wanted, func(w keys.Provisioner) bool {
		return t.Meta["serial_number"] == w.Certificate.SerialNumber.String()
	})
	return isProvisioners && !isPresent
}
