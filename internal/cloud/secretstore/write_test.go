package secretstore

import (
	"encoding/json"
	"fmt"
	"hash/crc32"
	"net/http"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/cloud"
	"github.com/strongroom/strongroom/internal/cloud/all"
	"github.com/strongroom/strongroom/internal/cloud/cloudtest"
)

// store is a stand-in for a cloud's secret store. It enforces what the references of the calls say.
type store struct {
	t       *testing.T
	mu      sync.Mutex
	secrets map[string][]string // name → versions
	denied  bool
	busy    int // requests that are throttled
}

// metadata is the metadata service of an instance in each of the clouds.
func metadata(platform, path string) (int, string) {
	later := time.Now().Add(time.Hour)
	document := map[string]any{ // the token responses of Google and Azure
		"access_token": "token", "token_type": "Bearer", "expires_in": json.Number("3600"), "expires_on": fmt.Sprint(later.Unix()),
	}
	switch {
	case strings.HasSuffix(path, "/security-credentials/"):
		return http.StatusOK, "vault"
	case platform == "aws":
		document = map[string]any{"Code": "Success", "AccessKeyId": "AKIAEXAMPLE", "SecretAccessKey": "secret", "Token": "session", "Expiration": later.Format(time.RFC3339)}
	case strings.HasPrefix(path, "/metadata/instance/compute?"):
		document = map[string]any{"azEnvironment": "AzureUSGovernmentCloud", "subscriptionId": "s", "resourceId": "r"}
	}
	content, _ := json.Marshal(document)
	return http.StatusOK, string(content)
}

// serve puts a handler where a host is, and returns an instance that finds it there.
func (s *store) serve(host string, h func(w http.ResponseWriter, r *http.Request)) cloud.Instance {
	s.secrets = map[string][]string{}
	n := cloudtest.NewNetwork(s.t)
	n.Serve(host, http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		s.mu.Lock()
		defer s.mu.Unlock()
		if s.busy > 0 {
			s.busy--
			w.WriteHeader(http.StatusServiceUnavailable)
			return
		}
		h(w, r)
	}))
	return cloud.Instance{Metadata: cloudtest.MetadataFunc(metadata), HTTP: n.Client()}
}

// open returns the secret of a sink block.
func (s *store) open(instance cloud.Instance, label string, o cloud.Options) cloud.Secret {
	s.t.Helper()
	secret, err := all.Providers().SecretStores().Find(label).Open(s.t.Context(), instance, o)
	if err != nil {
		s.t.Fatal(err)
	}
	return secret
}

func crc(b []byte) uint32 { return crc32.Checksum(b, crc32.MakeTable(crc32.Castagnoli)) }

func respond(w http.ResponseWriter, status int, v any) {
	w.Header().Set("Content-Type", "application/json")
	w.WriteHeader(status)
	_ = json.NewEncoder(w).Encode(v)
}

// behaves is what every sink does, whatever the store.
func (s *store) behaves(sink cloud.Secret) {
	t := s.t
	t.Helper()
	ctx := t.Context()
	s.busy = 1
	if c, err := sink.Read(ctx); err != nil || c.Content != nil || c.Version != "" {
		t.Fatalf("an empty store: %+v, %v", c, err)
	}
	var there cloud.Content
	for _, text := range []string{"{\"first\": \"ä\"}\n", "second", "{\"first\": \"ä\"}\n"} { // the last is no repetition of the first
		if err := sink.Write(ctx, []byte(text), there); err != nil {
			t.Fatal(err)
		}
		var err error
		if there, err = sink.Read(ctx); err != nil || string(there.Content) != text || there.Version == "" {
			t.Fatalf("%q, version %q, %v", there.Content, there.Version, err)
		}
	}
	s.denied = true
	_, err := sink.Read(ctx)
	for what, err := range map[string]error{"read": err, "write": sink.Write(ctx, []byte("x"), cloud.Content{})} {
		if err == nil || !strings.Contains(hints.Render(err), "hint: grant the identity of this instance") {
			t.Errorf("%s, denied: %v", what, err)
		}
	}
	s.denied = false
}

// Reference: Secrets Manager's API, CreateSecret, GetSecretValue, PutSecretValue.
func TestAWSSecretsManager(t *testing.T) {
	s := &store{t: t}
	tokens := map[string]string{} // version id → content
	instance := s.serve("secretsmanager.eusc-de-east-1.amazonaws.eu", func(w http.ResponseWriter, r *http.Request) {
		refuse := func(code, message string) {
			respond(w, http.StatusBadRequest, map[string]string{"__type": code, "Message": message})
		}
		var in struct{ Name, SecretId, SecretString, ClientRequestToken string } //nolint:revive // The service's spelling.
		_, action, _ := strings.Cut(r.Header.Get("X-Amz-Target"), ".")
		if err := json.NewDecoder(r.Body).Decode(&in); err != nil {
			refuse("SerializationException", hints.Render(err))
			return
		}
		versions, exists := s.secrets[in.Name+in.SecretId]
		content, used := tokens[in.ClientRequestToken]
		switch {
		case !strings.Contains(r.Header.Get("Authorization"), "/eusc-de-east-1/secretsmanager/aws4_request"):
			refuse("InvalidSignatureException", "")
		case s.denied:
			refuse("AccessDeniedException", "User is not authorized")
		case action == "GetSecretValue" && len(versions) == 0:
			refuse("ResourceNotFoundException", "Secrets Manager can't find the specified secret value for staging label: AWSCURRENT")
		case action == "GetSecretValue":
			respond(w, http.StatusOK, map[string]any{"Name": in.SecretId, "VersionId": fmt.Sprint(len(versions)), "SecretString": versions[len(versions)-1]})
		case action == "CreateSecret" && exists, used && content != in.SecretString:
			refuse("ResourceExistsException", "exists")
		case action == "PutSecretValue" && !exists:
			refuse("ResourceNotFoundException", "Secrets Manager can't find the specified secret.")
		default:
			if !used { // or else the request is a repetition
				tokens[in.ClientRequestToken] = in.SecretString
				s.secrets[in.Name+in.SecretId] = append(versions, in.SecretString)
			}
			respond(w, http.StatusOK, map[string]any{"Name": in.Name + in.SecretId})
		}
	})
	sink := s.open(instance, "aws_secrets_manager", cloud.Options{"region": "eusc-de-east-1", "name": "strongroom/alice"})
	s.behaves(sink)
	if err := sink.Write(t.Context(), []byte("x"), cloud.Content{}); err == nil || !strings.Contains(err.Error(), "exists already") {
		t.Errorf("over a secret that was not read: %v", err)
	}
	s.secrets["strongroom/bob"] = []string{} // without a value
	sink = s.open(instance, "aws_secrets_manager", cloud.Options{"region": "eusc-de-east-1", "name": "strongroom/bob"})
	if err := sink.Write(t.Context(), []byte("x"), cloud.Content{}); err != nil || len(s.secrets["strongroom/bob"]) != 1 {
		t.Errorf("into a secret without a value: %v", err)
	}
	if err := sink.Write(t.Context(), []byte("x"), cloud.Content{}); err != nil || len(s.secrets["strongroom/bob"]) != 1 {
		t.Errorf("again, after a lost response: %v", err)
	}
}

// Reference: Secret Manager's REST API, and its page on consistency.
func TestGCPSecretManager(t *testing.T) {
	s := &store{t: t}
	const parent = "/v1/projects/prod-1/secrets"
	instance := s.serve("secretmanager.googleapis.com", func(w http.ResponseWriter, r *http.Request) {
		refuse := func(status int, code string) {
			respond(w, status, map[string]any{"error": map[string]any{"code": status, "status": code, "message": "no"}})
		}
		var in struct {
			Replication *struct{ Automatic *struct{} }
			Payload     struct {
				Data       []byte
				DataCrc32c string
			}
		}
		if r.Method == http.MethodPost && json.NewDecoder(r.Body).Decode(&in) != nil {
			refuse(http.StatusBadRequest, "INVALID_ARGUMENT")
			return
		}
		path, action, _ := strings.Cut(strings.TrimPrefix(r.URL.Path, parent+"/"), ":")
		name, version, _ := strings.Cut(path, "/versions/")
		versions, exists := s.secrets[name]
		number := 0
		if _, err := fmt.Sscan(version, &number); err != nil && version == "latest" {
			number = len(versions) - 1 // behind
		}
		switch {
		case r.Header.Get("Authorization") != "Bearer token":
			refuse(http.StatusUnauthorized, "UNAUTHENTICATED")
		case s.denied:
			refuse(http.StatusForbidden, "PERMISSION_DENIED")
		case r.Method == http.MethodPost && r.URL.Path == parent && in.Replication != nil && in.Replication.Automatic != nil:
			name = r.URL.Query().Get("secretId")
			if _, exists := s.secrets[name]; exists {
				refuse(http.StatusConflict, "ALREADY_EXISTS")
				return
			}
			s.secrets[name] = []string{}
			respond(w, http.StatusOK, map[string]any{"name": "projects/1/secrets/" + name})
		case exists && action == "addVersion" && in.Payload.DataCrc32c == fmt.Sprint(crc(in.Payload.Data)):
			s.secrets[name] = append(versions, string(in.Payload.Data))
			respond(w, http.StatusOK, map[string]any{"name": fmt.Sprintf("projects/1/secrets/%s/versions/%d", name, len(versions)+1), "state": "ENABLED"})
		case action == "access" && number > 0 && number <= len(versions):
			content := []byte(versions[number-1])
			respond(w, http.StatusOK, map[string]any{"name": fmt.Sprintf("projects/1/secrets/%s/versions/%d", name, number),
				"payload": map[string]any{"data": content, "dataCrc32c": fmt.Sprint(crc(content))}})
		default:
			refuse(http.StatusNotFound, "NOT_FOUND")
		}
	})
	s.behaves(s.open(instance, "gcp_secret_manager", cloud.Options{"project": "prod-1", "name": "alice"}))
	s.secrets["bob"] = []string{} // without a version
	if err := s.open(instance, "gcp_secret_manager", cloud.Options{"project": "prod-1", "name": "bob"}).Write(t.Context(), []byte("x"), cloud.Content{}); err != nil {
		t.Error(err)
	}
}

// Reference: Key Vault's REST API, Get Secret and Set Secret.
func TestAzureKeyVault(t *testing.T) {
	s := &store{t: t}
	const host = "prod-1.vault.usgovcloudapi.net"
	instance := s.serve(host, func(w http.ResponseWriter, r *http.Request) {
		refuse := func(status int, code string) {
			respond(w, status, map[string]any{"error": map[string]any{"code": code, "message": "no"}})
		}
		if r.Header.Get("Authorization") != "Bearer token" {
			w.Header().Set("WWW-Authenticate", `Bearer authorization="https://login.microsoftonline.us/0", resource="https://vault.usgovcloudapi.net"`)
			refuse(http.StatusUnauthorized, "Unauthorized")
			return
		}
		name := strings.Trim(strings.TrimPrefix(r.URL.Path, "/secrets/"), "/")
		var in struct{ Value, ContentType *string }
		switch {
		case r.URL.Query().Get("api-version") == "":
			refuse(http.StatusBadRequest, "BadParameter")
			return
		case s.denied:
			refuse(http.StatusForbidden, "Forbidden")
			return
		case r.Method == http.MethodPut && json.NewDecoder(r.Body).Decode(&in) == nil && in.Value != nil:
			s.secrets[name] = append(s.secrets[name], *in.Value)
		case len(s.secrets[name]) == 0:
			refuse(http.StatusNotFound, "SecretNotFound")
			return
		}
		versions := s.secrets[name]
		respond(w, http.StatusOK, map[string]any{"id": fmt.Sprintf("https://%s/secrets/%s/%d", host, name, len(versions)), "value": versions[len(versions)-1]})
	})
	s.behaves(s.open(instance, "azure_key_vault", cloud.Options{"vault_name": "prod-1", "name": "alice"}))
}
