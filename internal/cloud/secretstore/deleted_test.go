package secretstore

import (
	"net/http"
	"strings"
	"testing"

	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/cloud"
	"github.com/strongroom/strongroom/internal/cloud/cloudtest"
)

type object = map[string]any

func expectError(t *testing.T, what string, err error, want string) {
	t.Helper()
	if err == nil || !strings.Contains(hints.Render(err), want) {
		t.Errorf("%s: %v, want an error with %q", what, err, want)
	}
}

func expectEmpty(t *testing.T, what string, sink cloud.Secret) {
	t.Helper()
	if c, err := sink.Read(t.Context()); err != nil || c.Content != nil {
		t.Errorf("%s: %q, %v, want an empty sink", what, c.Content, err)
	}
}

func TestAWSSecretThatIsScheduledForDeletion(t *testing.T) {
	s := &store{t: t}
	instance := s.serve("secretsmanager.eu-central-1.amazonaws.com", func(w http.ResponseWriter, _ *http.Request) {
		respond(w, http.StatusBadRequest, object{"__type": "InvalidRequestException", "Message": "marked for deletion"})
	})
	sink := s.open(instance, "aws_secrets_manager", cloud.Options{"region": "eu-central-1", "name": "vault/alice"})
	const remedy = "delete-secret --secret-id vault/alice --force-delete-without-recovery"
	_, err := sink.Read(t.Context())
	expectError(t, "read", err, remedy)
	expectError(t, "write", sink.Write(t.Context(), []byte("x"), cloud.Content{}), remedy)
	_, err = open(instance).Read(t.Context(), "arn:aws:secretsmanager:eu-central-1:123456789012:secret:key-AbCdEf")
	expectError(t, "a reference", err, "restore-secret")
}

func TestGCPSecretThatIsDestroyedOrDisabled(t *testing.T) {
	s := &store{t: t}
	instance := s.serve("secretmanager.googleapis.com", func(w http.ResponseWriter, r *http.Request) {
		state := "DISABLED"
		if strings.Contains(r.URL.Path, "/gone/") {
			state = "DESTROYED"
		}
		respond(w, http.StatusBadRequest, object{"error": object{
			"code": 400, "status": "FAILED_PRECONDITION", "message": "Secret Version [" + r.URL.Path + "] is in " + state + " state.",
		}})
	})
	sink := func(name string) cloud.Secret {
		return s.open(instance, "gcp_secret_manager", cloud.Options{"project": "prod-1", "name": name})
	}
	expectEmpty(t, "destroyed", sink("gone"))
	_, err := sink("DESTROYED").Read(t.Context())
	expectError(t, "disabled", err, "hint: a disabled version may hold a share")
	for _, name := range []string{"gone", "off"} {
		_, err = open(instance).Read(t.Context(), "projects/prod-1/secrets/"+name)
		expectError(t, "a reference to "+name, err, "hint: enable the version or add a new one")
	}
}

// keyVault has a secret in each state, under the name of that state.
func keyVault(w http.ResponseWriter, r *http.Request) {
	refuse := func(status int, code, inner, message string) {
		respond(w, status, object{"error": object{"code": code, "message": message, "innererror": object{"code": inner}}})
	}
	if r.Header.Get("Authorization") == "" {
		w.Header().Set("WWW-Authenticate",
			`Bearer authorization="https://login.microsoftonline.us/0", resource="https://vault.usgovcloudapi.net"`)
		refuse(http.StatusUnauthorized, "Unauthorized", "", "")
		return
	}
	switch r.Method + " " + strings.Trim(r.URL.Path, "/") {
	case "GET secrets/full":
		respond(w, http.StatusOK, object{"id": "1", "value": "key"})
	case "GET secrets/blank":
		respond(w, http.StatusOK, object{"id": "2", "value": " "})
	case "GET secrets/disabled":
		refuse(http.StatusForbidden, "Forbidden", "SecretDisabled", "not allowed on a disabled secret")
	case "GET deletedsecrets/deleted":
		respond(w, http.StatusOK, object{"id": "3"})
	case "GET deletedsecrets/hidden":
		refuse(http.StatusForbidden, "Forbidden", "ForbiddenByRbac", "no")
	case "GET deletedsecrets/unanswered":
		refuse(http.StatusNotImplemented, "InternalError", "", "no")
	case "PUT secrets/hidden":
		refuse(http.StatusConflict, "Conflict", "ObjectIsDeletedButRecoverable", "no")
	default:
		refuse(http.StatusNotFound, "SecretNotFound", "", "no")
	}
}

const keyVaultHost = "prod-1.vault.usgovcloudapi.net"

func TestAzureSecretThatIsDeletedOrDisabled(t *testing.T) {
	s := &store{t: t}
	instance := s.serve(keyVaultHost, keyVault)
	sink := func(name string) cloud.Secret {
		return s.open(instance, "azure_key_vault", cloud.Options{"vault_name": "prod-1", "name": name})
	}
	for name, want := range map[string]string{
		"deleted":    "az keyvault secret purge --vault-name prod-1 --name deleted",
		"disabled":   "hint: the secret is disabled",
		"unanswered": "cannot tell whether a deleted secret has this name",
	} {
		_, err := sink(name).Read(t.Context())
		expectError(t, name, err, want)
	}
	// The role of an existing cluster may not see deleted secrets.
	for _, name := range []string{"new", "blank", "hidden"} {
		expectEmpty(t, name, sink(name))
	}
	expectError(t, "write", sink("hidden").Write(t.Context(), []byte("x"), cloud.Content{}), "az keyvault secret purge")
	_, err := open(instance).Read(t.Context(), "https://"+keyVaultHost+"/secrets/disabled")
	expectError(t, "a reference", err, "hint: the secret is disabled")
}

func TestAzureSecretWithOneOfSeveralIdentities(t *testing.T) {
	const id = "22222222-89ab-cdef-0123-456789abcdef"
	s := &store{t: t}
	instance := s.serve(keyVaultHost, keyVault)
	instance.Metadata = cloudtest.MetadataFunc(func(platform, path string) (int, string) {
		if strings.Contains(path, "/oauth2/token") && !strings.Contains(path, "client_id="+id) {
			return http.StatusBadRequest, ""
		}
		return metadata(platform, path)
	})
	sink := s.open(instance, "azure_key_vault", cloud.Options{"vault_name": "prod-1", "name": "full", "client_id": id})
	if c, err := sink.Read(t.Context()); err != nil || string(c.Content) != "key" {
		t.Errorf("a sink: %q, %v", c.Content, err)
	}
	const reference = "https://" + keyVaultHost + "/secrets/full"
	if got, err := open(instance).Read(t.Context(), reference+"?client_id="+id); err != nil || string(got) != "key" {
		t.Errorf("a reference: %q, %v", got, err)
	}
	_, err := open(instance).Read(t.Context(), reference)
	expectError(t, "without client_id", err, "?client_id=")
}
