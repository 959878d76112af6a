package secretstore

import (
	"io"
	"net/http"
	"net/url"
	"strconv"
	"strings"
	"testing"

	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/cloud"
	"github.com/strongroom/strongroom/internal/cloud/cloudtest"
)

// scopedMetadata gives tokens that tell the stores which provider has issued them, and for which resource.
func scopedMetadata(platform, path string) (int, string) {
	token := platform
	if _, resource, ok := strings.Cut(path, "resource="); ok {
		token, _ = url.QueryUnescape(resource)
	}
	status, content := metadata(platform, path)
	return status, strings.Replace(content, `"token"`, strconv.Quote(token), 1)
}

// The stores, by the requests and responses of their references:
// docs.aws.amazon.com/secretsmanager/latest/apireference/API_GetSecretValue.html,
// cloud.google.com/secret-manager/docs/reference/rest/v1/projects.secrets.versions/access,
// learn.microsoft.com/rest/api/keyvault/secrets/get-secret/get-secret.
func stores(w http.ResponseWriter, r *http.Request) {
	body, _ := io.ReadAll(r.Body)
	authorization := r.Header.Get("Authorization")
	w.Header().Set("Content-Type", "application/json")
	reply := func(status int, text string) {
		w.WriteHeader(status)
		_, _ = io.WriteString(w, text)
	}
	switch {
	case r.Host == "secretsmanager.eu-central-1.amazonaws.com" && r.Header.Get("X-Amz-Target") == "secretsmanager.GetSecretValue" &&
		strings.Contains(authorization, "/eu-central-1/secretsmanager/aws4_request"):
		switch {
		case strings.Contains(string(body), `:secret:tls/key-AbCdEf"`):
			reply(200, `{"SecretString":"key"}`)
		case strings.Contains(string(body), `:secret:binary-AbCdEf"`):
			reply(200, `{"SecretBinary":"a2V5"}`)
		default:
			w.Header().Set("X-Amzn-Errortype", "AccessDeniedException")
			reply(400, `{"__type":"AccessDeniedException","Message":"not authorized"}`)
		}
	case r.Host == "secretmanager.googleapis.com" && authorization == "Bearer gcp":
		switch r.URL.Path {
		case "/v1/projects/p-1/secrets/key/versions/latest:access", "/v1/projects/p-1/secrets/key/versions/7:access":
			reply(200, `{"name":"projects/1/secrets/key/versions/7","payload":{"data":"a2V5"}}`)
		case "/v1/projects/p-1/secrets/large/versions/latest:access":
			reply(200, `{"payload":{"data":"`+strings.Repeat("a2V5", 1<<20/4)+`"}}`)
		default:
			reply(403, `{"error":{"code":403,"message":"Permission denied","status":"PERMISSION_DENIED"}}`)
		}
	case r.Host == "nodes.vault.azure.net" && authorization == "": // the client learns the scope from the challenge
		w.Header().Set("WWW-Authenticate", `Bearer authorization="https://login.microsoftonline.com/0", resource="https://vault.azure.net"`)
		reply(401, `{}`)
	case r.Host == "nodes.vault.azure.net" && authorization == "Bearer https://vault.azure.net":
		if strings.TrimSuffix(r.URL.Path, "/") == "/secrets/key" {
			reply(200, `{"value":"key","id":"https://nodes.vault.azure.net/secrets/key/0123456789abcdef0123456789abcdef"}`)
			return
		}
		reply(403, `{"error":{"code":"Forbidden","message":"no"}}`)
	default:
		reply(500, "unexpected request: "+r.Host+r.URL.String()+" "+authorization)
	}
}

func TestRead(t *testing.T) {
	n := cloudtest.NewNetwork(t)
	for _, host := range []string{
		"secretsmanager.eu-central-1.amazonaws.com", "secretmanager.googleapis.com", "nodes.vault.azure.net",
	} {
		n.Serve(host, http.HandlerFunc(stores))
	}
	client := open(cloud.Instance{Metadata: cloudtest.MetadataFunc(scopedMetadata), HTTP: n.Client()})
	const arn = "arn:aws:secretsmanager:eu-central-1:123456789012:secret:"
	for text, want := range map[string]string{
		arn + "tls/key-AbCdEf":                        "",
		arn + "binary-AbCdEf":                         "",
		arn + "other-AbCdEf":                          ": AccessDeniedException: not authorized\n  hint: grant the instance's role secretsmanager:GetSecretValue",
		"projects/p-1/secrets/key":                    "",
		"projects/p-1/secrets/key/versions/7":         "",
		"projects/p-1/secrets/other":                  "Permission denied\n  hint: grant the instance's service account",
		"projects/p-1/secrets/large":                  "invalid response",
		"https://nodes.vault.azure.net/secrets/key":   "",
		"https://nodes.vault.azure.net/secrets/other": "HTTP status 403: Forbidden: no\n  hint: grant the instance's managed identity",
	} {
		got, err := client.Read(t.Context(), text)
		switch {
		case want == "" && (err != nil || string(got) != "key"):
			t.Errorf("%s: %q, %v", text, got, err)
		case want != "" && (err == nil || !strings.Contains(hints.Render(err), want)):
			t.Errorf("%s: %v, want an error with %q", text, err, want)
		}
	}
}
