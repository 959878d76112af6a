package reconcile

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/strongroom/strongroom/internal/clusterdir"
	"github.com/strongroom/strongroom/internal/clusterdir/keys"
	"github.com/strongroom/strongroom/internal/node/credential"
	"github.com/strongroom/strongroom/internal/node/seed"
	"github.com/strongroom/strongroom/internal/reconcile/comparison"
)

// credentialKeeper is a provider whose directory contains the files of the nodes' credentials.
type credentialKeeper interface {
	CheckClientListener(clusterdir.View) error
	Credentials(n clusterdir.Node, names []string) (credential.Values, error)
}

// checkClientListener lets a restore and a repair go on with a certificate that has expired.
func (u *up) checkClientListener(p *plan) error {
	keeper, keepsFiles := u.Provider.(credentialKeeper)
	startsCluster := p.isFirstStart() && p.has(kindCreate)
	sendsFiles := startsCluster || p.has(kindReload)
	if !keepsFiles || !sendsFiles || !u.IsAdmin() {
		return nil
	}
	return keeper.CheckClientListener(u.unsealer.lastView())
}

// credentialRequest accepts an unencrypted disk, because the plan has named it: see [planner.exposureWarnings].
func credentialRequest(r *clusterdir.Run, n clusterdir.Node, due comparison.InForce) (credential.Request, error) {
	keeper, keepsFiles := r.Provider.(credentialKeeper)
	names := due.Credentials[n.Name]
	if !keepsFiles || len(names) == 0 {
		return credential.Request{}, nil
	}
	values, err := keeper.Credentials(n, names)
	if err != nil {
		return credential.Request{}, err
	}
	request := credential.Request{Values: values, AllowUnencrypted: true}
	return request, request.Check(seed.Credentials())
}

// checkCredentials finds a file that no node would accept.
func (p *planner) checkCredentials(context.Context) error {
	for _, n := range p.due.OtherConfig {
		if _, err := credentialRequest(p.Run, n, p.due.InForce); err != nil {
			return err
		}
	}
	return nil
}

// exposureWarnings name the secrets that nodes without encrypted data will store.
func (p *planner) exposureWarnings() []string {
	var secrets, nodes []string
	for _, n := range p.due.OtherConfig {
		sent := slices.DeleteFunc(slices.Clone(p.due.Credentials[n.Name]), func(name string) bool { return !credential.IsSecret(name) })
		if len(sent) > 0 && n.Status.Binding == nil {
			secrets = append(secrets, sent...)
			nodes = append(nodes, n.Name)
		}
	}
	if nodes == nil {
		return nil
	}
	slices.Sort(secrets)
	return []string{fmt.Sprintf("The data disks of %s are not encrypted, so whoever copies one can read the new value of %s.",
		strings.Join(nodes, ", "), strings.Join(slices.Compact(secrets), ", "))}
}

// credentialWarnings name a command while the cluster is down, because its servers may be down for want of a new credential.
func (p *planner) credentialWarnings() []string {
	if !p.isDown() {
		return p.exposureWarnings()
	}
	credentials, _ := p.due.Unsent()
	var warnings []string
	for _, task := range keys.UnsentSealTasks(p.Dir, credentials) {
		warnings = append(warnings, task.Text+" Run: "+task.Commands[0])
	}
	return warnings
}
