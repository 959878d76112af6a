package azurecheck

import (
	"cmp"
	"context"
	"encoding/base64"
	"encoding/json"
	"errors"
	"net/http"
	"net/url"
	"slices"
	"strings"

	"github.com/Azure/azure-sdk-for-go/sdk/azcore/cloud"
	"github.com/Azure/azure-sdk-for-go/sdk/azcore/policy"
	"github.com/Azure/azure-sdk-for-go/sdk/azidentity"

	"github.com/strongroom/strongroom/internal/platform/preflight/account"
)

// The versions of the APIs.
const (
	authorizationVersion = "2022-04-01"
	computeVersion       = "2024-11-01"
	dnsVersion           = "2020-06-01"
	featuresVersion      = "2021-07-01"
	galleryVersion       = "2024-03-03"
	keyVaultVersion      = "2026-02-01"
	networkVersion       = "2024-05-01"
	policyVersion        = "2022-03-01"
	resourcesVersion     = "2021-04-01"
	sizesVersion         = "2021-07-01"
)

const policyPath = "/providers/Microsoft.PolicyInsights/checkPolicyRestrictions"

var environments = map[string]struct {
	login    cloud.Configuration
	endpoint string
}{
	"public":       {cloud.AzurePublic, "https://management.azure.com"},
	"usgovernment": {cloud.AzureGovernment, "https://management.usgovcloudapi.net"},
	"china":        {cloud.AzureChina, "https://management.chinacloudapi.cn"},
}

func (c *checker) endpoint() string { return environments[c.Environment].endpoint }

func harmless(r *http.Request, _ []byte) bool {
	if r.Method == http.MethodPost {
		return strings.HasSuffix(r.URL.Path, policyPath)
	}
	return r.Method == http.MethodGet || r.Method == http.MethodHead
}

// login gets a token from DefaultAzureCredential, and returns whose it is.
func (c *checker) login(ctx context.Context) (string, error) {
	options := policy.ClientOptions{Cloud: environments[c.Environment].login}
	credential, err := azidentity.NewDefaultAzureCredential(&azidentity.DefaultAzureCredentialOptions{ClientOptions: options})
	if err != nil {
		return "", err
	}
	token, err := credential.GetToken(ctx, policy.TokenRequestOptions{Scopes: []string{c.endpoint() + "/.default"}})
	if err != nil {
		// The SDK's error is laid out as a page, with rules.
		words := slices.DeleteFunc(strings.Fields(err.Error()), func(word string) bool { return strings.HasPrefix(word, "----") })
		return "", errors.New(strings.Join(words, " "))
	}
	c.s.Header.Set("Authorization", "Bearer "+token.Token)
	return ownerOf(token.Token), nil
}

// ownerOf reads a token's claims only to show them.
func ownerOf(token string) string {
	_, rest, _ := strings.Cut(token, ".")
	payload, _, _ := strings.Cut(rest, ".")
	decoded, err := base64.RawURLEncoding.DecodeString(payload)
	var claims struct{ UPN, OID, TID string }
	if err != nil || json.Unmarshal(decoded, &claims) != nil {
		return "an identity whose token does not state its name"
	}
	return cmp.Or(claims.UPN, "the principal "+claims.OID) + " in the tenant " + claims.TID
}

// address returns the URL of a resource. Whatever the id is, the token goes only to Resource Manager.
func (c *checker) address(id, version string) string {
	return c.endpoint() + "/" + strings.TrimPrefix(id, "/") + "?api-version=" + version
}

func (c *checker) get(ctx context.Context, id, version string, output any) error {
	return c.s.JSON(ctx, c.address(id, version), nil, output)
}

func list[T any](ctx context.Context, c *checker, address string) ([]T, error) {
	var all []T
	for range account.MostPages {
		var page struct {
			Value    []T
			NextLink string
		}
		if err := c.s.JSON(ctx, address, nil, &page); err != nil {
			return nil, err
		}
		all = append(all, page.Value...)
		if page.NextLink == "" {
			return all, nil
		}
		next, err := url.Parse(page.NextLink)
		if err != nil {
			return nil, err
		}
		address = c.endpoint() + "/" + strings.TrimPrefix(next.RequestURI(), "/")
	}
	return nil, account.ErrEndlessList
}

// sameLocation also accepts a display name, such as "West Europe".
func (c *checker) sameLocation(name string) bool {
	return strings.EqualFold(strings.ReplaceAll(name, " ", ""), c.location)
}
