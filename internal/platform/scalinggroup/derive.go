package scalinggroup

import (
	"encoding/json"
	"fmt"
	"maps"
	"slices"

	"github.com/strongroom/strongroom/internal/base/digest"
	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/clusterdir"
	"github.com/strongroom/strongroom/internal/clusterdir/keys"
)

// These arguments of the module follow from the directory's keys. A root takes each from the field of var.up with the same
// name. A stored root may state them instead.
const (
	recipientsArgument  = "backup_recipients"
	revokedArgument     = "operator_revoked"
	holdersArgument     = "key_holders"
	thresholdArgument   = "threshold"
	provisionerArgument = "provisioner"
)

// nodeVariables returns the fields of var.up that the root puts into the node.hcl of every node.
func (s *Provider) nodeVariables(root *Root) (map[string]any, error) {
	settings, err := keys.ForNodes(s.dir)
	if err != nil {
		return nil, err
	}
	variables := map[string]any{
		recipientsArgument: append([]string{}, settings.Backup.Complete(nil)...),
		revokedArgument:    append([]string{}, settings.Revoked...),
	}
	maps.DeleteFunc(variables, func(name string, _ any) bool { return !root.derives(name) })
	return variables, nil
}

// inputs is [Root.inputs] with those variables, and with the isolation of a copy.
func (s *Provider) inputs(root *Root) (string, error) {
	stated := root.inputs(s.cloud.Name())
	variables, err := s.nodeVariables(root)
	if err != nil {
		return stated, err
	}
	maps.Copy(variables, isolation(s.dir))
	if len(variables) == 0 {
		return stated, nil
	}
	return digest.Bytes(fmt.Append(nil, stated, variables)), nil
}

// firstShares is zero for a root that states them. After the bootstrap they stay as they were applied, because the module
// keeps a secret for each holder.
func (s *Provider) firstShares(n record, bootstraps bool) (keys.FirstShares, error) {
	if !slices.ContainsFunc([]string{holdersArgument, thresholdArgument, provisionerArgument}, s.root.derives) {
		return keys.FirstShares{}, nil
	}
	if !bootstraps && n.FirstShares.Provisioner != "" {
		return n.FirstShares, nil
	}
	first, err := keys.FirstSharesOf(s.dir)
	if err != nil {
		return first, err
	}
	for _, name := range first.Roster.Names() {
		if err := s.cloud.CheckHolder(name); err != nil {
			return first, hints.With(fmt.Errorf("the name of the key holder %w", err), "rename the holder's public key in "+s.dir.Path(clusterdir.KeysDir))
		}
	}
	return first, nil
}

func digestOfShares(first keys.FirstShares) string {
	if first.Provisioner == "" {
		return ""
	}
	return digest.Bytes(fmt.Append(nil, first))
}

// upVariable returns the fields of var.up.
func (s *Provider) upVariable(n record, wanted target, first keys.FirstShares) (map[string]any, error) {
	up, err := s.nodeVariables(s.root)
	if err != nil {
		return nil, err
	}
	holders := map[string]string{}
	for _, h := range first.Roster.Holders {
		holders[h.Name] = h.Key
	}
	maps.Copy(up, map[string]any{
		"image": n.ImageID, "tls_secret": n.Secret, "bootstrap": wanted.Bootstrap, "restore": wanted.Restore,
		holdersArgument: holders, thresholdArgument: first.Roster.Threshold, provisionerArgument: first.Provisioner,
	})
	return up, nil
}

// writeVariables sets var.up.
func (s *Provider) writeVariables(n record, wanted target, first keys.FirstShares) error {
	up, err := s.upVariable(n, wanted, first)
	if err != nil {
		return err
	}
	content, err := json.Marshal(map[string]any{"up": up})
	if err != nil {
		return err
	}
	return writeFile(s.dir, variablesFile, content)
}
