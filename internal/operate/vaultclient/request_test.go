package vaultclient

import (
	"net/http"
	"net/http/httptest"
	"testing"
)

// Without members, nobody would seem to depend on a CA that is to be removed.
func TestEmptyResponseIsNotAClusterWithoutMembers(t *testing.T) {
	for _, status := range []int{http.StatusOK, http.StatusAccepted, http.StatusNoContent} {
		server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) { w.WriteHeader(status) }))
		defer server.Close()
		t.Setenv("VAULT_MAX_RETRIES", "0")
		members, err := clusterAt(t, server.URL).Members(t.Context(), 0, nil)
		if err == nil {
			t.Errorf("status %d: no error, and the members are %v", status, members)
		}
	}
}
