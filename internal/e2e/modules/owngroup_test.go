package modules_test

import (
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
	"github.com/google/go-cmp/cmp/cmpopts"
	"github.com/hashicorp/hcl/v2"
	"github.com/hashicorp/hcl/v2/hclwrite"
	"go.yaml.in/yaml/v4"

	"github.com/strongroom/strongroom/internal/catalogue/feature"
	"github.com/strongroom/strongroom/internal/clusterdir"
	"github.com/strongroom/strongroom/internal/node"
	awsplatform "github.com/strongroom/strongroom/internal/platform/aws"
	"github.com/strongroom/strongroom/internal/platform/scalinggroup"
	"github.com/strongroom/strongroom/internal/testkit/docstest"
	"github.com/strongroom/strongroom/internal/testkit/must"
	"github.com/strongroom/strongroom/internal/testkit/terraform"
)

const (
	ownGroupPage   = "../../../docs/standalone/cloud.md"
	ownGroupSecret = "arn:aws:secretsmanager:eu-central-1:123456789012:secret:vault-tls-AbCdEf"
)

func ownGroupConfig(t *testing.T) string {
	return strings.ReplaceAll(docstest.Code(t, ownGroupPage, `group "aws"`), "SECRET", ownGroupSecret)
}

// directoryLikeOwnGroup returns what init writes for the names and networks of the page.
func directoryLikeOwnGroup() clusterdir.Draft {
	return must.Get(awsplatform.Platform().Draft(clusterdir.Settings{
		Cluster: "vault", Hostname: "vault.example.net", Nodes: 3,
		Answers: map[string][]string{
			"region": {"eu-central-1"}, "account": {"123456789012"}, "subnet": {"subnet-0aaa", "subnet-0bbb", "subnet-0ccc"},
			"network": {"10.1.0.0/16"}, "clients": {"10.0.0.0/8"}, "operators": {"10.8.0.0/24"},
		},
	}))
}

// ownGroupFacts is what up and modules/aws add to the arguments in a directory's main.tf.
var ownGroupFacts = docstest.WithKeys(`
variable "up" {
  default = {
    bootstrap = true, restore = false, threshold = 2, operator_revoked = [], tls_secret = "` + ownGroupSecret + `"
    key_holders = { alice = "AGE_KEY_OF_ALICE", bob = "AGE_KEY_OF_BOB", carol = "AGE_KEY_OF_CAROL" }
    provisioner = "AGE_KEY_OF_ALICE", backup_recipients = ["AGE_KEY_OF_BACKUPS"]
  }
}
locals { subnets = ["10.1.1.0/24", "10.1.2.0/24", "10.1.3.0/24"] }
output "text" { value = module.vault.text }
module "vault" {
  source = "../modules/node-config"
  cloud = {
    auth = "aws", auto_join = "provider=aws tag_key=strongroom tag_value=vault", max_bytes = 16384
    peers = local.subnets, load_balancers = local.subnets
    blocks  = "seal \"awskms\" {\nregion = \"eu-central-1\"\nkms_key_id = \"alias/vault\"\n}\nretire \"aws\" {}"
    store   = { type = "s3", options = { bucket = "vault-backups", region = "eu-central-1" } }
    secrets = { type = "aws_secrets_manager", prefix = "vault/", options = { region = "eu-central-1" } }
  }
`)

// configOfDirectory passes the arguments that init writes to the module that writes node.hcl.
func configOfDirectory(t *testing.T) string {
	root, problems := hclwrite.ParseConfig(directoryLikeOwnGroup().Files[scalinggroup.RootFile], "", hcl.InitialPos)
	if problems.HasErrors() {
		t.Fatal(problems)
	}
	arguments := root.Body().FirstMatchingBlock("module", []string{"vault"}).Body()
	variables := declared(t, "modules/node-config", "variable")
	for name := range arguments.Attributes() {
		if variables[name] == nil {
			arguments.RemoveAttribute(name)
		}
	}
	w := terraform.New(t, terraform.Terraform, "directory")
	w.Write("main.tf", ownGroupFacts+string(arguments.BuildTokens(nil).Bytes())+"}\n")
	w.Init()
	w.Run("apply", "-auto-approve")
	return w.Output("text")
}

func TestOwnGroupHasTheSettingsOfADirectory(t *testing.T) {
	want := checkForImage(t, configOfDirectory(t), feature.Current).Config
	got := checkForImage(t, ownGroupConfig(t), feature.Current).Config
	if t.Failed() {
		return
	}
	differences := []cmp.Option{
		// Only up can sign the CA with which a cluster issues its nodes' certificates.
		cmpopts.IgnoreFields(node.Config{}, "Group", "TLS.Issuer", "TLS.Fallback", "TLS.Cert", "TLS.Key"),
		cmpopts.IgnoreFields(node.Identity{}, "IssuesCertificates", "IssuerNames"),
		// These are only places.
		cmpopts.IgnoreFields(node.Operator{}, "CA"),
		cmpopts.IgnoreMapEntries(func(key, _ string) bool { return key == "prefix" }),
	}
	if diff := cmp.Diff(want, got, differences...); diff != "" {
		t.Errorf("(-directory +page):\n%s", diff)
	}
	if got.TLS.Cert != ownGroupSecret || got.TLS.Key != ownGroupSecret {
		t.Errorf("the node reads %+v", got.TLS)
	}
}

func TestPrometheusFindsAnOwnGroupAsItFindsADirectorys(t *testing.T) {
	discovery := docstest.Code(t, ownGroupPage, "ec2_sd_configs")
	if want := directoryLikeOwnGroup().Discovery; strings.TrimSpace(discovery) != strings.TrimSpace(want) {
		t.Errorf("the page has\n%s\nwant\n%s", discovery, want)
	}

	var config struct {
		Jobs []map[string]any `yaml:"scrape_configs"`
	}
	must.NoError(t, yaml.Unmarshal([]byte(docstest.Code(t, "../../../docs/operate/monitoring.md", "scrape_configs")), &config))
	for _, job := range config.Jobs {
		delete(job, "static_configs")
		must.NoError(t, yaml.Unmarshal([]byte(discovery), &job))
	}
	file := filepath.Join(t.TempDir(), "prometheus.yml")
	must.NoError(t, os.WriteFile(file, must.Get(yaml.Marshal(config)), 0o644))
	if out, err := exec.Command("promtool", "check", "config", "--syntax-only", file).CombinedOutput(); err != nil {
		t.Errorf("promtool: %v\n%s", err, out)
	}
}
