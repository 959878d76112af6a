package issue

import (
	"net/http"
	"net/http/httptest"
	"testing"

	"golang.org/x/crypto/acme"

	"github.com/strongroom/strongroom/internal/testkit/certtest"
	"github.com/strongroom/strongroom/internal/testkit/must"
)

func TestNodeAnswersTheChallengeOfAnotherNodeWithItsAccount(t *testing.T) {
	key := certtest.NewKey(t)
	get := func(path string) *httptest.ResponseRecorder {
		response := httptest.NewRecorder()
		responder{&acme.Client{Key: key}}.ServeHTTP(response, httptest.NewRequest(http.MethodGet, path, nil))
		return response
	}
	want := "a-token." + must.Get(acme.JWKThumbprint(key.Public()))
	if got := get("/.well-known/acme-challenge/a-token").Body.String(); got != want {
		t.Errorf("got %q, want %q", got, want)
	}
	for _, path := range []string{"/a-token", "/.well-known/acme-challenge/", "/.well-known/acme-challenge/%3Cb%3E"} {
		if status := get(path).Code; status != http.StatusNotFound {
			t.Errorf("%s has the status %d", path, status)
		}
	}
}
