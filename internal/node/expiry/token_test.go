package expiry

import (
	"encoding/json"
	"errors"
	"net/http"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/strongroom/strongroom/internal/testkit/must"
	"github.com/strongroom/strongroom/internal/testkit/servertest"
	"github.com/strongroom/strongroom/internal/vault"
)

func TestTokensOfARealServer(t *testing.T) {
	server := servertest.Dev(t, servertest.Program(t), servertest.DevOptions{})
	client := vault.New(vault.Options{Address: server.URL, Timeout: time.Minute})
	e := Entry{Kind: Token, Name: "token", Renews: true}
	with := func(token string) Ask {
		return func(path string, out any) error { return client.Read(t.Context(), path, []byte(token), out) }
	}
	type options = map[string]any
	for id, c := range map[string]struct {
		options options
		renews  bool
		states  map[time.Duration]State
	}{
		"daily":   {options{"period": "24h"}, true, map[time.Duration]State{18 * time.Hour: OK, 20 * time.Hour: Warning}},
		"brief":   {options{"period": "20m"}, true, map[time.Duration]State{2 * time.Hour: OK, 4 * time.Hour: Expired}},
		"fixed":   {options{"ttl": "480h", "renewable": false}, false, map[time.Duration]State{0: OK, 19 * Day: Critical}},
		"bounded": {options{"period": "1h", "explicit_max_ttl": "2h"}, true, map[time.Duration]State{100 * time.Minute: Warning}},
		"endless": {options{}, false, map[time.Duration]State{9999 * Day: OK}},
		"narrow":  {options{"policies": []string{"x"}, "no_default_policy": true}, true, map[time.Duration]State{0: Unknown}},
	} {
		c.options["id"] = id
		server.Write(t, "auth/token/create", c.options, nil)
		asked := time.Now()
		entries := e.VaultToken(with(id), nil, asked)
		outage := e.VaultToken(func(string, any) error { return errors.New("no route") }, entries, asked)
		for after, want := range c.states {
			for _, got := range [][]Entry{entries, outage} {
				if Evaluate(got, asked.Add(after))[0].State != want || got[0].Renews != c.renews {
					t.Errorf("%s after %s: want %s, got %+v", id, after, want, got)
				}
			}
		}
	}

	daily := e.VaultToken(with("daily"), nil, now)
	if LookupDue(daily, now.Add(time.Minute)) || !LookupDue(daily, now.Add(time.Hour)) {
		t.Error("a token is not looked up once an hour")
	}
	late := time.Now().Add(20 * time.Hour)
	if got := e.VaultToken(with("daily"), daily, late)[0]; got.StateAt(late) != Warning {
		t.Errorf("a new lookup hides that nobody renews the token: %+v", got)
	}
	server.Write(t, "auth/token/revoke", options{"token": "daily"}, nil)
	want := map[string]State{"vault": Expired, "openbao": Unknown}[servertest.Product().ID]
	if got := e.VaultToken(with("daily"), nil, now)[0]; got.StateAt(now) != want {
		t.Errorf("a revoked token: want %s, got %+v", want, got)
	}

	server.Write(t, "auth/token/create", options{"id": "shortened", "period": "1000h"}, nil)
	if got := e.VaultToken(with("shortened"), nil, now)[0]; !strings.Contains(got.Note, "the period of 1000h0m0s to 768h0m0s") {
		t.Errorf("a period above max_lease_ttl: got %+v", got)
	}
	server.Write(t, "sys/auth/token/tune", options{"max_lease_ttl": "1000h"}, nil)
	server.Write(t, "auth/token/renew", options{"token": "shortened"}, nil)
	if got := e.VaultToken(with("shortened"), nil, now)[0]; got.Note != "" {
		t.Errorf("after the remedy: got %+v", got)
	}

	server.Write(t, "auth/token/create", options{"id": "counted", "num_uses": 3}, nil)
	var counted []Entry
	for range 5 {
		counted = e.VaultToken(with("counted"), counted, now)
	}
	if err := with("counted")("auth/token/lookup-self", nil); err != nil || counted[0].StateAt(now) != Unknown {
		t.Errorf("a token with limited uses: got %+v, and then %v", counted, err)
	}
}

// OpenBao answers a revoked token like one that lacks the policy.
func TestTokenThatIsNoLongerAcceptedHasExpired(t *testing.T) {
	e := Entry{Name: "token"}
	denied := func(string, any) error { return &vault.ResponseError{StatusCode: http.StatusForbidden} }
	for want, last := range map[State][]Entry{Expired: {e}, Unknown: nil} {
		for range 2 {
			last = e.VaultToken(denied, last, now)
			if last[0].StateAt(now) != want {
				t.Errorf("want %s, got %+v", want, last)
			}
		}
	}
}

// No response may keep the list from being written.
func FuzzTokenResponse(f *testing.F) {
	f.Add(`{"data":{"creation_time":1,"creation_ttl":60,"expire_time":"2030-01-01T00:00:00Z","renewable":true}}`)
	f.Add(`{"data":{"creation_time":999999999999,"explicit_max_ttl":1,"expire_time":"2030-01-01T00:00:00Z","renewable":true}}`)
	f.Add(`{"CreateTime":"2020-01-01T00:00:00Z","ExpirationTime":"9999-12-31T23:59:59-08:00"}`)
	f.Add(`{"data":{"creation_time":1,"creation_ttl":60,"expire_time":"0000-01-01T00:00:00Z","renewable":true}}`)
	f.Fuzz(func(t *testing.T, response string) {
		ask := func(_ string, out any) error { return json.Unmarshal([]byte(response), out) }
		e := Entry{Name: "token", Renews: true}
		_, err := json.Marshal(slices.Concat(e.VaultToken(ask, nil, now), e.ConsulToken(ask, nil, now)))
		must.NoError(t, err)
	})
}
