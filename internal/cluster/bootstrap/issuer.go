package bootstrap

import (
	"context"

	"github.com/strongroom/strongroom/internal/cluster/roles"
)

// issuer prepares the cluster to issue the certificates of its nodes. The root CA is offline, so imagebuild certificate
// sign completes the intermediate CA later.
func (r *run) issuer(ctx context.Context) error {
	if !r.Identity.IssuesCertificates {
		return nil
	}
	if err := roles.EnableIssuer(ctx, r.asRoot); err != nil {
		return err
	}
	if err := r.reached("issuer: mounted"); err != nil {
		return err
	}
	for _, w := range roles.ForIssuer(r.Identity.CA, r.config.Nodes) {
		if err := w.Create(ctx, r.asRoot, r.agentAuth().Mount); err != nil {
			return err
		}
	}
	return nil
}
