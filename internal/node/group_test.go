package node

import (
	"errors"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
	"github.com/google/go-cmp/cmp/cmpopts"

	"github.com/strongroom/strongroom/internal/testkit/docstest"
)

var groupImage = Image{Server: "vault", ClusterPort: 8201}

// groupFile returns the manual's file for a group, after pairs of an old and a new text.
func groupFile(t *testing.T, edits ...string) []byte {
	t.Helper()
	text := docstest.Code(t, "../../docs/standalone/cloud.md", `group "aws"`)
	text = strings.ReplaceAll(text, "SECRET", "file:/etc/tls.pem")
	for edit := range slices.Chunk(edits, 2) {
		if !strings.Contains(text, edit[0]) {
			t.Fatalf("the file lacks %s", edit[0])
		}
		text = strings.Replace(text, edit[0], edit[1], 1)
	}
	return []byte(text)
}

func parseGroup(t *testing.T, edits ...string) *Config {
	t.Helper()
	c, err := Parse("node.hcl", groupFile(t, edits...), groupImage)
	if err != nil {
		t.Fatal(err)
	}
	return c
}

const (
	groupRegion = `region  = "eu-central-1"`
	groupSeal   = `seal "awskms" { kms_key_id = "alias/vault" }`
	groupSink   = `sink "s3" { bucket = "vault-backups" }`
	groupWall   = `firewall { api_clients = ["10.0.0.0/8"] }`
	groupCarol  = `share "carol" {`
)

func TestGroupDerivesTheSettingsOfEachCloud(t *testing.T) {
	const identity = "11111111-2222-3333-4444-555555555555"
	type derived struct {
		AutoJoin, Retire, Lock, Share string
		Balancers                     Networks
		Seal, ShareKeys               map[string]string
	}
	for name, c := range map[string]struct {
		edits []string
		want  derived
	}{
		"aws": {nil, derived{
			"provider=aws tag_key=strongroom tag_value=vault", "aws", "s3:vault-backups/bootstrap/vault/", "aws_secrets_manager",
			Networks{"10.1.1.0/24", "10.1.2.0/24", "10.1.3.0/24"},
			map[string]string{"kms_key_id": "alias/vault", "region": "eu-central-1"},
			map[string]string{"name": "vault/alice", "region": "eu-central-1"},
		}},
		"gcp": {[]string{
			`group "aws"`, `group "gcp"`, groupRegion, `project = "prod-1"`, `sink "s3"`, `sink "gcs"`,
			groupSeal, "seal \"gcpckms\" {\nregion = \"europe\"\nkey_ring = \"r\"\ncrypto_key = \"k\"\n}",
		}, derived{
			"provider=gce tag_value=vault", "gcp", "gcs:vault-backups/bootstrap/vault/", "gcp_secret_manager",
			Networks{"35.191.0.0/16", "130.211.0.0/22"},
			map[string]string{"project": "prod-1", "region": "europe", "key_ring": "r", "crypto_key": "k"},
			map[string]string{"name": "vault-alice", "project": "prod-1"},
		}},
		"azure": {[]string{
			`group "aws"`, `group "azure"`, groupRegion, "resource_group = \"rg\"\nvault_name = \"keys\"\nclient_id = \"" + identity + `"`,
			groupSink, "sink \"azblob\" {\naccount = \"store\"\ncontainer = \"backups\"\n}",
			groupSeal, "seal \"azurekeyvault\" {\ntenant_id = \"t\"\nkey_name = \"k\"\n}",
		}, derived{
			"provider=azure resource_group=rg vm_scale_set=vault client_id=" + identity, "azure",
			"azblob:store/backups/bootstrap/vault/", "azure_key_vault",
			Networks{"168.63.129.16/32"},
			map[string]string{"tenant_id": "t", "key_name": "k", "vault_name": "keys", "client_id": identity},
			map[string]string{"name": "vault-alice", "vault_name": "keys", "client_id": identity},
		}},
	} {
		config := parseGroup(t, c.edits...)
		share := config.Bootstrap.Shares[0].Sink
		got := derived{
			config.Join.AutoJoin, config.Retire[0].Type, config.Bootstrap.LockStore.Name(), share.Type,
			config.Firewall.LoadBalancers, config.Seal.Options, share.Options,
		}
		if diff := cmp.Diff(c.want, got); diff != "" {
			t.Errorf("%s (-want +got):\n%s", name, diff)
		}
	}
}

func TestWrittenSettingsReplaceTheDefaultsOfAGroup(t *testing.T) {
	c := parseGroup(t,
		groupWall, "firewall {\nstrict_egress = false\negress = [\"0.0.0.0/0\"]\nload_balancers = []\n}\nretire \"shutdown\" {}",
		groupSink, "sink \"s3\" {\nbucket = \"far\"\nregion = \"us-west-2\"\nprefix = \"all/\"\n}",
		`share "alice" {`, "threshold = 3\nshare \"alice\" {\nsink \"node\" {}\n", "\" }\n  share \"bob\"", "\"\n}\nshare \"bob\"")
	lock := c.Bootstrap.LockStore.Options
	got := []any{
		c.StrictEgress(), c.Firewall.LoadBalancers, c.Retires("aws"), c.Bootstrap.Threshold, c.Bootstrap.Shares[0].Sink.Type,
		lock["region"], lock["prefix"],
	}
	want := []any{false, Networks{}, false, 3, SinkOnNode, "us-west-2", "all/bootstrap/vault/"}
	if diff := cmp.Diff(want, got, cmpopts.EquateEmpty()); diff != "" {
		t.Errorf("(-want +got):\n%s", diff)
	}
}

// A restore reads only this block, and would otherwise look for the bucket in us-east-1.
func TestWorkstationFindsTheBackupsOfAGroup(t *testing.T) {
	block, err := ParseSnapshot("node.hcl", groupFile(t))
	if err != nil {
		t.Fatal(err)
	}
	if region := block.Sinks[0].Options["region"]; region != "eu-central-1" {
		t.Errorf("the region is %q", region)
	}
}

func TestGroupAdmitsOnlyOperatorsForARestore(t *testing.T) {
	c := parseGroup(t, groupWall, "firewall {\napi_clients = [\"172.16.0.0/12\"]\nhide_uninitialised = false\n}")
	c.Bootstrap = nil
	admitted := c.FirewallWithoutClients().APIClients
	if !c.Firewall.HideUninitialised || !slices.Equal(admitted, Networks{"10.8.0.0/24"}) {
		t.Errorf("hidden: %v, admitted: %v", c.Firewall.HideUninitialised, admitted)
	}
}

func TestMistakeInAGroupIsReportedOnceAtItsLine(t *testing.T) {
	for _, c := range []struct {
		edits         []string
		at, complaint string
	}{
		{[]string{`group "aws"`, `group "ec2"`}, "group", `unsupported cloud "ec2"`},
		{[]string{groupRegion, ""}, "group", "missing key region"},
		{[]string{"eu-central-1", "Frankfurt am Main"}, "region", "not a region"},
		{[]string{"10.1.2.0/24", "10.1.2.7/24"}, "subnets", "host bits"},
		{[]string{`["10.1.1.0/24", "10.1.2.0/24", "10.1.3.0/24"]`, "[]"}, "subnets", "subnets is empty"},
		{[]string{`name = "vault"`, `name = "my vault"`}, "cluster", "invalid cluster name"},
		{[]string{"vault.example.net:8200", "vault.example.net"}, "api_addr", "missing port"},
		{[]string{"vault-backups", "Backups"}, "sink", "invalid bucket name"},
		{[]string{"file:/etc/tls.pem", "tls.pem"}, "cert", "cert"},
		{[]string{groupCarol, "# " + groupCarol}, "bootstrap", "2 of 2 key holders would be required"},
		{[]string{"vault.example.net", "{{ GetPrivateIP }}"}, "bootstrap", "missing key nodes"},
		{[]string{groupSink, `sink "file" {}`}, "bootstrap", "no store for the lock"},
		{[]string{
			`group "aws"`, `group "azure"`, groupRegion, "resource_group = \"rg\"\nvault_name = \"keys\"", groupSeal, "",
			groupCarol, `share "carol.b" {`,
		}, "group", `a default that this block sets is invalid: name: invalid name "vault-carol.b"`},
	} {
		file := groupFile(t, c.edits...)
		_, err := Parse("node.hcl", file, groupImage)
		errs, _ := errors.AsType[ConfigErrors](err)
		if len(errs) != 1 {
			t.Errorf("%v: want one error, got %v", c.edits, err)
			continue
		}
		line := strings.TrimSpace(strings.Split(string(file), "\n")[errs[0].Line-1])
		if !strings.HasPrefix(line, c.at) || !strings.Contains(errs[0].Problem, c.complaint) || errs[0].Hint == "" {
			t.Errorf("%v: got %v at %q", c.edits, err, line)
		}
	}
}
