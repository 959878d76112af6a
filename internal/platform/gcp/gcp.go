// Package gcp is the platform for Google Cloud.
package gcp

import (
	_ "embed"
	"fmt"
	"slices"
	"strings"

	"github.com/strongroom/strongroom/internal/clusterdir"
	"github.com/strongroom/strongroom/internal/platform/gcp/gcpcheck"
	"github.com/strongroom/strongroom/internal/platform/preflight/account"
	"github.com/strongroom/strongroom/internal/platform/scalinggroup"
)

//go:embed main.tf.tmpl
var template string

// Platform returns the platform.
func Platform() scalinggroup.Cloud {
	const name = `[a-z][a-z0-9-]*`
	return scalinggroup.Cloud{
		Check: gcpcheck.Cloud(),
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
		OwnQuestions: []clusterdir.Question{
			scalinggroup.Ask(scalinggroup.AccountFlag, "Id of the project", `([a-z0-9.-]+:)?[a-z][a-z0-9-]{4,28}[a-z0-9]`, "prod-network-1"),
			scalinggroup.Ask(scalinggroup.RegionFlag, "Region", `[a-z]+-[a-z]+\d+`, "europe-west3"),
			scalinggroup.Ask(scalinggroup.SubnetFlag, "Name of the nodes' subnetwork", name, "vault"),
			{
				Flag: "proxy-subnet", Check: scalinggroup.Matches(name, "be a name, and not a URL"),
				Usage:  "`NAME` of the region's proxy-only subnetwork",
				Prompt: "Name of the region's proxy-only subnetwork",
			},
			scalinggroup.Ask(scalinggroup.DNSZoneFlag, "Name of the zone in Cloud DNS (none: you create the record)", name, "internal"),
		},
		Template:     template,
		CheckCluster: checkCluster,
		CheckHolder:  scalinggroup.Matches(`[\w-]+`, "consist of letters, digits, dashes and underscores"),
		Discovery:    discovery,
		Image: clusterdir.ImageDraft{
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
	checkForm := scalinggroup.Matches(`[a-z][a-z0-9-]{5,29}`, "begin with a letter and have 6 to 30 characters, such as vault-prod")
	return checkForm(name)
}

func discovery(root *scalinggroup.Root) string {
	config := "gce_sd_configs: # one entry for each zone; if their letters differ, correct them and delete the first line\n"
	region := root.Text("region")
	zones := []string{region + "-a", region + "-b", region + "-c"}
	if root.Has("zones") {
		zones = root.List("zones")
	}
	for _, zone := range zones {
		config += fmt.Sprintf("  - {project: %q, zone: %q, port: 9810, filter: %q}\n",
			root.Text("project"), zone, "name eq "+root.Text("name")+"-[a-z0-9]{4}")
	}
	return config
}
