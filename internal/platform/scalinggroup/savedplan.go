package scalinggroup

import (
	"errors"
	"fmt"
	"slices"

	"github.com/strongroom/strongroom/internal/base/hints"
)

// savedPlan is a part of Terraform's JSON format.
type savedPlan struct {
	Changes []struct {
		Address, Type, Mode string
		Name                string
		Module              string `json:"module_address"`
		Reason              string `json:"action_reason"`
		Change              struct{ Actions []string }
	} `json:"resource_changes"`
	Outputs struct {
		Vault struct{ After outputs }
	} `json:"output_changes"`
}

func (s savedPlan) tainted(precious []string) []string {
	var addresses []string
	for _, c := range s.Changes {
		if slices.Contains(precious, c.Type) && c.Reason == "replace_because_tainted" {
			addresses = append(addresses, c.Address)
		}
	}
	return addresses
}

// check does not rely on the module's guard, which exists only after a complete apply and goes with its module block.
func (s savedPlan) check(precious []string, wanted target) error {
	keepsAny := false
	for _, c := range s.Changes {
		if !slices.Contains(precious, c.Type) || c.Mode != "managed" || c.Module != "module.vault" {
			continue
		}
		if slices.Contains(c.Change.Actions, "delete") {
			return hints.With(fmt.Errorf("the plan would destroy %s, which the cluster's data depends on, so it was not applied", c.Address),
				"undo the change in "+RootFile)
		}
		keepsAny = keepsAny || !slices.Contains(c.Change.Actions, "create")
	}
	if clusterExists := !wanted.Bootstrap && !wanted.Restore; clusterExists && !keepsAny {
		return hints.With(errors.New("the cluster exists, but is not in Terraform's state, so the plan was not applied"),
			"restore the backend block in "+RootFile+", or the previous version of the state in its store")
	}
	return nil
}
