package gcp

import (
	"encoding/json"
	"fmt"
	"testing"

	"google.golang.org/api/compute/v1"

	"github.com/strongroom/strongroom/internal/cloud/all"
	"github.com/strongroom/strongroom/internal/platform/scalinggroup/apitest"
	"github.com/strongroom/strongroom/internal/testkit/must"
)

func TestMachinesIncludeNewOnesButNotThoseThatGo(t *testing.T) {
	// The SDK's types spell the answers.
	encode := func(answer any) string { return string(must.Get(json.Marshal(answer))) }
	const zone = "https://www.googleapis.com/compute/v1/projects/p/zones/r-a/instances/"
	const list = "POST .*/projects/p/regions/r/instanceGroupManagers/g/listManagedInstances "
	c := &client{project: "p", region: "r", group: "g", transport: apitest.Expect(t, []apitest.Exchange{
		{Request: list, Status: 404},
		{Request: list, Answer: encode(compute.RegionInstanceGroupManagersListInstancesResponse{ManagedInstances: []*compute.ManagedInstance{
			{Instance: zone + "runs", CurrentAction: "NONE"}, {Instance: zone + "new", CurrentAction: "CREATING"},
			{Instance: zone + "goes", CurrentAction: "DELETING"},
		}})},
		{Request: "GET .*/zones/r-a/instances/runs ",
			Answer: encode(compute.Instance{Id: 7, NetworkInterfaces: []*compute.NetworkInterface{{NetworkIP: "10.1.0.5"}}})},
		{Request: "GET .*/zones/r-a/instances/new ", Status: 404},
		{Request: list, Status: 403},
	})}
	for _, want := range []string{"[]", "[{runs 7 10.1.0.5 r-a} {new   r-a}]"} {
		if got := fmt.Sprint(must.Get(c.Machines(t.Context()))); got != want {
			t.Errorf("got %s, want %s", got, want)
		}
	}
	if _, err := c.Machines(t.Context()); err == nil {
		t.Error("a refusal looks like an empty group")
	}
}

func TestStoreAndSecretMayExist(t *testing.T) {
	c := &client{project: "prod-1", bucket: "b", transport: apitest.Expect(t, []apitest.Exchange{
		{Request: `POST .*/b\?project=prod-1 .*"publicAccessPrevention":"enforced".*"versioning":{"enabled":true}`, Status: 409},
		{Request: `GET .*/b/b/o/cloud.state\?alt=media`, Status: 404, Answer: "No such object"},
		{Request: `POST .*/upload/.*/b/b/o\?uploadType=media&name=cloud.state .* {"a":1}`},
		{Request: `POST .*/projects/prod-1/secrets\?secretId=b-tls `, Status: 409},
		{Request: `POST .*/projects/prod-1/secrets/b-tls:addVersion .*"data":"UEVN"`},
	})}
	must.NoError(t, c.CreateStore(t.Context()))
	if notes := must.Get(c.ReadNotes(t.Context())); notes != nil {
		t.Errorf("the notes are %q", notes)
	}
	must.NoError(t, c.WriteNotes(t.Context(), []byte(`{"a":1}`)))
	if reference := must.Get(c.WriteSecret(t.Context(), []byte("PEM"))); all.Providers().SecretStoreOf(reference) == nil {
		t.Errorf("a node cannot read %s", reference)
	}
}

func TestClusterNameSuitsABucket(t *testing.T) {
	for name, refused := range map[string]bool{"vault-prod": false, "prod": true, "vault-google": true, "goog-vault": true} {
		if err := Platform().CheckCluster(name); (err != nil) != refused {
			t.Errorf("%s: got %v", name, err)
		}
	}
}
