package scalinggroup

import (
	"fmt"
	"slices"

	"github.com/hashicorp/hcl/v2"
	"github.com/hashicorp/hcl/v2/hclsyntax"

	"github.com/strongroom/strongroom/internal/base/atomicfile"
	"github.com/strongroom/strongroom/internal/base/text"
	"github.com/strongroom/strongroom/internal/clusterdir"
	"github.com/strongroom/strongroom/internal/clusterdir/keys"
)

// RestateKeys updates the plain lists in a root of an earlier release, if they name a retired backup key or lack a
// withdrawn certificate. No other method may run meanwhile.
func (s *Provider) RestateKeys(say func(string)) error {
	settings, err := keys.ForNodes(s.dir)
	if err != nil {
		return err
	}
	recipients, isPlain := s.root.values[recipientsArgument].([]any)
	if isPlain && slices.ContainsFunc(texts(recipients), settings.Backup.IsRetired) {
		if err := s.restate(recipientsArgument, settings.Backup.Complete(texts(recipients)), say); err != nil {
			return err
		}
	}
	revoked, isPlain := s.root.values[revokedArgument].([]any)
	if missing := settings.Unrevoked(texts(revoked)); isPlain && len(missing) > 0 {
		return s.restate(revokedArgument, append(texts(revoked), missing...), say)
	}
	return nil
}

// restate replaces the value of one of the module's arguments, and reads the root again.
func (s *Provider) restate(argument string, list []string, say func(string)) error {
	place := s.root.place(argument)
	content, err := text.ReadFile(place.File)
	if err != nil {
		return err
	}
	file, problems := hclsyntax.ParseConfig(content, place.File, hcl.InitialPos)
	if problems.HasErrors() {
		return problems
	}
	for _, block := range file.Body.(*hclsyntax.Body).Blocks {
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
	say(fmt.Sprintf("Updated %s in %s from the directory's keys.", argument, place.File))
	root, err := readRoot(s.dir)
	if err != nil {
		return err
	}
	s.root = root
	return nil
}
