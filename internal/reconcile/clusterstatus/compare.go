package clusterstatus

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/strongroom/strongroom/internal/clusterdir"
	"github.com/strongroom/strongroom/internal/clusterdir/bake"
	"github.com/strongroom/strongroom/internal/clusterdir/keys"
	"github.com/strongroom/strongroom/internal/node"
)

// compare leaves the state of what surrounds the machines to up, because that takes the platform's credentials.
func (s *collector) compare(ctx context.Context) {
	steps, wrongKeys := keys.Plan(s.run)
	for _, step := range steps {
		s.differs("%s", step.Title)
	}
	err := errors.Join(wrongKeys, s.compareImage(), s.compareConfig(ctx), s.compareApplied(ctx))
	s.compareMembers()
	s.Directory.Complete = err == nil && len(s.view.Nodes) > 0 && !slices.ContainsFunc(s.view.Nodes, isSilent)
	switch {
	case err != nil:
		s.cannot("The directory cannot be compared with the cluster", err)
	case len(s.Directory.Differences) > 0 && s.State != Absent:
		s.ask("An admin should apply the directory, if this copy is the latest one.", s.up())
	}
}

func (s *collector) differs(format string, arguments ...any) {
	s.Directory.Differences = append(s.Directory.Differences, fmt.Sprintf(format, arguments...))
}

func (s *collector) compareImage() (err error) {
	s.run.Image, err = bake.Described(s.run.Dir, s.view)
	if err != nil {
		return err
	}
	if s.run.Image.RootHash == "" {
		s.differs("The image that %s describes has not been baked.", s.run.Dir.Path(clusterdir.TemplateDir))
		return nil
	}
	others := s.view.Select(func(n clusterdir.Node) bool { return n.RootHash() != "" && n.RootHash() != s.run.Image.RootHash })
	if len(others) > 0 {
		s.differs("The image %s does not run on %s.", s.run.Image.Version, list(others))
	}
	return nil
}

func (s *collector) compareConfig(ctx context.Context) error {
	var others []clusterdir.Node
	for _, n := range s.view.Select(clusterdir.Node.Answers) {
		wanted, err := s.run.Provider.NodeConfig(ctx, s.run, n)
		if err != nil {
			return err
		}
		if wanted != nil && n.Status.ConfigDigest != "" && node.Digest(wanted) != n.Status.ConfigDigest {
			others = append(others, n)
		}
	}
	if len(others) > 0 {
		s.differs("Another node.hcl is in effect on %s.", list(others))
	}
	return nil
}

func (s *collector) compareMembers() {
	isSurplus := func(n clusterdir.Node) bool { return !s.view.Describes(n) && !s.isOldServer(n) }
	if surplus := s.view.Select(isSurplus); len(surplus) > 0 {
		s.differs("The directory does not describe %s.", list(surplus))
	}
	size := s.run.Provider.Cluster().Size
	if members := s.view.Members(); members != nil && len(members) != size && !s.isMoving() {
		s.differs("The number of members is %d instead of %d.", len(members), size)
	}
}

// Applier is a site whose files take effect through another tool, so that the nodes do not show an edit.
type Applier interface {
	// Unapplied describes such an edit in a sentence, or returns "".
	Unapplied(context.Context, *clusterdir.Run) (string, error)
}

func (s *collector) compareApplied(ctx context.Context) error {
	site, applies := s.run.Provider.(Applier)
	if !applies {
		return nil
	}
	edit, err := site.Unapplied(ctx, s.run)
	if edit != "" {
		s.differs("%s", edit)
	}
	return err
}
