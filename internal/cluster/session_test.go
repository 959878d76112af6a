package cluster

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"time"

	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/node"
	"github.com/strongroom/strongroom/internal/node/reference"
	"github.com/strongroom/strongroom/internal/testkit/must"
	"github.com/strongroom/strongroom/internal/vault"
)

// loginSession returns a session without a token, and a server that accepts every login.
func loginSession(t *testing.T) (*Session, *vault.Client) {
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		fmt.Fprint(w, `{"auth": {"client_token": "example"}}`)
	}))
	t.Cleanup(server.Close)
	auth := func() *node.Auth { return &node.Auth{Mount: "cert", Role: "node"} }
	return NewSession(reference.Secret{}, auth, nil), vault.Over(&http.Transport{}, server.URL, time.Minute)
}

// A backup aborts its first attempt if the server is slow, and then tries again at once.
func TestAbortedLoginDoesNotHoldUpTheNext(t *testing.T) {
	session, server := loginSession(t)
	reason := errors.New("the server is slow")
	aborted, abort := context.WithCancelCause(t.Context())
	abort(reason)
	if err := session.Keep(aborted, server); !errors.Is(err, reason) || strings.Contains(hints.Render(err), "the role has to exist") {
		t.Errorf("got %v, want only the reason of the abort", err)
	}
	must.NoError(t, session.Keep(t.Context(), server))
	if !session.HasToken() {
		t.Error("the second login has brought no token")
	}
}

func TestLoginThatHasTimedOutIsNotRepeatedAtOnce(t *testing.T) {
	session, server := loginSession(t)
	expired, cancel := context.WithTimeout(t.Context(), 0)
	defer cancel()
	first := session.Keep(expired, server)
	if second := session.Keep(t.Context(), server); first == nil || !errors.Is(second, first) {
		t.Errorf("got %v and then %v, want the same error twice", first, second)
	}
}

func TestOnlyARefusedLoginBlamesTheRole(t *testing.T) {
	for status, blames := range map[int]bool{http.StatusBadRequest: true, http.StatusForbidden: false, http.StatusInternalServerError: true, 0: false} {
		session, _ := loginSession(t)
		server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
			if status == 0 {
				panic(http.ErrAbortHandler)
			}
			w.WriteHeader(status)
		}))
		err := session.Keep(t.Context(), vault.Over(&http.Transport{}, server.URL, time.Minute))
		server.Close()
		if err == nil || strings.Contains(hints.Render(err), "the role has to exist") != blames {
			t.Errorf("status %d: %v", status, err)
		}
	}
}

// A roll-back of the cluster voids the token long before its renewal is due.
func TestRefusedRequestLeadsToANewLogin(t *testing.T) {
	t.Parallel()
	for name, request := range map[string]func(context.Context, *Joiner) error{
		"the members": func(ctx context.Context, j *Joiner) error {
			_, err := j.through(j.activeOf(ctx, "ours", nil)).members(ctx)
			return err
		},
		"the own peer": func(ctx context.Context, j *Joiner) error {
			_, err := j.clusterLists(ctx, serverState{})
			return err
		},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			j, active := returning(t)
			active.answer("auth/cert/login", object{"auth": object{"client_token": "hvs.agent", "lease_duration": 3600, "renewable": true}})
			active.answer("auth/token/renew-self", http.StatusForbidden)
			active.answer(membersPath, http.StatusForbidden)

			for range 2 {
				if request(t.Context(), j) == nil {
					t.Fatal("the request was not refused")
				}
			}

			if logins := active.count("auth/cert/login"); logins != 2 {
				t.Errorf("%d logins, want 2", logins)
			}
		})
	}
}
