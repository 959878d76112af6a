package scalinggroup

import (
	"bytes"
	"context"
	"errors"

	"github.com/hashicorp/hcl/v2"

	"github.com/strongroom/strongroom/internal/base/hcldepth"
	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/clusterdir"
	"github.com/strongroom/strongroom/internal/clusterdir/bake"
	"github.com/strongroom/strongroom/internal/clusterdir/derived"
	"github.com/strongroom/strongroom/internal/node"
	"github.com/strongroom/strongroom/internal/node/render"
	"github.com/strongroom/strongroom/internal/node/validate"
)

// NodeConfig implements [clusterdir.Provider]. It returns nil before the first apply.
func (s *Provider) NodeConfig(ctx context.Context, r *clusterdir.Run, n clusterdir.Node) ([]byte, error) {
	seen, err := s.recentState(ctx, r)
	if err != nil || seen.NodeConfig == "" {
		return nil, err
	}
	return seen.configFor(n), nil
}

// configFor lets the first nodes keep their file as long as it differs only in what a member no longer uses. Otherwise the
// end of the bootstrap would replace every machine.
func (n record) configFor(member clusterdir.Node) []byte {
	first := []byte(n.FirstConfig)
	current := []byte(n.NodeConfig)
	isFirstNode := member.Answers() && member.Status.ConfigDigest == node.Digest(first)
	if isFirstNode && bytes.Equal(withoutFirstStart(first), withoutFirstStart(current)) {
		return first
	}
	return current
}

// withoutFirstStart drops the bootstrap block, and the comment that hides an uninitialised node.
func withoutFirstStart(config []byte) []byte {
	body, err := hcldepth.Parse(config, "node.hcl")
	if err != nil {
		return config
	}
	var bootstrap hcl.Range
	for _, block := range body.Blocks {
		if block.Type == "bootstrap" {
			bootstrap = block.Range()
		}
	}
	return wordsOf(config, bootstrap)
}

// checkNodeConfig does what imagebuild node check does. The text is empty while Terraform does not know it.
func (s *Provider) checkNodeConfig(config string) error {
	if config == "" {
		return nil
	}
	image, err := bake.Expected(s.dir)
	if err != nil {
		return err
	}
	image.InCloud = true
	result, err := validate.Check("node.hcl", []byte(config), image)
	if err != nil {
		return err
	}
	if result.Valid {
		baked, err := render.BakedFrom(image.Parameters)
		if err != nil {
			return err
		}
		if err := derived.CheckIsolated(s.dir, RootFile, result.Config); err != nil {
			return err
		}
		return result.Config.CheckAdminsLogIn(baked.APIPort)
	}
	message := "new machines would refuse the module's node.hcl:"
	for _, mistake := range result.Mistakes {
		message += "\n" + mistake.Text(result.File)
	}
	return hints.With(errors.New(message), "correct "+s.dir.Path(RootFile))
}
