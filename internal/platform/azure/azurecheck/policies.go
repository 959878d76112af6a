package azurecheck

import (
	"context"
	"fmt"
	"maps"
	"path"
	"strings"
)

type object = map[string]any

// outline contains the settings of one of the module's resources that policies commonly restrict.
type outline struct {
	kind, version string
	content       object
}

func (c *checker) outlines() []outline {
	replication := "Standard_LRS"
	if len(c.Zones) > 0 {
		replication = "Standard_ZRS"
	}
	security := object{"securityType": "TrustedLaunch", "uefiSettings": object{"vTpmEnabled": true, "secureBootEnabled": c.SecureBoot}}
	if c.EncryptionAtHost {
		security["encryptionAtHost"] = true
	}
	all := []outline{
		{"Microsoft.Compute/virtualMachineScaleSets", computeVersion, object{
			"sku": object{"name": c.VMSize}, "zones": c.Zones,
			"properties": object{"virtualMachineProfile": object{"securityProfile": security}},
		}},
		{"Microsoft.KeyVault/vaults", keyVaultVersion, object{"properties": object{
			"enableRbacAuthorization": true, "enablePurgeProtection": true, "enableSoftDelete": true, "publicNetworkAccess": "Enabled",
		}}},
		{"Microsoft.Storage/storageAccounts", "2023-05-01", object{
			"kind": "StorageV2", "sku": object{"name": replication},
			"properties": object{
				"allowBlobPublicAccess": false, "allowSharedKeyAccess": true, "publicNetworkAccess": "Enabled",
				"supportsHttpsTrafficOnly": true, "minimumTlsVersion": "TLS1_2",
			},
		}},
		{"Microsoft.Network/loadBalancers", networkVersion, object{"sku": object{"name": "Standard"}}},
	}
	if c.s.Store != "" { // Its key vault and its storage account are at least as strict as the module's.
		all = append(all, outline{"Microsoft.Compute/galleries", galleryVersion, object{}})
	}
	return all
}

type evaluation struct {
	EvaluationResult  string
	PolicyInfo        struct{ PolicyAssignmentID string }
	EvaluationDetails struct {
		EvaluatedExpressions []struct {
			Path            string
			ExpressionValue any
		}
	}
}

const policyCheck = "Azure Policy"

func (c *checker) checkPolicies(ctx context.Context) {
	before := len(c.s.Findings)
	for _, o := range c.outlines() {
		maps.Copy(o.content, object{"type": o.kind, "location": c.location, "tags": c.Tags})
		input := object{"resourceDetails": object{"resourceContent": o.content, "apiVersion": o.version}}
		var answer struct {
			ContentEvaluationResult struct{ PolicyEvaluations []evaluation }
		}
		if err := c.s.JSON(ctx, c.address(c.group()+policyPath, policyVersion), input, &answer); err != nil {
			c.s.ReadError(policyCheck, err, "access to Microsoft.PolicyInsights/checkPolicyRestrictions")
			return
		}
		for _, e := range answer.ContentEvaluationResult.PolicyEvaluations {
			if e.EvaluationResult == "NonCompliant" {
				c.reportObjection(o.kind, e)
			}
		}
	}
	if len(c.s.Findings) == before {
		c.s.Pass(policyCheck, "no assignment objects to the scale set, the key vault, the storage account or the load balancer")
	}
}

// reportObjection records a failure only if the policy has read no field that the outline leaves out.
func (c *checker) reportObjection(kind string, e evaluation) {
	const remedy = "change the variables to meet the policy, or ask its owner to exempt the resource group"
	var fields []string
	certain := len(e.EvaluationDetails.EvaluatedExpressions) > 0
	for _, expression := range e.EvaluationDetails.EvaluatedExpressions {
		fields = append(fields, expression.Path)
		if expression.ExpressionValue == nil && !strings.HasPrefix(expression.Path, "tags") {
			certain = false
		}
	}
	cause := fmt.Errorf("the assignment %s objects to the fields %v of %s", path.Base(e.PolicyInfo.PolicyAssignmentID), fields, kind)
	if certain {
		c.s.Fail(policyCheck, cause, remedy)
		return
	}
	c.s.Unknown(policyCheck, cause, `compare the policy with "terraform plan", because the check does not send all of these fields`)
}
