package gcpcheck

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"net/url"
	"regexp"
	"slices"
	"strings"

	"github.com/strongroom/strongroom/internal/platform/preflight/account"
)

var (
	imagePermissions  = append(account.Prefixed("compute.images.", "create get delete setLabels"), "compute.globalOperations.get")
	uploadPermissions = account.Prefixed("storage.objects.", "create get delete")
)

var modulePermissions = account.Permissions{
	"data.google_compute_subnetwork": {"compute.subnetworks.get"},

	"google_compute_address":  account.Prefixed("compute.addresses.", "createInternal get setLabels useInternal"),
	"google_compute_firewall": account.Prefixed("compute.", "firewalls.create firewalls.get networks.updatePolicy"),
	"google_compute_forwarding_rule": account.Prefixed("compute.", `forwardingRules.create forwardingRules.get
		forwardingRules.setLabels regionBackendServices.use networks.use subnetworks.use`),
	"google_compute_instance_template": account.Prefixed("compute.", "instanceTemplates.create instanceTemplates.get globalOperations.get"),
	"google_compute_region_backend_service": account.Prefixed("compute.", `regionBackendServices.create regionBackendServices.get
		regionHealthChecks.useReadOnly instanceGroups.use`),
	"google_compute_region_health_check": account.Prefixed("compute.regionHealthChecks.", "create get"),
	"google_compute_region_instance_group_manager": append(account.Prefixed("compute.", `instanceGroupManagers.create
		instanceGroupManagers.get instanceGroupManagers.update instanceTemplates.useReadOnly instances.create instances.setMetadata
		instances.setTags instances.setLabels disks.create regionOperations.get`), "iam.serviceAccounts.actAs"),
	"google_compute_region_target_tcp_proxy": account.Prefixed("compute.", `regionTargetTcpProxies.create regionTargetTcpProxies.get
		regionTargetTcpProxies.use`),

	"google_dns_record_set": account.Prefixed("dns.", "changes.create changes.get resourceRecordSets.create resourceRecordSets.list"),

	"google_kms_crypto_key":                   account.Prefixed("cloudkms.cryptoKeys.", "create get"),
	"google_kms_crypto_key_iam_member":        account.Prefixed("cloudkms.cryptoKeys.", "getIamPolicy setIamPolicy"),
	"google_kms_key_ring":                     account.Prefixed("cloudkms.keyRings.", "create get"),
	"google_project_iam_custom_role":          account.Prefixed("iam.roles.", "create get update"),
	"google_project_iam_member":               account.Prefixed("resourcemanager.projects.", "getIamPolicy setIamPolicy"),
	"google_secret_manager_secret":            account.Prefixed("secretmanager.secrets.", "create get"),
	"google_secret_manager_secret_iam_member": account.Prefixed("secretmanager.secrets.", "getIamPolicy setIamPolicy"),
	"google_service_account":                  account.Prefixed("iam.serviceAccounts.", "create get"),
	"google_storage_bucket":                   account.Prefixed("storage.buckets.", "create get"),
	"google_storage_bucket_iam_member":        account.Prefixed("storage.buckets.", "getIamPolicy setIamPolicy"),
}

// fromNewBucket are the permissions that a project's owners and editors get from each new bucket, not from the project.
var fromNewBucket = slices.Concat(
	account.Prefixed("storage.buckets.", "get getIamPolicy setIamPolicy"),
	account.Prefixed("storage.objects.", "create get delete list"),
)

type permissionList struct {
	Permissions []string `json:"permissions"`
}

func (c *checker) checkPermissions(ctx context.Context) {
	if c.s.Publish {
		c.checkGranted(ctx, "permissions to publish", projectsAPI+c.Project, imagePermissions)
		c.checkUpload(ctx)
	}
	if !c.s.Cluster {
		return
	}
	var unused []string
	if c.ExistingKey.ID != "" {
		unused = append(unused, "google_kms_key_ring", "google_kms_crypto_key")
	}
	if c.DNSRecord.Zone == "" {
		unused = append(unused, "google_dns_record_set")
	}
	if c.isProxied() {
		unused = append(unused, "google_compute_address")
	} else {
		unused = append(unused, "google_compute_region_target_tcp_proxy")
	}
	byResource := map[string][]string{}
	for _, permission := range modulePermissions.With(c.s.Further).Except(unused...) {
		resource := c.resourceOf(permission)
		byResource[resource] = append(byResource[resource], permission)
	}
	for _, resource := range slices.Sorted(maps.Keys(byResource)) {
		c.checkGranted(ctx, "permissions for the module", resource, byResource[resource])
	}
}

var networkPermission = regexp.MustCompile(`^compute\.(firewalls|networks|subnetworks)\.`)

// resourceOf returns the URL of the project or key on which the module uses a permission.
func (c *checker) resourceOf(permission string) string {
	switch {
	case networkPermission.MatchString(permission):
		return projectsAPI + cmp.Or(c.NetworkProject, c.Project)
	case strings.HasPrefix(permission, "dns."):
		return projectsAPI + cmp.Or(c.DNSRecord.Project, c.Project)
	case strings.HasPrefix(permission, "cloudkms.") && c.ExistingKey.ID != "":
		return keysAPI + c.ExistingKey.ID
	}
	return projectsAPI + c.Project
}

func (c *checker) checkGranted(ctx context.Context, check, resource string, wanted []string) {
	_, name, _ := strings.Cut(resource, "/v1/")
	var granted permissionList
	if err := c.s.JSON(ctx, resource+":testIamPermissions", permissionList{wanted}, &granted); err != nil {
		c.s.Unknown(check, err, "check that "+name+" exists, and that cloudresourcemanager.googleapis.com is enabled")
		return
	}
	missing := account.Missing(wanted, granted.Permissions)
	onlyOfBuckets := len(missing) > 0 && len(account.Missing(missing, fromNewBucket)) == 0
	if onlyOfBuckets {
		c.s.Unknown(check, fmt.Errorf("%s grants all but %s", name, strings.Join(missing, ", ")),
			"an owner or editor of the project gets these from the new bucket; any other login needs them on the project")
		return
	}
	c.s.Granted(check, name, wanted, granted.Permissions)
}

func (c *checker) checkUpload(ctx context.Context) {
	const check = "permissions to upload"
	if c.s.Store != "" {
		return // They are checked on the project, because the caller creates the bucket.
	}
	if c.Bucket == "" {
		c.s.Unknown(check, errors.New("the bucket to which Packer uploads is not named"),
			"run imagebuild cloud check google with --var bucket=NAME or --only cluster")
		return
	}
	var granted permissionList
	query := url.Values{"permissions": uploadPermissions}
	err := c.s.JSON(ctx, bucketsAPI+c.Bucket+"/iam/testPermissions?"+query.Encode(), nil, &granted)
	if c.s.Lookup(check, err, "bucket", "access to the bucket") {
		c.s.Granted(check, "the bucket "+c.Bucket, uploadPermissions, granted.Permissions)
	}
}
