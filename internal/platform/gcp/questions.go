package gcp

import (
	"cmp"
	"fmt"
	"net/url"
	"path"
	"strings"

	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/clusterdir"
	"github.com/strongroom/strongroom/internal/platform/scalinggroup"
)

const (
	resourceName = `[a-z][a-z0-9-]*`
	regionCode   = `[a-z]+-[a-z]+\d+`
)

func questions() []scalinggroup.Question {
	clients := scalinggroup.AskClients()
	clients.Optional = true
	clients.Prompt += " (none: every machine of the network, through a proxy load balancer)"
	proxies := clusterdir.Question{
		Flag:    "proxy-subnet",
		Applies: func(s clusterdir.Settings) bool { return len(s.Answers[clients.Flag]) == 0 },
		Usage:   "`NAME` of the region's proxy-only subnetwork for a proxy load balancer, unless you limit the clients",
		Prompt:  "Name of the region's proxy-only subnetwork",
	}
	return []scalinggroup.Question{
		scalinggroup.Ask(scalinggroup.AccountFlag, "Id of the project", readProject),
		scalinggroup.Ask(scalinggroup.RegionFlag, "Region", readRegion),
		scalinggroup.Ask(scalinggroup.SubnetFlag, "Name of the nodes' subnetwork, or its path in a Shared VPC", readSubnetwork),
		scalinggroup.Ask(scalinggroup.DNSZoneFlag, "Name of the zone in Cloud DNS (none: you create the record)", readZone),
		clients,
		{Question: proxies, Read: readProxySubnetwork},
	}
}

// parsePath reads the path of a resource, its self link, or the link to its page in the console.
func parsePath(value string) map[string]string {
	link, err := url.Parse(value)
	if err != nil || link.Host != "console.cloud.google.com" {
		return scalinggroup.ParsePath(value, "projects", "regions")
	}
	return map[string]string{
		"projects":     link.Query().Get("project"),
		"regions":      scalinggroup.Find(link.Path, `.*/subnetworks/details/([^/]+)/.*`),
		"subnetworks":  scalinggroup.Find(link.Path, `.*/subnetworks/details/[^/]+/([^/]+).*`),
		"managedzones": scalinggroup.Find(link.Path, `.*/dns/zones/([^/]+).*`),
	}
}

func checkProject(id string) error {
	const hint = `"gcloud projects list" shows the ids, such as prod-network-1`
	switch {
	case scalinggroup.Is(`\d+`, id):
		return hints.With(fmt.Errorf("%s is the number of a project, and not its id", id), hint)
	case !scalinggroup.Is(`([a-z0-9.-]+:)?[a-z][a-z0-9-]{4,28}[a-z0-9]`, id):
		return hints.With(fmt.Errorf("%q is not the id of a project, which has 6 to 30 lower-case letters, digits and dashes", id), hint)
	}
	return nil
}

func readProject(_ clusterdir.Settings, value string) (string, error) {
	id := cmp.Or(parsePath(value)["projects"], value)
	return id, checkProject(id)
}

// readRegion also takes a line of the console's menu, such as "europe-west3 (Frankfurt)".
func readRegion(_ clusterdir.Settings, value string) (string, error) {
	written := strings.ToLower(cmp.Or(parsePath(value)["regions"], value))
	if region := scalinggroup.Find(written, `(`+regionCode+`)(?: ?\(.*\))?`); region != "" {
		return region, nil
	}
	if region := scalinggroup.Find(written, `(`+regionCode+`)-[a-z]`); region != "" {
		return "", hints.With(fmt.Errorf("%q is a zone", value), "write its region, "+region)
	}
	return "", hints.With(fmt.Errorf("%q is not the code of a region", value), "write it as europe-west3")
}

// inProject returns PROJECT/NAME. The project is that of the path, or else the given one.
func inProject(found map[string]string, otherwise, name string) (string, error) {
	project := found["projects"]
	if project == "" {
		return otherwise + "/" + name, nil
	}
	return project + "/" + name, checkProject(project)
}

// readSubnetwork returns PROJECT/NAME. The project differs from the cluster's in a Shared VPC.
func readSubnetwork(earlier clusterdir.Settings, value string) (string, error) {
	return readSubnetworkOf(earlier.Answer(scalinggroup.AccountFlag), earlier, value)
}

func readSubnetworkOf(project string, earlier clusterdir.Settings, value string) (string, error) {
	const hint = `write its name, or a link that "gcloud compute networks subnets list --uri" prints`
	found := parsePath(value)
	name := cmp.Or(found["subnetworks"], value)
	switch {
	case strings.Contains(value, "/global/networks/"):
		return "", hints.With(fmt.Errorf("%s is a network, and not one of its subnetworks", path.Base(value)), hint)
	case !scalinggroup.Is(resourceName, name):
		return "", hints.With(fmt.Errorf("%q is neither the name nor the path of a subnetwork", value), hint)
	}
	if err := scalinggroup.SameAs(scalinggroup.RegionFlag, earlier.Answer(scalinggroup.RegionFlag), "region", found["regions"]); err != nil {
		return "", err
	}
	return inProject(found, project, name)
}

// readProxySubnetwork returns only the name, because both subnetworks are in one network.
func readProxySubnetwork(earlier clusterdir.Settings, value string) (string, error) {
	nodesProject, nodesName, _ := strings.Cut(earlier.Answer(scalinggroup.SubnetFlag), "/")
	proxies, err := readSubnetworkOf(nodesProject, earlier, value)
	project, name, _ := strings.Cut(proxies, "/")
	switch {
	case err != nil:
		return "", err
	case nodesProject != "" && project != nodesProject:
		return "", hints.With(fmt.Errorf("it is in the project %s, but the nodes' subnetwork is in %s", project, nodesProject),
			"in a Shared VPC, write the nodes' subnetwork as a path too")
	case name == nodesName:
		return "", hints.With(fmt.Errorf("%s is the nodes' subnetwork, and a proxy-only subnetwork cannot contain machines", name),
			"name the subnetwork with the purpose REGIONAL_MANAGED_PROXY")
	}
	return name, nil
}

// readZone returns PROJECT/NAME.
func readZone(earlier clusterdir.Settings, value string) (string, error) {
	const hint = `"gcloud dns managed-zones list" shows the names`
	found := parsePath(value)
	name := cmp.Or(found["managedzones"], value)
	switch {
	case scalinggroup.Is(`[\w-]+(\.[\w-]*)+`, name):
		return "", hints.With(fmt.Errorf("%q is a domain, which several managed zones can have", name), hint)
	case !scalinggroup.Is(resourceName, name):
		return "", hints.With(fmt.Errorf("%q is neither the name nor the path of a managed zone", value), hint)
	}
	return inProject(found, earlier.Answer(scalinggroup.AccountFlag), name)
}

func checkCluster(name string) error {
	if strings.HasPrefix(name, "goog") || strings.Contains(name, "google") {
		return fmt.Errorf(`%q must not contain "google" or begin with "goog", because Cloud Storage refuses such a bucket`, name)
	}
	checkForm := scalinggroup.Matches(`[a-z][a-z0-9-]{5,29}`, "begin with a letter and have 6 to 30 characters, such as vault-prod")
	return checkForm(name)
}
