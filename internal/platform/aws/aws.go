// Package aws is the platform for Amazon Web Services.
package aws

import (
	_ "embed"
	"fmt"
	"slices"

	"github.com/strongroom/strongroom/internal/clusterdir"
	"github.com/strongroom/strongroom/internal/platform/aws/awscheck"
	"github.com/strongroom/strongroom/internal/platform/preflight/account"
	"github.com/strongroom/strongroom/internal/platform/scalinggroup"
)

//go:embed main.tf.tmpl
var template string

const discovery = `ec2_sd_configs:
  - region: %q
    port: 9810
    filters:
      - {name: "tag:strongroom", values: [%q]}
      - {name: instance-state-name, values: [running]}
`

// Platform returns the platform.
func Platform() scalinggroup.Cloud {
	subnets := scalinggroup.Ask(scalinggroup.SubnetFlag, "Private subnets in three zones", `subnet-[0-9a-f]+`, "subnet-0123456789abcdef0")
	subnets.Repeated = true
	return scalinggroup.Cloud{
		Check: awscheck.Cloud(),
		Permissions: slices.Concat(
			account.Prefixed("secretsmanager:", "CreateSecret PutSecretValue"),
			account.Prefixed("s3:", "GetObject PutObject DeleteObject"),
			account.Prefixed("kms:", "Encrypt Decrypt"),
			account.Prefixed("autoscaling:", "TerminateInstanceInAutoScalingGroup CompleteLifecycleAction"),
		),
		Program:  "aws",
		Precious: []string{"aws_autoscaling_group", "aws_iam_role", "aws_kms_key", "aws_s3_bucket"},
		OwnQuestions: []clusterdir.Question{
			scalinggroup.Ask(scalinggroup.AccountFlag, "Id of the AWS account", `\d{12}`, "123456789012"),
			scalinggroup.Ask(scalinggroup.RegionFlag, "Region", `[a-z]+(-[a-z]+)+-\d+`, "eu-central-1"),
			subnets,
			scalinggroup.Ask(scalinggroup.DNSZoneFlag, "Id of the Route 53 zone (none: you create the record)", `[A-Z0-9]+`, "Z0123456789ABC"),
			scalinggroup.AskClients(),
		},
		Template:     template,
		CheckCluster: scalinggroup.Matches(`[a-z0-9-]{3,32}`, "have 3 to 32 lower-case letters, digits and dashes"),
		CheckHolder:  scalinggroup.Matches(`[\w.-]+`, "consist of letters, digits, dots, dashes and underscores"),
		Discovery: func(root *scalinggroup.Root) string {
			return fmt.Sprintf(discovery, root.Text("aws.region"), root.Text("name"))
		},
		Image: clusterdir.ImageDraft{
			Formats: []string{"raw"}, SecureBoot: true,
			Parameters: map[string]string{"ntp_source": "server 169.254.169.123 prefer iburst"},
		},
		Account: open,
	}
}
