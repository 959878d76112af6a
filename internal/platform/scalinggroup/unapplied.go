package scalinggroup

import (
	"context"

	"github.com/strongroom/strongroom/internal/clusterdir"
)

// Unapplied says in a sentence what up would apply or renew in the account, or returns "". The nodes cannot show that, because
// only Terraform renders their node.hcl.
func (s *Provider) Unapplied(ctx context.Context, r *clusterdir.Run) (string, error) {
	seen, err := s.recentState(ctx, r)
	if err != nil {
		return "", err
	}
	inputs, err := s.inputs(s.root)
	if err != nil {
		return "", err
	}
	if seen.Unfinished || seen.Applied.Inputs != inputs {
		return "The Terraform configuration has not been applied as it is now.", nil
	}
	if s.lacksImage(ctx, seen) {
		return "The published image " + seen.ImageID + " was deleted, so no machine can start.", nil
	}
	record, err := s.dir.Record()
	if err != nil {
		return "", err
	}
	if seen.Applied.Bootstrap && record.ClusterID != "" {
		return "The bootstrap is still on, so a new machine could start a second cluster.", nil
	}
	if s.certificateIsDue(seen.record) {
		return "The certificate for new machines is due for renewal.", nil
	}
	return "", nil
}
