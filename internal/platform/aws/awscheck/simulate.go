package awscheck

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/strongroom/strongroom/internal/platform/preflight/account"
)

func (c *checker) checkPermissions(ctx context.Context) {
	if c.caller.Resource == "root" {
		c.s.Unknown("permissions", errors.New("IAM cannot simulate the root user"), "log in with a role")
		return
	}
	principal := c.caller.String()
	if session, assumed := strings.CutPrefix(c.caller.Resource, "assumed-role/"); assumed {
		// The ARN of a session lacks the role's path, which the roles of IAM Identity Center have.
		role, _, _ := strings.Cut(session, "/")
		var err error
		principal, err = c.roleARN(ctx, role)
		if err != nil {
			c.s.ReadError("permissions", err, "iam:GetRole on its own role")
			return
		}
	}
	if c.s.Publish {
		c.checkActions(ctx, "permissions to publish", principal, publishPermissions, c.resourceOf)
	}
	if c.s.Cluster {
		c.checkActions(ctx, "permissions for the module", principal, c.moduleActions(ctx), c.resourceOf)
	}
	if c.s.Store != "" {
		inStore := func(action string) string { return c.inBucket(c.s.Store, action) }
		c.checkActions(ctx, "permissions for the bucket "+c.s.Store, principal, c.storeActions(), inStore)
	}
}

func (c *checker) roleARN(ctx context.Context, name string) (string, error) {
	var role struct {
		ARN string `xml:"GetRoleResult>Role>Arn"`
	}
	err := c.query(ctx, "iam:GetRole", parameters{"RoleName": name}, &role)
	return role.ARN, err
}

type evaluation struct {
	Action         string   `xml:"EvalActionName"`
	Decision       string   `xml:"EvalDecision"`
	MissingContext []string `xml:"MissingContextValues>member"`
	Organization   string   `xml:"OrganizationsDecisionDetail>AllowedByOrganizations"`
}

// resourceFunc returns the ARN on which an action is simulated.
type resourceFunc func(action string) string

func (c *checker) checkActions(ctx context.Context, check, principal string, actions []string, resourceOf resourceFunc) {
	evaluations, err := c.simulate(ctx, principal, actions, resourceOf)
	if err != nil {
		c.s.ReadError(check, err, "iam:SimulatePrincipalPolicy on itself")
		return
	}
	var allowed, decided []string
	for _, e := range evaluations {
		// The simulator denies wrongly when it meets a condition, above all in a service control policy.
		reliable := len(e.MissingContext) == 0 && e.Organization != "false"
		if e.Decision == "allowed" {
			allowed = append(allowed, e.Action)
		}
		if e.Decision == "allowed" || reliable {
			decided = append(decided, e.Action)
		}
	}
	undecided := account.Missing(actions, decided)
	if len(undecided) > 0 {
		c.s.Unknown(check, fmt.Errorf("a condition or a service control policy may deny %s", strings.Join(undecided, ", ")),
			"ask the administrator of the account, because the simulator cannot evaluate these policies")
	}
	if len(undecided) == 0 || len(allowed) < len(decided) {
		c.s.Granted(check, "the account "+c.caller.AccountID, decided, allowed)
	}
}

func (c *checker) simulate(ctx context.Context, principal string, actions []string, resourceOf resourceFunc) ([]evaluation, error) {
	byResource := map[string][]string{}
	for _, action := range actions {
		resource := resourceOf(action)
		byResource[resource] = append(byResource[resource], action)
	}
	conditions := map[string]string{"aws:RequestedRegion": c.Region, "iam:PassedToService": "ec2.amazonaws.com"}
	if c.PermissionsBoundary != "" {
		conditions["iam:PermissionsBoundary"] = c.PermissionsBoundary
	}
	var answer struct {
		Results []evaluation `xml:"SimulatePrincipalPolicyResult>EvaluationResults>member"`
	}
	for _, resource := range slices.Sorted(maps.Keys(byResource)) {
		input := parameters{"PolicySourceArn": principal, "ResourceArns.member.1": resource}
		input.list("ActionNames.member", byResource[resource]...)
		for i, key := range slices.Sorted(maps.Keys(conditions)) {
			entry := fmt.Sprintf("ContextEntries.member.%d.ContextKey", i+1)
			input[entry+"Name"] = key
			input[entry+"Type"] = "string"
			input[entry+"Values.member.1"] = conditions[key]
		}
		if err := c.query(ctx, "iam:SimulatePrincipalPolicy", input, &answer); err != nil {
			return nil, err
		}
	}
	return answer.Results, nil
}

// resourceOf returns the ARN on which the module uses an action, or "*" if AWS chooses a part of that ARN.
func (c *checker) resourceOf(action string) string {
	service, name, _ := strings.Cut(action, ":")
	prefix := "arn:" + c.caller.Partition + ":" + service + "::"
	switch {
	case service == "s3":
		return c.inBucket(cmp.Or(c.BucketName, c.Name+"-"+c.caller.AccountID), action)
	case service == "route53" && name != "GetChange":
		return prefix + ":hostedzone/" + c.DNSRecord.ZoneID
	case service == "iam" && strings.HasSuffix(name, "InstanceProfile"):
		return prefix + c.caller.AccountID + ":instance-profile" + c.IAMPath + c.Name
	case service == "iam" && name != "CreateServiceLinkedRole":
		return prefix + c.caller.AccountID + ":role" + c.IAMPath + c.Name
	}
	return "*"
}

// inBucket returns the ARN of a bucket, or of its objects if the action is for those.
func (c *checker) inBucket(bucket, action string) string {
	resource := "arn:" + c.caller.Partition + ":s3:::" + bucket
	if strings.HasSuffix(action, "Object") {
		return resource + "/*"
	}
	return resource
}
