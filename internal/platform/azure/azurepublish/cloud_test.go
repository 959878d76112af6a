package azurepublish

import (
	"testing"

	"github.com/Azure/azure-sdk-for-go/sdk/azcore/cloud"
)

func TestCloudOf(t *testing.T) {
	for location, want := range map[string]cloud.Configuration{
		"germanywestcentral": cloud.AzurePublic, "usgovvirginia": cloud.AzureGovernment, "usdodeast": cloud.AzureGovernment, "chinanorth3": cloud.AzureChina,
	} {
		if got := cloudOf(location); got.ActiveDirectoryAuthorityHost != want.ActiveDirectoryAuthorityHost {
			t.Errorf("%s: %s", location, got.ActiveDirectoryAuthorityHost)
		}
	}
}
