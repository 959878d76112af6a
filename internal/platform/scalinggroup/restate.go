package scalinggroup

import (
	"context"
	"fmt"
	"slices"

	"github.com/strongroom/strongroom/internal/base/atomicfile"
	"github.com/strongroom/strongroom/internal/base/hcldepth"
	"github.com/strongroom/strongroom/internal/base/text"
	"github.com/strongroom/strongroom/internal/clusterdir"
	"github.com/strongroom/strongroom/internal/clusterdir/keys"
)

// RestateKeys returns the steps that update the plain lists in a stored root, if they name a retired backup
// key or lack a withdrawn certificate.
func (s *Provider) RestateKeys() ([]clusterdir.Step, error) {
	settings, err := keys.ForNodes(s.dir)
	if err != nil {
		return nil, err
	}
	var steps []clusterdir.Step
	recipients, isPlain := s.root.values[recipientsArgument].([]any)
	if isPlain && slices.ContainsFunc(texts(recipients), settings.Backup.IsRetired) {
		steps = append(steps, s.restateStep(recipientsArgument, settings.Backup.Complete(texts(recipients))))
	}
	revoked, isPlain := s.root.values[revokedArgument].([]any)
	if missing := settings.Unrevoked(texts(revoked)); isPlain && len(missing) > 0 {
		steps = append(steps, s.restateStep(revokedArgument, append(texts(revoked), missing...)))
	}
	return steps, nil
}

func (s *Provider) restateStep(argument string, list []string) clusterdir.Step {
	title := fmt.Sprintf("Set %s in %s to %s. The next plan replaces the machines, so that they get it.",
		argument, s.root.place(argument).File, clusterdir.HCLList(list))
	return clusterdir.Step{Title: title, Do: func(context.Context) error { return s.restate(argument, list) }}
}

// restate replaces the value of one of the module's arguments, and reads the root again.
func (s *Provider) restate(argument string, list []string) error {
	place := s.root.place(argument)
	content, err := text.ReadFile(place.File)
	if err != nil {
		return err
	}
	body, err := hcldepth.Parse(content, place.File)
	if err != nil {
		return err
	}
	for _, block := range body.Blocks {
		stated := block.Body.Attributes[argument]
		if stated == nil || stated.NameRange.Start.Line != place.Line {
			continue
		}
		value := stated.Expr.Range()
		content = slices.Replace(content, value.Start.Byte, value.End.Byte, []byte(clusterdir.HCLList(list))...)
	}
	if err := atomicfile.WriteFile(place.File, content, 0o644, atomicfile.Durable); err != nil {
		return err
	}
	root, err := readRoot(s.dir)
	if err != nil {
		return err
	}
	s.root = root
	return nil
}
