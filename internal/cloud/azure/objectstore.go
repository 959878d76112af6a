package azure

import (
	"cmp"
	"context"
	"slices"
	"strings"
	"time"

	"github.com/Azure/azure-sdk-for-go/sdk/azcore"
	"github.com/Azure/azure-sdk-for-go/sdk/azcore/policy"
	"github.com/Azure/azure-sdk-for-go/sdk/storage/azblob/container"

	"github.com/strongroom/strongroom/internal/cloud"
	"github.com/strongroom/strongroom/internal/cloud/objectstore"
)

// blobSuffixes are for the public cloud, US Government and China.
var blobSuffixes = []string{"blob.core.windows.net", "blob.core.usgovcloudapi.net", "blob.core.chinacloudapi.cn"}

func objectStore() *cloud.ObjectStore {
	return &cloud.ObjectStore{
		Block: cloud.Block{Label: "azblob", Check: checkBucket, Host: accountHost, Keys: []cloud.Key{
			{Name: "account", Required: true},
			{Name: "container", Required: true},
			{Name: "prefix"},
			{Name: "endpoint_suffix", Default: blobSuffixes[0]},
			{Name: "endpoint", Kind: cloud.EndpointKey},
			{Name: "client_id"},
		}},
		Place: func(o cloud.Options) []string { return []string{o["account"], o["container"], o["prefix"]} },
		Open:  openBucket,
	}
}

func accountHost(o cloud.Options, _ string) string { return o["account"] + "." + o["endpoint_suffix"] }

func checkBucket(o cloud.Options) []cloud.Problem {
	var p cloud.Problems
	const lettersAndDigits = "abcdefghijklmnopqrstuvwxyz0123456789"
	if a := o["account"]; a != "" && (len(a) < 3 || len(a) > 24 || strings.Trim(a, lettersAndDigits) != "") {
		p.Add("account", "use 3 to 24 lowercase letters and digits", "invalid storage account name %q", a)
	}
	if c := o["container"]; c != "" && (!cloud.IsBucketName(c) || strings.Contains(c, ".")) {
		p.Add("container", "use 3 to 63 lowercase letters, digits and dashes", "invalid container name %q", c)
	}
	if s := o["endpoint_suffix"]; !slices.Contains(blobSuffixes, s) {
		p.Add("endpoint_suffix", "use one of "+strings.Join(blobSuffixes, ", ")+", or set endpoint",
			"unsupported endpoint_suffix %q", s)
	}
	checkClientID(&p, o)
	return p
}

func openBucket(instance cloud.Instance, c cloud.BucketConfig) (objectstore.Bucket, error) {
	identity, err := bucketIdentity(instance, c)
	if err != nil {
		return nil, err
	}
	o := c.Options
	service := cmp.Or(strings.TrimSuffix(o["endpoint"], "/"), "https://"+accountHost(o, ""))
	client, err := container.NewClient(service+"/"+o["container"], identity,
		&container.ClientOptions{ClientOptions: azcore.ClientOptions{Transport: instance.HTTP}})
	if err != nil {
		return nil, err
	}
	return &Bucket{SinkName: c.Name, Client: client, Prefix: o["prefix"]}, nil
}

func bucketIdentity(instance cloud.Instance, c cloud.BucketConfig) (azcore.TokenCredential, error) {
	if c.Getenv == nil {
		return credentials(instance.Metadata, c.Options["client_id"]), nil
	}
	const variable = "AZURE_STORAGE_ACCESS_TOKEN"
	token, err := c.UserCredential(variable, "export "+variable+
		"=$(az account get-access-token --resource https://storage.azure.com --query accessToken --output tsv)")
	return userToken(token), err
}

// userToken is a token whose expiry only the store knows.
type userToken string

func (t userToken) GetToken(context.Context, policy.TokenRequestOptions) (azcore.AccessToken, error) {
	return azcore.AccessToken{Token: string(t), ExpiresOn: time.Now().Add(time.Hour)}, nil
}
