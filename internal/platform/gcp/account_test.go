package gcp

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"slices"
	"sync/atomic"
	"testing"

	"github.com/strongroom/strongroom/internal/cloud/all"
	"github.com/strongroom/strongroom/internal/platform/scalinggroup/apitest"
	"github.com/strongroom/strongroom/internal/testkit/must"
)

func TestStoreAndSecretMayExist(t *testing.T) {
	c := &client{project: "prod-1", bucket: "b", transport: apitest.Expect(t, []apitest.Exchange{
		{Request: `POST .*/b\?project=prod-1 .*"publicAccessPrevention":"enforced".*"versioning":{"enabled":true}`, Status: 409},
		{Request: `GET .*/b/b/o/cloud.state\?alt=media`, Status: 404, Answer: "No such object"},
		{Request: `POST .*/upload/.*/b/b/o\?uploadType=media&name=cloud.state .* {"a":1}`},
		{Request: `POST .*/projects/prod-1/secrets\?secretId=b-tls `, Status: 409},
		{Request: `POST .*/projects/prod-1/secrets/b-tls:addVersion .*"data":"UEVN"`},
	})}
	must.NoError(t, c.CreateStore(t.Context()))
	if notes := must.Get(c.ReadNotes(t.Context())); notes != nil {
		t.Errorf("the notes are %q", notes)
	}
	must.NoError(t, c.WriteNotes(t.Context(), []byte(`{"a":1}`)))
	if reference := must.Get(c.WriteSecret(t.Context(), []byte("PEM"))); all.Providers().SecretStoreOf(reference) == nil {
		t.Errorf("a node cannot read %s", reference)
	}
}

func TestGcloudGetsANewTokenOfTheDefaultCredentialsForEachScript(t *testing.T) {
	var issued atomic.Int32
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		w.Header().Set("Content-Type", "application/json")
		fmt.Fprintf(w, `{"access_token": "token-%d", "expires_in": 3600}`, issued.Add(1))
	}))
	defer server.Close()
	file := filepath.Join(t.TempDir(), "credentials.json")
	content := fmt.Sprintf(`{"type": "authorized_user", "refresh_token": "refresh", "token_uri": %q}`, server.URL)
	must.NoError(t, os.WriteFile(file, []byte(content), 0o600))
	t.Setenv("GOOGLE_APPLICATION_CREDENTIALS", file)

	c := &client{}
	for _, want := range []string{"CLOUDSDK_AUTH_ACCESS_TOKEN=token-1", "CLOUDSDK_AUTH_ACCESS_TOKEN=token-2"} {
		if got := must.Get(c.ProgramCredentials(t.Context())); !slices.Equal(got, []string{want}) {
			t.Errorf("got %q, want %s", got, want)
		}
	}
}

func TestClusterNameSuitsABucket(t *testing.T) {
	for name, refused := range map[string]bool{"vault-prod": false, "prod": true, "vault-google": true, "goog-vault": true} {
		if err := Platform().CheckCluster(name); (err != nil) != refused {
			t.Errorf("%s: got %v", name, err)
		}
	}
}
