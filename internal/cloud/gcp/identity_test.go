package gcp

import (
	"strconv"
	"testing"
	"testing/synctest"
	"time"

	"github.com/strongroom/strongroom/internal/cloud/cloudtest"
)

func TestTokensAreRenewedEarly(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		token := func(text string, seconds int) cloudtest.Response {
			return cloudtest.OK(`{"access_token":"` + text + `","expires_in":` + strconv.Itoa(seconds) + `,"token_type":"Bearer"}`)
		}
		metadata := cloudtest.NewScript(t, Name, map[string][]cloudtest.Response{accountPath + "token": {token("first", 600), token("second", 3599)}})
		source := credentials(metadata)
		for _, c := range []struct {
			after time.Duration
			want  string
		}{{0, "first"}, {5 * time.Minute, "first"}, {2 * time.Minute, "second"}} {
			time.Sleep(c.after)
			if got, err := source.Token(); err != nil || got.AccessToken != c.want || got.Type() != "Bearer" {
				t.Errorf("after %v: %v, want %s", c.after, err, c.want)
			}
		}
	})
}

func TestIdentityToken(t *testing.T) {
	metadata := cloudtest.NewScript(t, Name, map[string][]cloudtest.Response{
		accountPath + "identity?audience=https%3A%2F%2Fvault.example%2Frole&format=full": {cloudtest.OK("a.b.c\n")},
	})
	if got, err := identityToken(t.Context(), metadata, "https://vault.example/role"); err != nil || got != "a.b.c" {
		t.Errorf("%q, %v", got, err)
	}
}

// A response without the requested value is an error.
func FuzzCredentials(f *testing.F) {
	for _, seed := range []string{
		`{"access_token":"t","expires_in":3599,"expires_on":"1893456000"}`,
		`{`, `[]`, "a\nb",
	} {
		f.Add(seed)
	}
	f.Fuzz(func(t *testing.T, body string) {
		metadata := cloudtest.Always(body)
		if token, err := credentials(metadata).Token(); err == nil && token.AccessToken == "" {
			t.Error("empty token")
		}
	})
}
