package incloud

import (
	"context"

	"github.com/strongroom/strongroom/internal/deploy/road"
)

// Unapplied says in a sentence how the root differs from the last apply, or returns "". The nodes cannot show that, because
// only Terraform renders their node.hcl.
func (s *Site) Unapplied(ctx context.Context, r *road.Run) (string, error) {
	seen, err := s.survey(ctx, r)
	if err != nil {
		return "", err
	}
	if seen.Unfinished || seen.Applied.Inputs != s.root.inputs(s.cloud.Name()) {
		return "The Terraform configuration has not been applied as it is now.", nil
	}
	return "", nil
}
