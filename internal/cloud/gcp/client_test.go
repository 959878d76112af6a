package gcp

import (
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	"golang.org/x/oauth2"
	"google.golang.org/api/googleapi"

	"github.com/strongroom/strongroom/internal/base/hints"
)

func TestClient(t *testing.T) {
	busy := 1
	server := httptest.NewTLSServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if busy > 0 {
			busy--
			w.WriteHeader(http.StatusTooManyRequests)
			return
		}
		body, _ := io.ReadAll(r.Body)
		if r.Header.Get("Authorization") != "Bearer token" || string(body) != "{\"a\":1}\n" {
			w.WriteHeader(http.StatusBadRequest)
			fmt.Fprintf(w, `{"error":{"code":400,"message":%q}}`, body)
			return
		}
		fmt.Fprint(w, `{"name":"x"}`)
	}))
	defer server.Close()
	tokens := oauth2.StaticTokenSource(&oauth2.Token{AccessToken: "token"})
	var out struct{ Name string }
	if err := NewClient(server.Client(), tokens, 1).Do(t.Context(), http.MethodPost, server.URL, map[string]int{"a": 1}, &out); err != nil || out.Name != "x" {
		t.Errorf("%+v, %v", out, err)
	}
	var refused *googleapi.Error
	if err := NewClient(server.Client(), tokens, 0).Do(t.Context(), http.MethodPost, server.URL, "b", &out); !errors.As(err, &refused) || refused.Code != http.StatusBadRequest || refused.Message != "\"b\"\n" {
		t.Errorf("%v", err)
	}
	busy = 1
	if err := NewClient(server.Client(), tokens, 0).Do(t.Context(), http.MethodGet, server.URL, nil, &out); !errors.As(err, &refused) || refused.Code != http.StatusTooManyRequests {
		t.Errorf("%v", err)
	}
}

func TestClientRepeatsA403OnlyIfItIsThrottled(t *testing.T) {
	for body, want := range map[string]int{
		`"errors":[{"reason":"rateLimitExceeded"}]`:     2,
		`"errors":[{"reason":"userRateLimitExceeded"}]`: 2,
		`"details":[{"reason":"RATE_LIMIT_EXCEEDED"}]`:  2,
		`"errors":[{"reason":"forbidden"}]`:             1,
	} {
		t.Run(body, func(t *testing.T) {
			t.Parallel()
			requests := 0
			server := httptest.NewTLSServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
				requests++
				w.WriteHeader(http.StatusForbidden)
				fmt.Fprintf(w, `{"error":{"code":403,"message":"no",%s}}`, body)
			}))
			defer server.Close()
			tokens := oauth2.StaticTokenSource(&oauth2.Token{AccessToken: "token"})
			err := NewClient(server.Client(), tokens, 1).Do(t.Context(), http.MethodGet, server.URL, nil, nil)
			text := hints.Render(describe(err, "grant it", ""))
			if requests != want || !strings.Contains(text, ": no\n") || strings.Contains(text, "grant it") != (want == 1) {
				t.Errorf("%d requests, want %d: %s", requests, want, text)
			}
		})
	}
}
