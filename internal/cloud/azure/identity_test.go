package azure

import (
	"context"
	"encoding/json"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/Azure/azure-sdk-for-go/sdk/azcore/policy"

	"github.com/strongroom/strongroom/internal/cloud"
	"github.com/strongroom/strongroom/internal/cloud/cloudtest"
)

const tokenPath = "/metadata/identity/oauth2/token?api-version=2018-02-01"

func TestTokenSurvivesAnUpdate(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const path = tokenPath + "&client_id=2&resource=https%3A%2F%2Fmanagement.azure.com%2F"
		// The service is away for an update.
		metadata := cloudtest.NewScript(t, Name, map[string][]cloudtest.Response{path: {{Status: 410}, {Status: 404}, cloudtest.OK(`{"access_token":"t","expires_on":"1893456000","token_type":"Bearer"}`)}})
		got, err := credentials(metadata, "2").GetToken(t.Context(), policy.TokenRequestOptions{Scopes: []string{"https://management.azure.com//.default"}})
		if err != nil || got.Token != "t" || !got.ExpiresOn.Equal(time.Date(2030, 1, 1, 0, 0, 0, 0, time.UTC)) {
			t.Errorf("expires on %v, %v", got.ExpiresOn, err)
		}
	})
}

// Retries last longer than an update of Azure's service, and end before the context does, with the reason.
func TestRetriesEnd(t *testing.T) {
	for _, limit := range []time.Duration{0, 10 * time.Second} {
		synctest.Test(t, func(t *testing.T) {
			ctx := t.Context()
			if limit != 0 {
				var cancel context.CancelFunc
				ctx, cancel = context.WithTimeout(ctx, limit)
				defer cancel()
			}
			begin := time.Now()
			metadata := cloudtest.NewScript(t, Name, map[string][]cloudtest.Response{tokenPath + "&resource=r": {{Status: 410}}})
			_, err := credentials(metadata, "").GetToken(ctx, policy.TokenRequestOptions{Scopes: []string{"r/.default"}})
			took := time.Since(begin)
			if err == nil || !strings.Contains(err.Error(), "HTTP status 410") {
				t.Errorf("unexpected error: %v", err)
			}
			if limit == 0 && took < 70*time.Second || limit != 0 && took >= limit {
				t.Errorf("gave up after %v of %v", took, limit)
			}
		})
	}
}

func TestThisInstance(t *testing.T) {
	const path = "/metadata/instance/compute?api-version=2021-01-01"
	want := virtualMachine{"vault_0", "vaults", "00000000-0000-0000-0000-000000000001", "vault", "/subscriptions/x", "AzureUSGovernmentCloud"}
	body, err := json.Marshal(want)
	if err != nil {
		t.Fatal(err)
	}
	got, err := thisInstance(t.Context(), cloudtest.NewScript(t, Name, map[string][]cloudtest.Response{path: {cloudtest.OK(string(body))}}))
	if err != nil || got != want {
		t.Errorf("%+v, %v", got, err)
	}
	if c, err := got.Cloud(); err != nil || !strings.HasSuffix(c.ActiveDirectoryAuthorityHost, ".us/") {
		t.Errorf("%+v, %v", c, err)
	}
	if _, err := thisInstance(t.Context(), cloudtest.NewScript(t, Name, map[string][]cloudtest.Response{path: {cloudtest.OK(`{"name":"vault_0"}`)}})); err == nil {
		t.Error("accepted a response without a resource id")
	}
}

// A response without the requested value is an error.
func FuzzCredentials(f *testing.F) {
	for _, seed := range []string{
		`{"access_token":"t","expires_in":3599,"expires_on":"1893456000"}`,
		`{`, `[]`, "a\nb",
	} {
		f.Add(seed)
	}
	f.Fuzz(func(t *testing.T, body string) {
		metadata := cloudtest.Always(body)
		token, err := credentials(metadata, "").GetToken(t.Context(), policy.TokenRequestOptions{Scopes: []string{"r"}})
		if err == nil && token.Token == "" {
			t.Error("empty token")
		}
	})
}

// The auth method azure expects these fields.
func TestLoginProof(t *testing.T) {
	metadata := cloudtest.NewScript(t, Name, map[string][]cloudtest.Response{
		"/metadata/instance/compute?api-version=2021-01-01": {cloudtest.OK(
			`{"name":"vault_0","resourceGroupName":"g","subscriptionId":"s","vmScaleSetName":"vault","resourceId":"r"}`)},
		tokenPath + "&client_id=2&resource=r": {cloudtest.OK(`{"access_token":"t","expires_on":"1893456000"}`)},
	})
	request := cloud.LoginRequest{Options: cloud.Options{"role": "node", "resource": "r", "client_id": "2"}}
	body, err := login().Proof(t.Context(), metadata, request)
	got, _ := json.Marshal(body)
	const want = `{"jwt":"t","resource_group_name":"g","role":"node","subscription_id":"s",` +
		`"vm_name":"vault_0","vmss_name":"vault"}`
	if err != nil || string(got) != want {
		t.Errorf("got %s, %v", got, err)
	}
}
