package azure

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"regexp"
	"strings"
	"sync"

	"github.com/Azure/azure-sdk-for-go/sdk/azcore"
	"github.com/Azure/azure-sdk-for-go/sdk/security/keyvault/azsecrets"

	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/cloud"
)

func secretStore() *cloud.SecretStore {
	return &cloud.SecretStore{
		Block: cloud.Block{
			Label: "azure_key_vault",
			Host:  func(o cloud.Options, _ string) string { return o["vault_name"] + ".vault.azure.net" },
			Keys:  []cloud.Key{{Name: "name", Required: true}, {Name: "vault_name", Required: true}, {Name: "client_id"}},
			Check: func(o cloud.Options) []cloud.Problem {
				var p cloud.Problems
				p.Names(o, cloud.IsPlainName, "name", "vault_name")
				checkClientID(&p, o)
				return p
			},
		},
		Place:  func(o cloud.Options) []string { return []string{o["vault_name"], o["name"]} },
		Open:   openSecret,
		Owns:   func(text string) bool { return strings.Contains(text, ".vault.") && secretID().MatchString(text) },
		HostOf: func(id string) string { return strings.Split(id, "/")[2] },
		Reader: secretReader,
	}
}

// secretID is https://VAULT.vault.azure.net/secrets/NAME, optionally with /VERSION and ?client_id=ID. It is compiled on
// first use.
var secretID = sync.OnceValue(func() *regexp.Regexp {
	return regexp.MustCompile(`^https://[A-Za-z0-9-]{3,24}\.vault\.(azure\.net|azure\.cn|usgovcloudapi\.net)` +
		`/secrets/[A-Za-z0-9-]{1,127}(/[0-9a-f]{32})?(\?client_id=[^&#]+)?$`)
})

func secretReader(instance cloud.Instance) cloud.SecretReader {
	return func(ctx context.Context, id string) ([]byte, error) {
		id, clientID, _ := strings.Cut(id, "?client_id=")
		vault, path, _ := strings.Cut(id, "/secrets/")
		name, version, _ := strings.Cut(path, "/")
		client, err := vaultClient(instance, vault, clientID)
		if err != nil {
			return nil, err
		}
		out, err := client.GetSecret(ctx, name, version, nil)
		if isDisabled(err) {
			return nil, hints.With(describe(err, "", ""), "the secret is disabled: enable it, or add a version")
		}
		if err != nil {
			return nil, describe(err, "grant the instance's managed identity the role Key Vault Secrets User", cloud.NoSecret)
		}
		if out.Value == nil {
			return nil, errors.New("the response has no value")
		}
		return []byte(*out.Value), nil
	}
}

// isDisabled reports whether a version is disabled. Its status is that of a missing permission.
func isDisabled(err error) bool {
	e, ok := errors.AsType[*azcore.ResponseError](err)
	return ok && e.StatusCode == http.StatusForbidden && strings.Contains(message(e.RawResponse), "disabled secret")
}

// statusOf returns the HTTP status of an error response, or 0.
func statusOf(err error) int {
	if e, ok := errors.AsType[*azcore.ResponseError](err); ok {
		return e.StatusCode
	}
	return 0
}

func vaultClient(instance cloud.Instance, address, clientID string) (*azsecrets.Client, error) {
	return azsecrets.NewClient(address, credentials(instance.Metadata, clientID),
		&azsecrets.ClientOptions{ClientOptions: azcore.ClientOptions{Transport: instance.HTTP}})
}

// secret is a secret in Azure Key Vault.
type secret struct {
	client      *azsecrets.Client
	vault, name string
}

func openSecret(ctx context.Context, instance cloud.Instance, options cloud.Options) (cloud.Secret, error) {
	own, err := thisInstance(ctx, instance.Metadata)
	if err != nil {
		return nil, err
	}
	domain := map[string]string{
		"AzurePublicCloud": "vault.azure.net", "AzureUSGovernmentCloud": "vault.usgovcloudapi.net", "AzureChinaCloud": "vault.azure.cn",
	}[own.Environment]
	if domain == "" {
		return nil, fmt.Errorf("unsupported Azure environment %.80q", own.Environment)
	}
	client, err := vaultClient(instance, "https://"+options["vault_name"]+"."+domain, options["client_id"])
	return &secret{client, options["vault_name"], options["name"]}, err
}

// writeError describes an error of a secret that the bootstrap writes.
func writeError(err error) error {
	return describe(err, "grant the identity of this instance "+
		"secrets/get and secrets/set (role Key Vault Secrets Officer)", "")
}

// Read takes a blank value for none: with purge protection, a secret cannot be emptied in any other way.
func (a *secret) Read(ctx context.Context) (cloud.Content, error) {
	out, err := a.client.GetSecret(ctx, a.name, "", nil)
	switch {
	case statusOf(err) == http.StatusNotFound:
		return cloud.Content{}, a.checkNotDeleted(ctx)
	case isDisabled(err):
		return cloud.Content{}, hints.With(describe(err, "", ""), "the secret is disabled, and may hold a share of "+
			"another cluster: choose another name, or give it a blank value (see imagebuild help empty-sinks)")
	case err != nil:
		return cloud.Content{}, writeError(err)
	case out.Value == nil || out.ID == nil:
		return cloud.Content{}, errors.New("the response has no value")
	case strings.TrimSpace(*out.Value) == "":
		return cloud.Content{}, nil
	}
	return cloud.Content{Content: []byte(*out.Value), Version: string(*out.ID)}, nil
}

// checkNotDeleted fails for a soft-deleted secret, which is read like one that does not exist, but cannot be written.
// An identity that may not see deleted secrets learns of it only from Write.
func (a *secret) checkNotDeleted(ctx context.Context) error {
	_, err := a.client.GetDeletedSecret(ctx, a.name, nil)
	switch statusOf(err) {
	case http.StatusNotFound, http.StatusForbidden, http.StatusBadRequest: // the last: the vault has no soft delete
		return nil
	}
	if err != nil {
		return fmt.Errorf("cannot tell whether a deleted secret has this name: %w", writeError(err))
	}
	return hints.With(errors.New("the secret is soft-deleted, and its name cannot be used again"), a.deletedHint())
}

func (a *secret) deletedHint() string {
	return "if nobody needs its content, run: az keyvault secret purge --vault-name " + a.vault + " --name " + a.name +
		"; with purge protection, recover it and give it a blank value (see imagebuild help empty-sinks)"
}

// Write adds a version. Key Vault has no conditional writes, but keeps the older versions.
func (a *secret) Write(ctx context.Context, content []byte, _ cloud.Content) error {
	_, err := a.client.SetSecret(ctx, a.name, azsecrets.SetSecretParameters{Value: new(string(content)), ContentType: new("application/json")}, nil)
	if statusOf(err) == http.StatusConflict {
		return hints.With(writeError(err), a.deletedHint())
	}
	return writeError(err)
}
