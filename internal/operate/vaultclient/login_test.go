package vaultclient

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"time"

	"github.com/strongroom/strongroom/internal/base/hints"
)

func TestLoginWithoutATokenFails(t *testing.T) {
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		fmt.Fprint(w, `{"auth": {"client_token": "", "mfa_requirement": {}}}`)
	}))
	defer server.Close()
	c := Connection{Address: server.URL, Transport: &http.Transport{}}
	for mount, path := range map[string]string{"": "auth/cert/login", "/people/": "auth/people/login"} {
		_, err := c.Login(t.Context(), mount, "admins", Options{Timeout: time.Minute})
		if !strings.Contains(hints.Render(err), path+" has returned no token") {
			t.Errorf("with the mount %q, got %v", mount, err)
		}
	}
}
