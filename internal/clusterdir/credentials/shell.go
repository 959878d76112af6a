package credentials

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"

	"github.com/strongroom/strongroom/internal/agent/operator"
	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/clusterdir"
	"github.com/strongroom/strongroom/internal/operate/nodeclient"
	"github.com/strongroom/strongroom/internal/vault/variables"
)

// BreakGlassVariable names the file that rekey and generate-root take as --login.
const BreakGlassVariable = "STRONGROOM_BREAK_GLASS"

// noChildToken has Terraform use the login's own token. The audit log would show a child token without the provisioner's name.
const noChildToken = "TERRAFORM_VAULT_SKIP_CHILD_TOKEN=true"

// Shell is the environment for a person's own commands.
type Shell struct {
	Variables []string // as NAME=VALUE
	Note      string   // says what the person has got
}

// Superseded returns the variables that could lead a command or a token to another cluster.
func Superseded() []string {
	return append([]string{nodeclient.ContextVariable, BreakGlassVariable}, variables.OfConnection()...)
}

// Shell returns as much as the person's role and the cluster's state allow, also with an error.
func (a *Access) Shell(ctx context.Context, v clusterdir.View) (s Shell, err error) {
	s.Variables, err = a.Environment(false)
	if err != nil {
		return s, err
	}
	isAdmin := a.grant.Role == operator.Admin
	if isAdmin {
		_, file, err := a.loginCertificate(clusterdir.BreakGlassLogin)
		if err != nil {
			return s, err
		}
		s.Variables = append(s.Variables, BreakGlassVariable+"="+file)
	}
	nodes := append(serving(v), v.Select(clusterdir.Node.Answers)...)
	if len(nodes) == 0 {
		return s, hints.With(errors.New("no node answers, so the shell gets only the context"), a.dir.Command("status")+" shows why")
	}
	if a.grant.Role == clusterdir.Provisioner {
		login, err := a.loginAtAny(ctx, v, clusterdir.ProvisionerLogin(a.grant.Name))
		if err != nil {
			return s, err
		}
		s.Variables = slices.Concat(s.Variables, login.Environment, []string{noChildToken})
		s.Note = fmt.Sprintf("You are logged in to %s as the provisioner %s, for 30 minutes.", a.dir, a.grant.Name)
		return s, nil
	}
	if isAdmin && v.Serves() {
		login, err := a.Login(ctx, v, clusterdir.AdminLogin)
		if err != nil {
			return s, err
		}
		s.Variables = append(s.Variables, login.Environment...)
		s.Note = fmt.Sprintf("You are logged in to %s as the admin %s. Repeat this when the token expires, by default after 30 minutes.",
			a.dir, a.grant.Name)
		return s, nil
	}
	s.Note = fmt.Sprintf("You have the context of the %s %s, and no token, because only admins and provisioners log in this way.", a.grant.Role, a.grant.Name)
	if isAdmin {
		s.Note = "You have the context, and no token, because no node serves. " + a.dir.Command("status") + " shows why."
	}
	server, err := a.serverVariables(v, nodes[0])
	s.Variables = append(s.Variables, server...)
	return s, err
}

// Link returns a folder for PATH in which a program has a name.
func (a *Access) Link(name, program string) (folder string, err error) {
	link, err := a.OwnPath(filepath.Join("bin", name))
	if err != nil {
		return "", err
	}
	if err := os.Remove(link); err != nil && !errors.Is(err, fs.ErrNotExist) {
		return "", err
	}
	return filepath.Dir(link), os.Symlink(program, link)
}
