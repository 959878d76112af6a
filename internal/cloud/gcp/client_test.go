package gcp

import (
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"testing"

	"golang.org/x/oauth2"
	"google.golang.org/api/googleapi"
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
