package azure

import (
	"encoding/base64"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/Azure/azure-sdk-for-go/sdk/azcore"

	"github.com/strongroom/strongroom/internal/cloud/all"
	"github.com/strongroom/strongroom/internal/platform/scalinggroup"
	"github.com/strongroom/strongroom/internal/platform/scalinggroup/apitest"
	"github.com/strongroom/strongroom/internal/testkit/must"
)

func newClient(t *testing.T, exchanges []apitest.Exchange) *client {
	c := &client{subscription: "s", group: "g", scaleSet: "set", store: "store", container: "state", transport: apitest.Expect(t, exchanges)}
	claims := base64.RawURLEncoding.EncodeToString([]byte(`{"oid":"alice","tid":"tenant"}`))
	for audience, token := range map[string]string{management: "manages." + claims + ".", storage: "stores"} {
		c.tokens.Store(audience, azcore.AccessToken{Token: token, ExpiresOn: time.Now().Add(time.Hour)})
	}
	return c
}

func TestMachinesGetTheirAddresses(t *testing.T) {
	c := newClient(t, []apitest.Exchange{
		{Request: "GET .*/virtualMachineScaleSets/set/virtualMachines", Status: 404},
		{Request: "GET .*/virtualMachineScaleSets/set/virtualMachines", Answer: `{"value": [
			{"id": "/G/0", "name": "set_0", "zones": ["2"], "properties": {"vmId": "uuid", "provisioningState": "Succeeded"}},
			{"id": "/G/1", "name": "set_1", "properties": {"provisioningState": "Deleting"}}]}`},
		{Request: "GET .*/set/networkInterfaces", Answer: `{"value": [{"properties":
			{"virtualMachine": {"id": "/g/0"}, "ipConfigurations": [{"properties": {"privateIPAddress": "10.1.0.5"}}]}}]}`},
	})
	for _, want := range [][]scalinggroup.Machine{nil, {{Name: "set_0", ID: "uuid", Address: "10.1.0.5", Zone: "2"}}} {
		if got := must.Get(c.Machines(t.Context())); !slices.Equal(got, want) {
			t.Errorf("got %v, want %v", got, want)
		}
	}
}

func TestMachinesThatAreOffAreListedAndStarted(t *testing.T) {
	for power, isOff := range map[string]bool{"running": false, "starting": false, "stopped": true, "deallocating": true, "deallocated": true} {
		exchanges := []apitest.Exchange{
			{Request: `GET .*/set/virtualMachines\?.*&\$expand=instanceView `, Answer: `{"value": [{"name": "set_12", "properties": {"instanceView":
				{"statuses": [{"code": "ProvisioningState/succeeded"}, {"code": "PowerState/` + power + `"}]}}}]}`},
			{Request: "GET .*/set/networkInterfaces", Answer: "{}"},
			{Request: `POST .*/virtualMachineScaleSets/set/virtualMachines/12/start\?`, Status: 202},
		}
		c := newClient(t, exchanges)
		m := must.Get(c.Machines(t.Context()))[0]
		if m.Stopped != isOff {
			t.Errorf("%s: got %+v", power, m)
		}
		must.NoError(t, c.Start(t.Context(), m))
	}
}

func TestStoreWaitsForItsResourcesAndItsRole(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const ready = `{"properties": {"provisioningState": "Succeeded"}}`
		const blob = "https://store.blob.core.windows.net/state/cloud.state .*Bearer stores"
		const tagged = `.*"tags":{"team":"security"}`
		container := apitest.Exchange{Request: "GET .*/containers/state", Answer: "{}"}
		c := newClient(t, []apitest.Exchange{
			{Request: `PUT .*/roleAssignments/.*Bearer manages.*"principalId":"alice"`, Status: 409},
			{Request: "PUT .*/galleries/store" + tagged}, {Request: "GET .*/galleries/store", Answer: ready},
			{Request: `PUT .*/vaults/store\?api-version=2026-02-01 .*"accessPolicies":\[\].*"tenantId":"tenant"` + tagged},
			{Request: "GET .*/vaults/store", Answer: ready},
			{Request: `PUT .*/storageAccounts/store\?` + tagged, Status: 202},
			{Request: `GET .*/storageAccounts/store\?`, Status: 404},
			{Request: `GET .*/storageAccounts/store\?`, Answer: `{"properties": {"provisioningState": "Creating"}}`},
			{Request: `GET .*/storageAccounts/store\?`, Answer: ready},
			{Request: `PUT .*/default\?.*"isVersioningEnabled":true`}, {Request: `GET .*/default\?`, Answer: "{}"},
			{Request: "PUT .*/containers/state"}, container,
			container, {Request: "GET " + blob, Status: 403},
			container, {Request: "GET " + blob, Status: 404},
			{Request: "PUT " + blob + ".*BlockBlob"},
			{Request: `PUT .*/vaults/store/secrets/tls\?api-version=2026-02-01 .*"value":"PEM"`},
		})
		c.tags = map[string]string{"team": "security"}
		must.NoError(t, c.CreateStore(t.Context()))
		must.NoError(t, c.WriteNotes(t.Context(), []byte("{}")))
		if reference := must.Get(c.WriteSecret(t.Context(), []byte("PEM"))); all.Providers().SecretStoreOf(reference) == nil {
			t.Errorf("a node cannot read %s", reference)
		}
	})
}

func TestLoginHintBeginsWithTheMissingProgram(t *testing.T) {
	bin := t.TempDir()
	t.Setenv("PATH", bin)
	if hint := new(client).loginHint(); !strings.HasPrefix(hint, "install the Azure CLI") {
		t.Errorf("without az: %s", hint)
	}
	must.NoError(t, os.WriteFile(filepath.Join(bin, "az"), nil, 0o755))
	if hint := new(client).loginHint(); !strings.HasPrefix(hint, `run "az login"`) {
		t.Errorf("with az: %s", hint)
	}
}
