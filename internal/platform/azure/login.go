package azure

import (
	"context"
	"encoding/base64"
	"encoding/json"
	"errors"
	"net/http"
	"os/exec"
	"strings"
	"time"

	"github.com/Azure/azure-sdk-for-go/sdk/azcore"
	"github.com/Azure/azure-sdk-for-go/sdk/azcore/policy"
	"github.com/Azure/azure-sdk-for-go/sdk/azidentity"

	"github.com/strongroom/strongroom/internal/base/hints"
)

// The audiences of tokens.
const (
	management = "https://management.azure.com"
	storage    = "https://storage.azure.com"
)

func (c *client) Login(ctx context.Context) (err error) {
	var options azidentity.DefaultAzureCredentialOptions
	options.Transport = http.DefaultClient // Its errors name the proxy.
	c.credential, err = azidentity.NewDefaultAzureCredential(&options)
	if err == nil {
		err = c.readGroup(ctx)
	}
	if err != nil {
		return hints.With(err, c.loginHint())
	}
	return nil
}

func (c *client) loginHint() string {
	hint := `run "az login" for the subscription ` + c.subscription + ", which must contain the resource group " + c.group +
		"; on a machine with a managed identity, also set AZURE_TOKEN_CREDENTIALS=dev"
	if _, err := exec.LookPath("az"); err != nil {
		return "install the Azure CLI, because az is not in PATH; then " + hint
	}
	return hint
}

func (c *client) readGroup(ctx context.Context) error {
	var group struct{ Location string }
	err := c.get(ctx, c.groupID()+resourcesVersion, &group)
	c.location = group.Location
	return err
}

func (c *client) Credentials(ctx context.Context) ([]string, error) {
	token, err := c.token(ctx, storage)
	return []string{"AZURE_STORAGE_ACCESS_TOKEN=" + token}, err
}

// token keeps the tokens, because each new one may start the program az.
func (c *client) token(ctx context.Context, audience string) (string, error) {
	kept, _ := c.tokens.Load(audience)
	if token, found := kept.(azcore.AccessToken); found && time.Until(token.ExpiresOn) > 4*time.Minute {
		return token.Token, nil
	}
	token, err := c.credential.GetToken(ctx, policy.TokenRequestOptions{Scopes: []string{audience + "/.default"}})
	if err != nil {
		return "", err
	}
	c.tokens.Store(audience, token)
	return token.Token, nil
}

// RoundTrip adds the headers for Resource Manager or for Blob Storage.
func (c *client) RoundTrip(r *http.Request) (*http.Response, error) {
	r = r.Clone(r.Context())
	audience := management
	if strings.HasSuffix(r.URL.Host, blobDomain) {
		audience = storage
		r.Header.Set("X-Ms-Version", "2023-11-03")
		r.Header.Set("X-Ms-Date", time.Now().UTC().Format(http.TimeFormat))
	}
	if audience == storage && r.Method == http.MethodPut {
		r.Header.Set("X-Ms-Blob-Type", "BlockBlob")
	}
	token, err := c.token(r.Context(), audience)
	if err != nil {
		return nil, err
	}
	r.Header.Set("Authorization", "Bearer "+token)
	return c.transport.RoundTrip(r)
}

type caller struct {
	Principal string `json:"oid"`
	Tenant    string `json:"tid"`
}

func (c *client) caller(ctx context.Context) (caller, error) {
	var who caller
	token, err := c.token(ctx, management)
	if err != nil {
		return who, err
	}
	_, rest, _ := strings.Cut(token, ".")
	payload, _, _ := strings.Cut(rest, ".")
	claims, err := base64.RawURLEncoding.DecodeString(payload)
	if err != nil || json.Unmarshal(claims, &who) != nil || who.Principal == "" {
		return who, errors.New("the login's token does not name its principal")
	}
	return who, nil
}
