package derived

import (
	"strings"
	"testing"

	"github.com/strongroom/strongroom/internal/testkit/must"
)

func TestEachJobOfACloudNamesItsClusterAndNodes(t *testing.T) {
	for discovery, label := range map[string]string{
		"ec2_sd_configs:\n  - port: 9810\n":                   "__meta_ec2_instance_id",
		"azure_sd_configs:\n  - port: 9810\n":                 "__meta_azure_machine_name",
		"gce_sd_configs: # for each zone\n  - {port: 9810}\n": "__meta_gce_instance_name",
	} {
		jobs := string(must.Get(Facts{Cluster: "prod", Discovery: discovery}.Monitoring())[prometheusFile])
		for _, want := range []string{"{target_label: node, source_labels: [" + label + "]}", `{target_label: cluster, replacement: "prod"}`} {
			if strings.Count(jobs, want) != 3 {
				t.Errorf("not all three jobs contain %s:\n%s", want, jobs)
			}
		}
	}
}
