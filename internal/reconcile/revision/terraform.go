package revision

import (
	"slices"
	"strings"

	"github.com/strongroom/strongroom/internal/clusterdir/keys"
)

// variablePlace is the variable in which up passes what follows from keys/ to a Terraform root.
const variablePlace = "var.up"

func (r *reader) readVariable() error {
	if !r.uses("backup_recipients") && !r.uses("operator_revoked") && !r.uses("key_holders") {
		return nil
	}
	forNodes, err := keys.ForNodes(r.Dir)
	if err != nil {
		return err
	}
	r.addList("backup_recipients", forNodes.Backup.Complete(nil))
	r.addList("operator_revoked", forNodes.Revoked)
	if !r.isFirstStart || !r.uses("key_holders") {
		return nil
	}
	first, _ := keys.FirstSharesOf(r.Dir) // The platform reports the error.
	for _, h := range first.Roster.Holders {
		r.recipients[setting{variablePlace, "key_holders." + h.Name + " = " + h.Key}] = true
	}
	r.recipients[setting{variablePlace, "provisioner = " + first.Provisioner}] = true
	return nil
}

func (r *reader) addList(field string, values []string) {
	if !r.uses(field) {
		return
	}
	for _, value := range values {
		r.hcl[variablePlace] = append(r.hcl[variablePlace], attribute{field + "[]", value, true})
	}
}

// uses reports whether the root refers to a field of the variable.
func (r *reader) uses(field string) bool {
	refers := func(a attribute) bool { return strings.Contains(a.value, variablePlace+"."+field) }
	for _, attributes := range r.hcl {
		if slices.ContainsFunc(attributes, refers) {
			return true
		}
	}
	return false
}
