//go:build slow

package modules_test

import (
	"cmp"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/strongroom/strongroom/internal/clusterdir"
	awsplatform "github.com/strongroom/strongroom/internal/platform/aws"
	azureplatform "github.com/strongroom/strongroom/internal/platform/azure"
	"github.com/strongroom/strongroom/internal/platform/gcp"
	"github.com/strongroom/strongroom/internal/platform/scalinggroup"
	"github.com/strongroom/strongroom/internal/testkit/must"
	"github.com/strongroom/strongroom/internal/testkit/terraform"
	"github.com/strongroom/strongroom/modules"
)

// writtenRoot validates what init writes for some answers. It returns nil in the run that only starts the isolated run.
func (c mockedCloud) writtenRoot(t *testing.T, platform scalinggroup.Cloud, answers map[string]string) *terraform.Workspace {
	w := c.workspace(t, terraform.Terraform, "written")
	if w == nil {
		return nil
	}
	settings := clusterdir.Settings{Cluster: "vault-prod", Hostname: "vault.example.net", Nodes: 3, Answers: map[string][]string{}}
	for _, q := range platform.Questions() {
		if q.Applies != nil && !q.Applies(settings) {
			continue
		}
		answer := cmp.Or(answers[q.Flag], "10.0.0.0/8")
		must.NoError(t, q.Check(answer))
		settings.Answers[q.Flag] = []string{answer}
	}
	w.Write(scalinggroup.RootFile, string(must.Get(platform.Draft(settings)).Files[scalinggroup.RootFile]))
	w.Run("fmt", "-check", "-diff")
	must.NoError(t, os.CopyFS(filepath.Join(w.Dir, "out", "modules"), modules.Files))
	c.adapt(w)
	w.Init("-backend=false")
	if out := w.Run("validate"); strings.Contains(out, "Warning") {
		t.Error(out)
	}
	return w
}

// planRoot checks the node.hcl of a written root, and returns its scripts.
func (c mockedCloud) planRoot(t *testing.T, w *terraform.Workspace, image, secret string) (add, remove string) {
	mocks, _, _ := strings.Cut(read(w, "../../modules/"+c.name+"/tests/plan.tftest.hcl"), "\nvariables {")
	w.Write("cluster.tftest.hcl", mocks+`run "new" { command = plan }`)
	w.Write("terraform.tfvars", fmt.Sprintf("up = { image = %q, tls_secret = %q, bootstrap = true, restore = false, "+
		"threshold = 2, key_holders = { alice = %s, carol = %s }, provisioner = %[4]s, backup_recipients = [%s], operator_revoked = [] }",
		image, secret, alice, carol, bob))
	plans, failures := runTests(w)
	if failures != "" {
		t.Fatal(failures)
	}
	outputs := plans["new"].Outputs["vault"].After.(map[string]any)
	checkProtections(t, outputs["node_config"].(string))
	return outputs["add"].(string), outputs["remove"].(string)
}

func checkProtections(t *testing.T, config string) {
	t.Helper()
	checkNodeConfig(t, config)
	for _, want := range []string{`issuer "cluster"`, "fallback", "operator {", "strict_egress", "hide_uninitialised", "snapshot", "seal", "keep_on_node"} {
		if !strings.Contains(config, want) {
			t.Errorf("node.hcl lacks %s:\n%s", want, config)
		}
	}
}

// expectScript runs a script for each answer of the cloud's program, which the function contains as %s.
func expectScript(t *testing.T, script, program, function string, results map[string]string) {
	t.Helper()
	results["exit 1"] = "failed"
	for answer, want := range results {
		if got := runScript(t, script, program, fmt.Sprintf(function, answer)); got != want {
			t.Errorf("after %q: got %q, want %q from\n%s", answer, got, want, script)
		}
	}
}

func TestWrittenRootForAWSIsValid(t *testing.T) {
	mockedCloud{"aws", "aws", func(*terraform.Workspace) {}}.writtenRoot(t, awsplatform.Platform(), map[string]string{
		"account": "123456789012", "region": "eu-central-1", "subnet": "subnet-0a11", "dns-zone": "Z1",
	})
}

func TestWrittenRootForGoogleIsValid(t *testing.T) {
	w := google.writtenRoot(t, gcp.Platform(), map[string]string{
		"account": "prod-1", "region": "europe-west3", "dns-zone": "projects/host-1/managedZones/internal",
		"subnet": "projects/host-1/regions/europe-west3/subnetworks/vault",
	})
	if w == nil {
		return
	}
	add, remove := google.planRoot(t, w, "projects/prod-1/global/images/vault", "projects/prod-1/secrets/vault-prod-up-a-tls")
	expectScript(t, add, "gcloud", `case $4 in describe) %s ;; *) echo "$4 $7" ;; esac`, map[string]string{"echo 3": "resize 4", "echo 5": ""})
	expectScript(t, remove, "gcloud", `case $6 in --filter=id=4711-0815) %s ;; *) echo "$4 ${11}" ;; esac`,
		map[string]string{"echo vault-x7": "delete-instances vault-x7", "true": ""})
}

func TestWrittenRootForAzureIsValid(t *testing.T) {
	const subscription = "00000000-0000-0000-0000-000000000000"
	const group = "/subscriptions/" + subscription + "/resourceGroups/vault/providers/Microsoft."
	w := azure.writtenRoot(t, azureplatform.Platform(), map[string]string{
		"account": subscription, "resource-group": "vault", "subnet": "network/prod/vault", "dns-zone": group + "Network/privateDnsZones/example.net",
	})
	if w == nil {
		return
	}
	add, remove := azure.planRoot(t, w, group+"Compute/galleries/g/images/i/versions/1.0.7", "https://strongrooma.vault.azure.net/secrets/tls")
	const az = `case "$2 $4" in show* | list*"'4711-0815'"*) %s ;; *) echo "$2 $4" ;; esac`
	expectScript(t, add, "az", az, map[string]string{"echo 3": "scale 4", "echo 5": ""})
	expectScript(t, remove, "az", az, map[string]string{"echo 7": "delete-instances 7", "true": ""})
}
