// Package gcpcheck checks a project of Google Cloud.
package gcpcheck

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net/http"
	"regexp"
	"strings"

	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/platform/preflight/account"
)

const (
	computeAPI  = "https://compute.googleapis.com/compute/v1/projects/"
	projectsAPI = "https://cloudresourcemanager.googleapis.com/v1/projects/"
	usageAPI    = "https://serviceusage.googleapis.com/v1/projects/"
	bucketsAPI  = "https://storage.googleapis.com/storage/v1/b/"
	dnsAPI      = "https://dns.googleapis.com/dns/v1/projects/"
	keysAPI     = "https://cloudkms.googleapis.com/v1/"
)

// Cloud returns the check.
func Cloud() account.Cloud {
	return account.Cloud{
		Name: "google", Aliases: []string{"gcp"}, Title: "a Google Cloud project", Example: "--var project=prod-1 --var bucket=images",
		Harmless: harmless, Module: modulePermissions,
		New: func() account.Checker {
			return &checker{Cluster: account.DefaultCluster(), MachineType: "n2-standard-2", DiskType: "pd-balanced", Clients: []string{}}
		},
	}
}

func harmless(r *http.Request, _ []byte) bool {
	if r.Method == http.MethodPost {
		return strings.HasSuffix(r.URL.Path, ":testIamPermissions") || strings.HasSuffix(r.URL.Path, ":getEffectiveOrgPolicy")
	}
	return r.Method == http.MethodGet || r.Method == http.MethodHead
}

type checker struct {
	account.Cluster
	Project         string   `json:"project"`
	Region          string   `json:"region"`
	Zones           []string `json:"zones"`
	Image           string   `json:"image"`
	MachineType     string   `json:"machine_type"`
	DiskType        string   `json:"disk_type"`
	SecureBoot      bool     `json:"secure_boot"`
	Subnetwork      string   `json:"subnetwork"`
	ProxySubnetwork string   `json:"proxy_subnetwork"`
	Clients         []string `json:"clients"`
	NetworkProject  string   `json:"network_project"`
	ExistingKey     struct {
		ID string `json:"id"`
	} `json:"existing_key"`
	DNSRecord struct {
		Zone    string `json:"zone"`
		Project string `json:"project"`
	} `json:"dns_record"`
	// Bucket is the attribute of the post-processor.
	Bucket string `json:"bucket"`

	s *account.Session
}

func (c *checker) Validate(scope account.Scope) error {
	const project, name = `[a-z0-9][a-z0-9.:-]+`, `[a-z][a-z0-9-]*`
	errs := []error{
		c.Cluster.Validate(scope),
		account.Required("project", c.Project, project, "prod-1"),
		account.Optional("network_project", c.NetworkProject, project, "network-1"),
		account.Optional("dns_record.project", c.DNSRecord.Project, project, "network-1"),
		account.Required("machine_type", c.MachineType, name, "n2-standard-2"),
		account.Optional("dns_record.zone", c.DNSRecord.Zone, name, "internal"),
		account.Optional("subnetwork", c.Subnetwork, name, "vault"),
		account.Optional("proxy_subnetwork", c.ProxySubnetwork, name, "proxies"),
		account.Optional("bucket", c.Bucket, `[\w.-]+`, "images"),
		account.Optional("image", c.Image, imageName.String(), "projects/prod-1/global/images/vault"),
		account.Optional("existing_key.id", c.ExistingKey.ID, `projects/[\w.:/-]+`, "projects/P/locations/L/keyRings/R/cryptoKeys/K"),
	}
	if scope.Cluster {
		errs = append(errs, account.Required("region", c.Region, `[a-z-]+\d+`, "europe-west3"))
	}
	if c.isProxied() && len(c.Clients) > 0 {
		errs = append(errs, hints.With(errors.New("a proxy load balancer cannot limit its clients"), "set either clients or proxy_subnetwork"))
	}
	for _, zone := range c.Zones {
		errs = append(errs, account.Required("zones", zone, regexp.QuoteMeta(c.Region)+"-"+name, c.Region+"-b"))
	}
	return errors.Join(errs...)
}

func (c *checker) isProxied() bool { return c.ProxySubnetwork != "" }

func (c *checker) Check(ctx context.Context, s *account.Session) {
	c.s = s
	s.Subject = "Google Cloud, project " + c.Project
	who, err := account.Summary(s, "login", func() (string, error) { return c.login(ctx) })
	if err != nil {
		s.FailsInTime(ctx, "login", err, `run "gcloud auth application-default login", or set GOOGLE_APPLICATION_CREDENTIALS`)
		return
	}
	s.Pass("login", "%s", who)
	c.checkServices(ctx)
	c.checkPermissions(ctx)
	c.checkPolicies(ctx)
	if !s.Cluster {
		c.checkProjectQuotas(ctx, false)
		return
	}
	var region struct {
		Zones  []string
		Quotas []quota
	}
	err = s.JSON(ctx, computeAPI+c.Project+"/regions/"+c.Region, nil, &region)
	if !s.Lookup("region", err, "project or region", "compute.regions.get") {
		return
	}
	machine := c.checkMachineType(ctx, region.Zones)
	c.checkImage(ctx, machine)
	c.checkNetwork(ctx)
	c.checkZone(ctx)
	c.checkQuotas(ctx, region.Quotas, machine)
}

func (c *checker) services() []string {
	services := []string{"compute.googleapis.com", "storage.googleapis.com"}
	if !c.s.Cluster {
		return services
	}
	if c.DNSRecord.Zone != "" && cmp.Or(c.DNSRecord.Project, c.Project) == c.Project {
		services = append(services, "dns.googleapis.com")
	}
	return append(services, "cloudkms.googleapis.com", "cloudresourcemanager.googleapis.com", "iam.googleapis.com",
		"secretmanager.googleapis.com")
}

func (c *checker) checkServices(ctx context.Context) {
	var endpoints []string
	for _, name := range c.services() {
		endpoints = append(endpoints, "https://"+name+"/")
	}
	c.s.Reach(ctx, endpoints...)
	// Cloud Storage serves requests whether or not its API is enabled.
	needed := account.Missing(c.services(), []string{"storage.googleapis.com"})
	var disabled []string
	for _, name := range needed {
		var service struct{ State string }
		err := c.s.JSON(ctx, usageAPI+c.Project+"/services/"+name+"?fields=state", nil, &service)
		if !c.s.Lookup("APIs", err, "project", "serviceusage.services.get") {
			return
		}
		if service.State != "ENABLED" {
			disabled = append(disabled, name)
		}
	}
	if len(disabled) > 0 {
		c.s.Fail("APIs", fmt.Errorf("the project has not enabled %s", strings.Join(disabled, ", ")),
			"gcloud services enable --project "+c.Project+" "+strings.Join(disabled, " "))
		return
	}
	c.s.Pass("APIs", "all %d are enabled", len(needed))
}
