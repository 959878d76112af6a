package discover_test

import (
	"context"
	"fmt"
	"io"
	"net/http"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/cloud/cloudtest"
	"github.com/strongroom/strongroom/internal/cloud/discover"
)

// frankfurt has two members, this instance, a stopped one and a stranger.
func frankfurt() *cloudtest.AWS {
	tag := map[string]string{"strongroom": "prod eu"}
	return &cloudtest.AWS{Region: "eu-central-1", Domain: "amazonaws.com", Own: "i-00000000000000001", Role: "vault+nodes@prod", Instances: []cloudtest.EC2{
		{ID: "i-00000000000000001", Tags: tag, Private: "10.0.0.1", Public: "198.51.100.1", IPv6: []string{"2001:db8::1"}},
		{ID: "i-00000000000000002", Tags: tag, Private: "10.0.0.2", Public: "198.51.100.2", IPv6: []string{"2001:db8::2", "2001:db8::22"}},
		{ID: "i-00000000000000003", Tags: tag, Private: "10.0.0.3"},
		{ID: "i-00000000000000004", Tags: tag, Private: "10.0.0.4", State: "stopped"},
		{ID: "i-00000000000000005", Tags: map[string]string{"strongroom": "test"}, Private: "10.0.0.5"},
	}}
}

const ec2Host = "ec2.eu-central-1.amazonaws.com"

func finds(t *testing.T, n *cloudtest.Network, on string, config string, want []string, wantErr ...string) {
	t.Helper()
	got, err := finder(n, on).Find(t.Context(), config)
	if diff := cmp.Diff(want, got); diff != "" {
		t.Errorf("addresses (-want +got):\n%s", diff)
	}
	if len(wantErr) == 0 && err != nil || len(wantErr) > 0 && err == nil {
		t.Errorf("got error %v, want one with %q", err, wantErr)
	}
	for _, part := range wantErr {
		if err != nil && !strings.Contains(hints.Render(err), part) {
			t.Errorf("got error %v, want one with %q", err, part)
		}
	}
	if err != nil && (strings.Contains(hints.Render(err), "PLANTED") || strings.Contains(hints.Render(err), cloudtest.AWSSecret)) {
		t.Errorf("a secret in %v", err)
	}
}

func TestAWS(t *testing.T) {
	const config = `provider=aws tag_key=strongroom tag_value="prod eu"`
	for name, c := range map[string]struct {
		config string
		host   string
		edit   func(*cloudtest.AWS)
		want   []string
		err    []string
	}{
		"the usual":                    {config: config, want: []string{"10.0.0.2", "10.0.0.3"}},
		"page by page":                 {config: config, edit: func(a *cloudtest.AWS) { a.PageSize = 1 }, want: []string{"10.0.0.2", "10.0.0.3"}},
		"public":                       {config: config + " addr_type=public_v4", want: []string{"198.51.100.2"}},
		"IPv6":                         {config: config + " addr_type=public_v6", want: []string{"2001:db8::2", "2001:db8::22"}},
		"wildcards are EC2's":          {config: `provider=aws tag_key=strongroom tag_value=prod*`, want: []string{"10.0.0.2", "10.0.0.3"}},
		"another region":               {config: config + " region=eu-west-1", host: "ec2.eu-west-1.amazonaws.com", want: []string{"10.0.0.2", "10.0.0.3"}, edit: func(a *cloudtest.AWS) { a.Region = "eu-west-1" }},
		"another partition":            {config: config, host: "ec2.cn-north-1.amazonaws.com.cn", want: []string{"10.0.0.2", "10.0.0.3"}, edit: func(a *cloudtest.AWS) { a.Region, a.Domain = "cn-north-1", "amazonaws.com.cn" }},
		"the European Sovereign Cloud": {config: config, host: "ec2.eusc-de-east-1.amazonaws.eu", want: []string{"10.0.0.2", "10.0.0.3"}, edit: func(a *cloudtest.AWS) { a.Region, a.Domain = "eusc-de-east-1", "amazonaws.eu" }},
		"an endpoint of a VPC":         {config: config + " endpoint=https://vpce-1.ec2.eu-central-1.vpce.amazonaws.com/", host: "vpce-1.ec2.eu-central-1.vpce.amazonaws.com", want: []string{"10.0.0.2", "10.0.0.3"}},
		"nobody else":                  {config: config, edit: func(a *cloudtest.AWS) { a.Instances = a.Instances[:1] }, err: []string{"no other running instance has the tag strongroom=prod eu in eu-central-1", "operator init"}},
		"addresses of no use": {config: config, edit: func(a *cloudtest.AWS) {
			a.Instances[1].Private, a.Instances[2].Private = "127.0.0.1", "::ffff:10.0.0.3"
		}, err: []string{"no other running instance"}},
		"no role":          {config: config, edit: func(a *cloudtest.AWS) { a.Role = "" }, err: []string{"provider aws", "cannot get the credentials of the instance's IAM role: metadata service: HTTP status 404", "attach an instance profile"}},
		"permission lacks": {config: config, edit: func(a *cloudtest.AWS) { a.Denied = true }, err: []string{"provider aws: ec2:DescribeInstances in eu-central-1: HTTP status 403: UnauthorizedOperation", "needs the permission ec2:DescribeInstances"}},
	} {
		t.Run(name, func(t *testing.T) {
			cloud := frankfurt()
			if c.edit != nil {
				c.edit(cloud)
			}
			n := cloudtest.NewNetwork(t)
			n.Metadata(cloud.Metadata())
			if c.host == "" {
				c.host = ec2Host
			}
			n.Serve(c.host, cloud.API())
			finds(t, n, "aws", c.config, c.want, c.err...)
		})
	}
	t.Run("enough is enough", func(t *testing.T) {
		cloud := frankfurt()
		cloud.PageSize, cloud.IgnoreFilters = 10, true
		for i := range 500 {
			cloud.Instances = append(cloud.Instances, cloudtest.EC2{ID: fmt.Sprint("i-", i), Private: fmt.Sprintf("10.1.%d.%d", i/200, 1+i%200)})
		}
		n := cloudtest.NewNetwork(t)
		n.Metadata(cloud.Metadata())
		n.Serve(ec2Host, cloud.API())
		got, err := finder(n, "aws").Find(t.Context(), config)
		if len(got) != 32 || err != nil || cloud.Requests() != 4 {
			t.Errorf("%d addresses, %v, %d pages", len(got), err, cloud.Requests())
		}
	})
}

func TestGCP(t *testing.T) {
	const config = "provider=gce tag_value=vault"
	for name, c := range map[string]struct {
		config string
		edit   func(*cloudtest.GCP)
		want   []string
		err    []string
	}{
		"the usual":              {config: config, want: []string{"10.0.1.2", "10.0.2.3"}},
		"page by page":           {config: config, edit: func(g *cloudtest.GCP) { g.PageSize = 1 }, want: []string{"10.0.1.2", "10.0.2.3"}},
		"a zone":                 {config: config + " zone_pattern=europe-west1-.*", want: []string{"10.0.1.2"}},
		"a pattern is the whole": {config: config + " zone_pattern=europe", err: []string{"no other running instance", "in a zone that matches europe"}},
		"two zones":              {config: config + ` zone_pattern="europe-west1-b|us-east1-.*"`, want: []string{"10.0.1.2", "10.0.2.3"}},
		"another project":        {config: config + " project_name=example.com:other", edit: func(g *cloudtest.GCP) { g.Project = "example.com:other" }, want: []string{"10.0.1.2", "10.0.2.3"}},
		"a project not there":    {config: config + " project_name=absent", err: []string{"HTTP status 404: notFound", "check project_name"}},
		"no service account":     {config: config, edit: func(g *cloudtest.GCP) { g.NoAccount = true }, err: []string{"attach a service account"}},
		"permission lacks":       {config: config, edit: func(g *cloudtest.GCP) { g.Denied = true }, err: []string{"provider gce: compute.instances.list in project prod-1: HTTP status 403: forbidden", "needs the permission compute.instances.list", "compute-ro"}},
	} {
		t.Run(name, func(t *testing.T) {
			tags := []string{"http", "vault"}
			cloud := &cloudtest.GCP{Project: "prod-1", Own: "4520031799277581759", Instances: []cloudtest.GCPInstance{
				{ID: "4520031799277581759", Zone: "europe-west1-b", Tags: tags, IPs: []string{"10.0.1.1"}},
				{ID: "2", Zone: "europe-west1-b", Tags: tags, IPs: []string{"10.0.1.2", "10.9.1.2"}},
				{ID: "3", Zone: "us-east1-c", Tags: tags, IPs: []string{"10.0.2.3"}},
				{ID: "4", Zone: "us-east1-c", Tags: tags, IPs: []string{"10.0.2.4"}, Status: "TERMINATED"},
				{ID: "5", Zone: "us-east1-c", Tags: []string{"vault-test"}, IPs: []string{"10.0.2.5"}},
				{ID: "6", Zone: "us-east1-c", Tags: tags},
			}}
			if c.edit != nil {
				c.edit(cloud)
			}
			n := cloudtest.NewNetwork(t)
			n.Metadata(cloud.Metadata())
			n.Serve("compute.googleapis.com", cloud.API())
			finds(t, n, "gcp", c.config, c.want, c.err...)
		})
	}
}

func TestAzure(t *testing.T) {
	const subscription = "01234567-89ab-cdef-0123-456789abcdef"
	const tagged, set = "provider=azure tag_name=role tag_value=vault", "provider=azure resource_group=prod vm_scale_set=vault"
	machine := func(name string) string {
		return "/subscriptions/" + subscription + "/resourceGroups/prod/providers/Microsoft.Compute/virtualMachines/" + name
	}
	for name, c := range map[string]struct {
		config string
		edit   func(*cloudtest.Azure)
		host   string
		want   []string
		err    []string
	}{
		"by tag":                     {config: tagged, want: []string{"10.0.0.2", "fd00::2", "10.0.0.3"}},
		"page by page":               {config: tagged, edit: func(a *cloudtest.Azure) { a.PageSize = 1 }, want: []string{"10.0.0.2", "fd00::2", "10.0.0.3"}},
		"by scale set":               {config: set, want: []string{"10.0.0.3"}},
		"a scale set not there":      {config: "provider=azure resource_group=prod vm_scale_set=absent", err: []string{"HTTP status 404: ResourceNotFound", "uniform orchestration"}},
		"another subscription":       {config: tagged + " subscription_id=11111111-89ab-cdef-0123-456789abcdef", edit: func(a *cloudtest.Azure) { a.Subscription = "11111111-89ab-cdef-0123-456789abcdef" }, want: []string{"10.0.0.2", "fd00::2", "10.0.0.3"}},
		"in China":                   {config: tagged, host: "management.chinacloudapi.cn", edit: func(a *cloudtest.Azure) { a.Environment = "AzureChinaCloud" }, want: []string{"10.0.0.2", "fd00::2", "10.0.0.3"}},
		"in an unknown place":        {config: tagged, edit: func(a *cloudtest.Azure) { a.Environment = "AzureStack" }, err: []string{`unsupported Azure environment "AzureStack"`}},
		"no identity":                {config: tagged, edit: func(a *cloudtest.Azure) { a.NoIdentity = true }, err: []string{"HTTP status 400", "managed identity", "client id"}},
		"an identity of several":     {config: tagged + " client_id=22222222-89ab-cdef-0123-456789abcdef", edit: func(a *cloudtest.Azure) { a.ClientID = "22222222-89ab-cdef-0123-456789abcdef" }, want: []string{"10.0.0.2", "fd00::2", "10.0.0.3"}},
		"permission lacks":           {config: tagged, edit: func(a *cloudtest.Azure) { a.Denied = true }, err: []string{"HTTP status 403: AuthorizationFailed", "needs the permission Microsoft.Network/networkInterfaces/read"}},
		"permission of a set":        {config: set, edit: func(a *cloudtest.Azure) { a.Denied = true }, err: []string{"needs the permission Microsoft.Compute/virtualMachineScaleSets/networkInterfaces/read"}},
		"the next page in the clear": {config: tagged, edit: func(a *cloudtest.Azure) { a.PageSize, a.Next = 1, "http://management.azure.com/x" }, err: []string{"https"}},
	} {
		t.Run(name, func(t *testing.T) {
			tag := map[string]string{"role": "vault"}
			cloud := &cloudtest.Azure{Environment: "AzurePublicCloud", Subscription: subscription, Own: machine("vault-1"), Interfaces: []cloudtest.AzureInterface{
				// The case of ids differs between two APIs.
				{Tags: tag, Machine: strings.ToUpper(machine("vault-1")), IPs: []string{"10.0.0.1"}, ScaleSet: "prod/vault"},
				{Tags: tag, Machine: machine("vault-2"), IPs: []string{"10.0.0.2", "fd00::2"}},
				{Tags: tag, Machine: machine("vault-3"), IPs: []string{"10.0.0.3"}, ScaleSet: "prod/vault"},
				{Tags: tag, IPs: []string{"10.0.0.4"}},
				{Tags: map[string]string{"role": "test"}, Machine: machine("test"), IPs: []string{"10.0.0.5"}},
				{Machine: machine("bare"), IPs: []string{"10.0.0.6"}},
			}}
			if c.edit != nil {
				c.edit(cloud)
			}
			if c.host == "" {
				c.host = "management.azure.com"
			}
			n := cloudtest.NewNetwork(t)
			n.Metadata(cloud.Metadata())
			n.Serve(c.host, cloud.API())
			finds(t, n, "azure", c.config, c.want, c.err...)
		})
	}
}

// apis has a configuration, the API host and the metadata service of each provider.
func apis() map[string]struct {
	config, host string
	metadata     http.Handler
} {
	return map[string]struct {
		config, host string
		metadata     http.Handler
	}{
		"aws": {"provider=aws tag_key=a tag_value=b", ec2Host, frankfurt().Metadata()},
		"gcp": {"provider=gce tag_value=a", "compute.googleapis.com", (&cloudtest.GCP{Project: "prod-1", Own: "1"}).Metadata()},
		"azure": {"provider=azure tag_name=a tag_value=b", "management.azure.com",
			(&cloudtest.Azure{Environment: "AzurePublicCloud", Subscription: "s", Own: "o"}).Metadata()},
	}
}

// An API that does anything but list is an error with its reason, and the others of the joiner's sources are tried.
func TestAPIsThatFail(t *testing.T) {
	responds := func(status int, body string) func(*testing.T, *cloudtest.Network, string) {
		return func(_ *testing.T, n *cloudtest.Network, host string) {
			n.Serve(host, http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
				w.WriteHeader(status)
				_, _ = io.WriteString(w, body)
			}))
		}
	}
	for name, c := range map[string]struct {
		serve func(*testing.T, *cloudtest.Network, string)
		want  string
	}{
		"throttled":  {responds(http.StatusTooManyRequests, "slow down"), "HTTP status 429"},
		"down":       {responds(http.StatusServiceUnavailable, "<html>"), "HTTP status 503"},
		"garbage":    {responds(http.StatusOK, "<html><body>Welcome to the hotel</body></html>"), "provider"},
		"nothing":    {responds(http.StatusOK, ""), "provider"},
		"half of it": {responds(http.StatusOK, `{"value": [{"tags"`), "provider"},
		"a portal that redirects": {func(t *testing.T, n *cloudtest.Network, host string) {
			n.Serve("evil.example.net", http.HandlerFunc(func(http.ResponseWriter, *http.Request) { t.Error("the redirect was followed") }))
			n.Serve(host, http.RedirectHandler("https://evil.example.net/", http.StatusTemporaryRedirect))
		}, "HTTP status 307"},
		"another CA": {func(t *testing.T, n *cloudtest.Network, host string) {
			n.ServeUntrusted(host, http.HandlerFunc(func(http.ResponseWriter, *http.Request) { t.Error("a request to an untrusted server") }))
		}, "unknown authority"},
		"not there": {func(*testing.T, *cloudtest.Network, string) {}, "connection refused"},
	} {
		for platform, api := range apis() {
			t.Run(name+" "+platform, func(t *testing.T) {
				n := cloudtest.NewNetwork(t)
				n.Metadata(api.metadata)
				c.serve(t, n, api.host)
				finds(t, n, platform, api.config, nil, "provider "+strings.Fields(api.config)[0][len("provider="):], c.want)
			})
		}
	}
}

// Whatever hangs ends with the joiner's time.
func TestNothingHangs(t *testing.T) {
	for platform, api := range apis() {
		for _, what := range []string{"metadata", "API"} {
			t.Run(platform+" "+what, func(t *testing.T) {
				ctx, cancel := context.WithCancel(t.Context())
				released := make(chan struct{})
				hangs := http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) {
					cancel() // the joiner's time is over
					<-released
				})
				n := cloudtest.NewNetwork(t)
				n.Metadata(api.metadata)
				if what == "metadata" {
					n.Metadata(hangs)
				} else {
					n.Serve(api.host, hangs)
				}
				t.Cleanup(func() { close(released) }) // the first cleanup: the servers wait for it
				if got, err := finder(n, platform).Find(ctx, api.config); err == nil {
					t.Errorf("found %v", got)
				}
			})
		}
	}
}

// Only the metadata service of the cloud that the firmware names is used.
func TestFindOnAnotherPlatform(t *testing.T) {
	for platform, api := range apis() {
		for _, on := range []string{"aws", "gcp", "azure", ""} {
			if on == platform {
				continue
			}
			n := cloudtest.NewNetwork(t)
			n.Metadata(http.HandlerFunc(func(http.ResponseWriter, *http.Request) { t.Error("a request to a metadata service") }))
			finds(t, n, on, api.config, nil, "not an instance of "+platform)
		}
	}
	finds(t, cloudtest.NewNetwork(t), "aws", "provider=mdns", nil, "unsupported provider")
}

func finder(n *cloudtest.Network, platform string) *discover.Finder {
	return &discover.Finder{Metadata: n.Machine(platform), HTTP: n.Client()}
}
