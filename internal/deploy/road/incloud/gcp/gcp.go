// Package gcp is the platform for Google Cloud.
package gcp

import (
	_ "embed"
	"fmt"
	"slices"
	"strings"

	"github.com/strongroom/strongroom/internal/deploy/firstcontact/account"
	check "github.com/strongroom/strongroom/internal/deploy/firstcontact/gcp"
	"github.com/strongroom/strongroom/internal/deploy/road"
	"github.com/strongroom/strongroom/internal/deploy/road/incloud"
)

//go:embed main.tf.tmpl
var template string

// Platform returns the platform.
func Platform() incloud.Cloud {
	const name = `[a-z][a-z0-9-]*`
	return incloud.Cloud{
		Check: check.Cloud(),
		Permissions: slices.Concat(
			account.Prefixed("storage.objects.", "create get delete list"),
			account.Prefixed("cloudkms.cryptoKeyVersions.", "useToEncrypt useToDecrypt"),
			[]string{"secretmanager.versions.add", "compute.instances.get", "compute.instanceGroupManagers.update"},
		),
		Program: "gcloud",
		Precious: []string{
			"google_compute_region_instance_group_manager", "google_kms_crypto_key", "google_kms_key_ring",
			"google_secret_manager_secret", "google_service_account", "google_storage_bucket",
		},
		OwnQuestions: []road.Question{
			incloud.Ask(incloud.AccountFlag, "Id of the project", `([a-z0-9.-]+:)?[a-z][a-z0-9-]{4,28}[a-z0-9]`, "prod-network-1"),
			incloud.Ask(incloud.RegionFlag, "Region", `[a-z]+-[a-z]+\d+`, "europe-west3"),
			incloud.Ask(incloud.SubnetFlag, "Name of the nodes' subnetwork", name, "vault"),
			{
				Flag: "proxy-subnet", Check: incloud.Matches(name, "be a name, and not a URL"),
				Usage:  "`NAME` of the region's proxy-only subnetwork",
				Prompt: "Name of the region's proxy-only subnetwork",
			},
			incloud.Ask(incloud.DNSZoneFlag, "Name of the zone in Cloud DNS (none: you create the record)", name, "internal"),
		},
		Template:     template,
		CheckCluster: checkCluster,
		CheckHolder:  incloud.Matches(`[\w-]+`, "consist of letters, digits, dashes and underscores"),
		Discovery:    discovery,
		Image: road.ImageDraft{
			Formats: []string{"raw.tar.gz"}, SecureBoot: true,
			Parameters: map[string]string{"ntp_source": "server metadata.google.internal iburst"},
		},
		Account: open,
	}
}

func checkCluster(name string) error {
	if strings.HasPrefix(name, "goog") || strings.Contains(name, "google") {
		return fmt.Errorf(`%q must not contain "google" or begin with "goog", because Cloud Storage refuses such a bucket`, name)
	}
	checkForm := incloud.Matches(`[a-z][a-z0-9-]{5,29}`, "begin with a letter and have 6 to 30 characters, such as vault-prod")
	return checkForm(name)
}

func discovery(s road.Settings) string {
	config := "gce_sd_configs: # one entry for each zone of the region; correct their letters if they differ\n"
	for _, zone := range []string{"-a", "-b", "-c"} {
		config += fmt.Sprintf("  - {project: %q, zone: %q, port: 9810, filter: %q}\n",
			s.Answer(incloud.AccountFlag), s.Answer(incloud.RegionFlag)+zone, "name eq "+s.Cluster+"-[a-z0-9]{4}")
	}
	return config
}
