package main

import (
	"cmp"
	"maps"
	"slices"
	"strings"
	"testing"

	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/clusterdir"
)

const (
	testSubscription  = "0a1b2c3d-0000-0000-0000-00000000000f"
	otherSubscription = "11111111-0000-0000-0000-000000000000"
)

var soundAnswers = map[string]map[string][]string{
	"aws":    {"account": {"123456789012"}, "region": {"eu-central-1"}, "subnet": {"subnet-0a", "subnet-0b", "subnet-0c"}},
	"google": {"account": {"prod-1"}, "region": {"europe-west3"}, "subnet": {"vault"}, "proxy-subnet": {"proxies"}},
	"azure":  {"account": {testSubscription}, "resource-group": {"vault"}, "subnet": {"network/main/nodes"}},
}

func cloudNamed(name string) clusterdir.Platform {
	all := platforms()
	return all[slices.IndexFunc(all, func(p clusterdir.Platform) bool { return p.Name() == name })]
}

// draftRoot returns the words of the main.tf that init writes if some answers replace the sound ones.
func draftRoot(cloud string, changes map[string][]string) (string, error) {
	platform := cloudNamed(cloud)
	s := clusterdir.Settings{Hostname: "vault.example.net", Nodes: 3, Answers: maps.Clone(soundAnswers[cloud])}
	maps.Copy(s.Answers, changes)
	s.Cluster = cmp.Or(s.Answer("cluster"), "vault-prod")
	for _, q := range platform.Questions() {
		for _, value := range s.Answers[q.Flag] {
			if err := q.Check(value); err != nil {
				return "", err
			}
		}
	}
	draft, err := platform.Draft(s)
	return strings.Join(strings.Fields(string(draft.Files["main.tf"])), " "), err
}

func azureID(subscription, resource string) string {
	return "/subscriptions/" + subscription + "/resourceGroups/network/providers/Microsoft.Network/" + resource
}

type cloudAnswer struct{ cloud, flag, value, want string }

func (a cloudAnswer) changes() map[string][]string { return map[string][]string{a.flag: {a.value}} }

func TestInitTakesValuesAsCloudsPrintThem(t *testing.T) {
	const awsAccount = `allowed_account_ids = ["012345678901"]`
	const awsSubnet = `subnet_ids = ["subnet-0123abcd"]`
	const awsZone = `{ zone_id = "Z0123ABC" }`
	const sharedVPC = `network_project = "host-1" subnetwork = "nodes"`
	const azureSubnet = `resource_group_name = "network" virtual_network_name = "hub" name = "a"`
	const portal = "https://portal.azure.com/#@example.net/resource"
	azureZone := azureID(testSubscription, "privateDnsZones/example.net")
	for _, a := range []cloudAnswer{
		{"aws", "account", "0123-4567-8901", awsAccount},
		{"aws", "account", `"012345678901"`, awsAccount},
		{"aws", "account", "arn:aws:sts::012345678901:assumed-role/Admin/alice", awsAccount},
		{"aws", "account", "https://012345678901.signin.aws.amazon.com/console", awsAccount},
		{"aws", "region", "US East (N. Virginia) us-east-1", `region = "us-east-1"`},
		{"aws", "region", "us-gov-west-1", `region = "us-gov-west-1"`},
		{"aws", "subnet", "arn:aws:ec2:eu-central-1:999999999999:subnet/subnet-0123abcd", awsSubnet},
		{"aws", "subnet", "subnet-0123abcd (prod-subnet-a)", awsSubnet},
		{"aws", "subnet", "subnet-0123abcd / subnet-a", awsSubnet},
		{"aws", "subnet", "https://console.aws.amazon.com/vpcconsole/home?region=eu-central-1#SubnetDetails:subnetId=subnet-0123abcd", awsSubnet},
		{"aws", "dns-zone", "/hostedzone/Z0123ABC", awsZone},
		{"aws", "dns-zone", "arn:aws:route53:::hostedzone/Z0123ABC", awsZone},

		{"google", "account", "projects/prod-2", ` project = "prod-2" region = "europe-west3" subnetwork = "vault"`},
		{"google", "account", "https://console.cloud.google.com/home/dashboard?project=prod-2", ` project = "prod-2"`},
		{"google", "account", "google-trial", `bucket_name = "vault-prod-backups-`},
		{"google", "region", "us-east1 (South Carolina)", `region = "us-east1"`},
		{"google", "region", "https://www.googleapis.com/compute/v1/projects/prod-1/regions/us-east1", `region = "us-east1"`},
		{"google", "subnet", "projects/host-1/regions/europe-west3/subnetworks/nodes", sharedVPC},
		{"google", "subnet", "https://www.googleapis.com/compute/v1/projects/host-1/regions/europe-west3/subnetworks/nodes", sharedVPC},
		{"google", "subnet", "https://console.cloud.google.com/networking/subnetworks/details/europe-west3/nodes?project=host-1", sharedVPC},
		{"google", "subnet", "projects/prod-1/regions/europe-west3/subnetworks/nodes", `"europe-west3" subnetwork = "nodes"`},
		{"google", "subnet", "regions/europe-west3/subnetworks/nodes", `"europe-west3" subnetwork = "nodes"`},
		{"google", "proxy-subnet", "projects/prod-1/regions/europe-west3/subnetworks/envoy", `proxy_subnetwork = "envoy"`},
		{"google", "dns-zone", "internal", `{ zone = "internal" }`},
		{"google", "dns-zone", "projects/host-1/managedZones/internal", `{ zone = "internal", project = "host-1" }`},

		{"azure", "account", strings.ToUpper(testSubscription), `subscription_id = "` + testSubscription},
		{"azure", "account", "/subscriptions/" + otherSubscription, `subscription_id = "` + otherSubscription},
		{"azure", "resource-group", "/subscriptions/" + testSubscription + "/resourcegroups/Tresor", `resource_group = "Tresor"`},
		{"azure", "resource-group", portal + "/subscriptions/" + testSubscription + "/resourceGroups/Schl%C3%BCssel/overview", `= "Schlüssel"`},
		{"azure", "subnet", azureID(strings.ToUpper(testSubscription), "virtualNetworks/hub/subnets/a"), azureSubnet},
		{"azure", "dns-zone", portal + azureZone + "/overview", `zone_id = "` + azureZone + `"`},
		{"azure", "dns-zone", azureID(testSubscription, "privateDnsZones/Vault.example.net"), `Zones/vault.example.net"`},
	} {
		root, err := draftRoot(a.cloud, a.changes())
		if err != nil || !strings.Contains(root, a.want) {
			t.Errorf("%v: got %v\n%s", a, err, root)
		}
	}
}

func TestInitSaysWhyItRefusesAValueOfACloud(t *testing.T) {
	for _, a := range []cloudAnswer{
		{"aws", "account", "12345678901", "has 11 digits"},
		{"aws", "account", "acme-prod", "does not contain the id"},
		{"aws", "region", "eu-central-1a", "write its region, eu-central-1"},
		{"aws", "region", "Frankfurt", "not the code of a region"},
		{"aws", "subnet", "vpc-0123abcd", "is a VPC"},
		{"aws", "subnet", "prod-subnet-a", "does not contain the id"},
		{"aws", "subnet", "subnet-0a\tsubnet-0b", "names 2 subnets"},
		{"aws", "subnet", "arn:aws:ec2:us-east-1:123456789012:subnet/subnet-0a", "--subnet: it is in the region us-east-1"},
		{"aws", "dns-zone", "example.net.", "is a domain"},
		{"aws", "cluster", "internal-vault", "AWS reserves"},
		{"aws", "network", "10.1.2.0/16", "write 10.1.0.0/16"},
		{"aws", "network", "0.0.0.0/0", "every address"},
		{"aws", "operators", "https://vpn.example.net", "neither a network nor an address"},

		{"google", "account", "123456789012", "the number of a project"},
		{"google", "account", "My First Project", "not the id of a project"},
		{"google", "region", "europe-west3-a", "write its region, europe-west3"},
		{"google", "subnet", "projects/host-1/global/networks/prod", "prod is a network"},
		{"google", "subnet", "projects/123456/regions/europe-west3/subnetworks/a", "the number of a project"},
		{"google", "subnet", "projects/host-1/regions/us-east1/subnetworks/a", "in the region us-east1"},
		{"google", "proxy-subnet", "vault", "is the nodes' subnetwork"},
		{"google", "proxy-subnet", "projects/host-1/regions/europe-west3/subnetworks/a", "in the project host-1"},
		{"google", "dns-zone", "example.net.", "is a domain"},

		{"azure", "account", "Pay-As-You-Go", "not the id of a subscription"},
		{"azure", "resource-group", "/subscriptions/" + otherSubscription + "/resourceGroups/a", "in the subscription " + otherSubscription},
		{"azure", "subnet", "nodes", "with its virtual network"},
		{"azure", "subnet", azureID(testSubscription, "virtualNetworks/hub"), "hub is a virtual network"},
		{"azure", "subnet", azureID(otherSubscription, "virtualNetworks/hub/subnets/a"), "in the subscription " + otherSubscription},
		{"azure", "subnet", "network/main/GatewaySubnet", "reserved"},
		{"azure", "dns-zone", "example.net", "not the id of a private DNS zone"},
		{"azure", "dns-zone", azureID(testSubscription, "dnszones/example.net"), "is a public DNS zone"},
		{"azure", "dns-zone", azureID(testSubscription, "privateDnsZones/ample.net"), "--dns-zone: the name vault.example.net does not lie in"},
		{"azure", "dns-zone", azureID(otherSubscription, "privateDnsZones/example.net"), "in another subscription"},
		{"azure", "cluster", "vault--prod", "two dashes"},
	} {
		if _, err := draftRoot(a.cloud, a.changes()); !strings.Contains(hints.Render(err), a.want) {
			t.Errorf("%v: got %v", a, err)
		}
	}
}

func TestInitLimitsTheClientsOnGCP(t *testing.T) {
	root, err := draftRoot("google", map[string][]string{"clients": {"10.2.0.0/16"}, "proxy-subnet": nil})
	if err != nil || !strings.Contains(root, `clients = ["10.2.0.0/16"]`) || strings.Contains(root, "proxy_subnetwork") {
		t.Errorf("got %v\n%s", err, root)
	}
}

func TestInitRefusesOneSubnetInTwoForms(t *testing.T) {
	_, err := draftRoot("aws", map[string][]string{"subnet": {"subnet-0a", "subnet-0b", "arn:aws:ec2:eu-central-1:123456789012:subnet/subnet-0a"}})
	if !strings.Contains(hints.Render(err), "--subnet: subnet-0a is named more than once") {
		t.Errorf("got %v", err)
	}
}

func TestTerminalComparesAValueWithTheEarlierAnswersAtOnce(t *testing.T) {
	questions := cloudNamed("aws").Questions()
	subnet := questions[slices.IndexFunc(questions, func(q clusterdir.Question) bool { return q.Flag == "subnet" })]
	earlier := clusterdir.Settings{Answers: map[string][]string{"region": {"Europe (Frankfurt) eu-central-1"}}}
	for region, fits := range map[string]bool{"eu-central-1": true, "us-east-1": false} {
		if err := subnet.Fits(earlier, "arn:aws:ec2:"+region+":123456789012:subnet/subnet-0a"); (err == nil) != fits {
			t.Errorf("%s: got %v", region, err)
		}
	}
}
