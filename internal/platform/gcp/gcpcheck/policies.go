package gcpcheck

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/strongroom/strongroom/internal/platform/preflight"
	"github.com/strongroom/strongroom/internal/platform/preflight/account"
)

// constraint is an organisation policy that can refuse what we create.
type constraint struct {
	name string
	// values must all be allowed. A constraint without values must not be enforced.
	values []string
	// groups are known to contain the values.
	groups []string
	// otherwise is a remedy that needs no exception from the policy.
	otherwise string
}

func (c *checker) constraints() []constraint {
	// IAM is exempt from the constraint, and Resource Manager shows that it is usable by returning the policy.
	restrictable := account.Missing(c.services(), []string{"iam.googleapis.com", "cloudresourcemanager.googleapis.com"})
	all := []constraint{{name: "gcp.restrictServiceUsage", values: restrictable}}
	if !c.s.Cluster {
		return all
	}
	balancer := "INTERNAL_TCP_UDP"
	if c.isProxied() {
		balancer = "REGIONAL_INTERNAL_MANAGED_TCP_PROXY"
	}
	all = append(all,
		// The secrets for the key shares are replicated automatically, which counts as the location "global".
		constraint{name: "gcp.resourceLocations", values: []string{"global"}},
		constraint{name: "gcp.resourceLocations", values: []string{c.Region}, groups: []string{"in:" + c.Region + "-locations"},
			otherwise: "change region"},
		constraint{name: "gcp.restrictNonCmekServices",
			values: []string{"compute.googleapis.com", "secretmanager.googleapis.com", "storage.googleapis.com"}},
		constraint{name: "compute.restrictLoadBalancerCreationForTypes", values: []string{balancer}, groups: []string{"in:INTERNAL"}},
		constraint{name: "compute.restrictNonConfidentialComputing", values: []string{"compute.googleapis.com"}},
		constraint{name: "iam.disableServiceAccountCreation"},
	)
	// An image that is not named comes from this project only if it is to be published here.
	if project, image := c.imagePath(); image != "" || c.s.Publish {
		all = append(all, constraint{name: "compute.trustedImageProjects", values: []string{"projects/" + project},
			otherwise: "publish the image in a trusted project"})
	}
	if !c.SecureBoot {
		all = append(all, constraint{name: "compute.requireShieldedVm", otherwise: "set secure_boot for an image that the firmware trusts"})
	}
	return all
}

type policy struct {
	BooleanPolicy struct{ Enforced bool }
	ListPolicy    struct {
		AllValues                   string
		AllowedValues, DeniedValues []string
	}
}

// permits returns Unknown if the answer depends on the members of a group, which no API lists.
func (p policy) permits(value string, groups []string) preflight.Outcome {
	matches := func(entry string) bool {
		return strings.TrimPrefix(entry, "is:") == value || slices.Contains(groups, entry)
	}
	mayMatch := func(entry string) bool {
		return entry != "in:EXTERNAL" && (strings.HasPrefix(entry, "in:") || strings.HasPrefix(entry, "under:"))
	}
	list := p.ListPolicy
	allowed := len(list.AllowedValues) == 0 || slices.ContainsFunc(list.AllowedValues, matches)
	switch {
	case list.AllValues == "DENY" || slices.ContainsFunc(list.DeniedValues, matches):
		return preflight.Fail
	case !allowed && !slices.ContainsFunc(list.AllowedValues, mayMatch):
		return preflight.Fail
	case !allowed || slices.ContainsFunc(list.DeniedValues, mayMatch):
		return preflight.Unknown
	}
	return preflight.Pass
}

func (c *checker) checkPolicies(ctx context.Context) {
	const check = "organisation policies"
	before := len(c.s.Findings)
	for _, rule := range c.constraints() {
		var p policy
		input := map[string]string{"constraint": "constraints/" + rule.name}
		if err := c.s.JSON(ctx, projectsAPI+c.Project+":getEffectiveOrgPolicy", input, &p); err != nil {
			c.s.ReadError(check, fmt.Errorf("read %s: %w", rule.name, err), "orgpolicy.policy.get")
			return
		}
		remedy := "ask the organisation's administrator for an exception for this project"
		if rule.otherwise != "" {
			remedy = rule.otherwise + ", or " + remedy
		}
		if p.BooleanPolicy.Enforced {
			c.s.Fail(check, fmt.Errorf("%s is enforced", rule.name), remedy)
		}
		for _, value := range rule.values {
			switch p.permits(value, rule.groups) {
			case preflight.Fail:
				c.s.Fail(check, fmt.Errorf("%s forbids %s", rule.name, value), remedy)
			case preflight.Unknown:
				c.s.Unknown(check, fmt.Errorf("%s lists groups of values, and may forbid %s", rule.name, value),
					"gcloud org-policies describe "+rule.name+" --effective --project "+c.Project)
			}
		}
	}
	if len(c.s.Findings) == before {
		c.s.Pass(check, "no known constraint is in the way")
	}
}
