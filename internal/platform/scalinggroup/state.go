package scalinggroup

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"slices"
	"strings"
)

// ownModule is the address of our module in the root.
const ownModule = "module.vault"

// resource is a resource in Terraform's state, with all its instances.
type resource struct {
	Module, Mode, Type, Name string
	Instances                []struct {
		Attributes struct {
			ID           any
			ARN          any
			ForceDestroy any `json:"force_destroy"`
		}
		// Dependencies includes the indirect ones, as addresses without keys.
		Dependencies []string
	}
}

type resources []resource

// resources returns the managed resources in the state.
func (t *terraform) resources(ctx context.Context) (resources, error) {
	if err := t.connect(ctx); err != nil {
		return nil, err
	}
	content, err := t.ask(ctx, "state", "pull")
	if err != nil || len(bytes.TrimSpace(content)) == 0 {
		return nil, err
	}
	var state struct{ Resources resources }
	if err := json.Unmarshal(content, &state); err != nil {
		return nil, fmt.Errorf("read Terraform's state: %w", err)
	}
	return state.Resources.where(func(r resource) bool { return r.Mode == "managed" && len(r.Instances) > 0 }), nil
}

// localAddress is the address within the resource's module.
func (r resource) localAddress() string { return r.Type + "." + r.Name }

func (r resource) address() string { return strings.TrimPrefix(r.Module+"."+r.localAddress(), ".") }

func (r resource) isOwn() bool { return r.Module == ownModule }

func (r resource) isGuard() bool {
	return r.isOwn() && r.Type == "terraform_data" && strings.HasSuffix(r.Name, "guard")
}

// refusesDeletion reports whether the resource is a bucket that Terraform deletes only while it is empty.
func (r resource) refusesDeletion() bool {
	return r.isOwn() && r.Instances[0].Attributes.ForceDestroy == false
}

func (r resource) dependsOn(other resource) bool {
	for _, instance := range r.Instances {
		if slices.Contains(instance.Dependencies, other.address()) {
			return true
		}
	}
	return false
}

// ids returns the names by which the cloud knows the instances.
func (r resource) ids() string {
	var ids []string
	for _, instance := range r.Instances {
		ids = append(ids, fmt.Sprint(cmp.Or(instance.Attributes.ARN, instance.Attributes.ID)))
	}
	return strings.Join(ids, ", ")
}

func (all resources) where(matches func(resource) bool) resources {
	return slices.DeleteFunc(slices.Clone(all), func(r resource) bool { return !matches(r) })
}

func (all resources) addresses() []string {
	var addresses []string
	for _, r := range all {
		addresses = append(addresses, r.address())
	}
	return addresses
}

func (all resources) contains(r resource) bool { return slices.Contains(all.addresses(), r.address()) }

func (all resources) targets() []string {
	var flags []string
	for _, address := range all.addresses() {
		flags = append(flags, "-target="+address)
	}
	return flags
}

// destroyable returns the module's resources that can go while some others stay, and the root's further resources that
// Terraform destroys with them. What a staying resource depends on stays too, because Terraform would destroy both.
func (all resources) destroyable(stays func(resource) bool) resources {
	staying := all.where(stays)
	own := all.where(func(r resource) bool {
		isNeeded := slices.ContainsFunc(staying, func(s resource) bool { return s.dependsOn(r) })
		return r.isOwn() && !stays(r) && !isNeeded
	})
	dependent := all.where(func(r resource) bool { return !r.isOwn() && slices.ContainsFunc(own, r.dependsOn) })
	return slices.Concat(own, dependent)
}
