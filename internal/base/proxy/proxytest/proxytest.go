// Package proxytest starts proxies on the loopback interface. Their URLs contain a password, which no message may show.
package proxytest

import (
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"net/url"
	"strings"
	"testing"
)

// Password is part of the URL of each proxy.
const Password = "PLANTED"

func start(t testing.TB, handler http.HandlerFunc) *url.URL {
	server := httptest.NewServer(handler)
	t.Cleanup(server.Close)
	return &url.URL{Scheme: "http", User: url.UserPassword("me", Password), Host: server.Listener.Addr().String()}
}

// Refusing starts a proxy that answers every request with a status.
func Refusing(t testing.TB, status int) *url.URL {
	return start(t, func(w http.ResponseWriter, _ *http.Request) { w.WriteHeader(status) })
}

// Tunnel starts a proxy that connects every request to one address.
func Tunnel(t testing.TB, address string) *url.URL {
	return start(t, func(w http.ResponseWriter, _ *http.Request) {
		far, err := net.Dial("tcp", address)
		if err != nil {
			w.WriteHeader(http.StatusBadGateway)
			return
		}
		defer far.Close()
		near, _, err := http.NewResponseController(w).Hijack()
		if err != nil {
			t.Error(err)
			return
		}
		defer near.Close()
		_, _ = io.WriteString(near, "HTTP/1.1 200 OK\r\n\r\n")
		go func() {
			_, _ = io.Copy(far, near)
			far.Close()
		}()
		_, _ = io.Copy(near, far)
	})
}

// SetEnvironment replaces the proxy variables of the environment with these, as NAME=VALUE, until the test ends.
func SetEnvironment(t testing.TB, variables ...string) {
	for _, name := range []string{"http_proxy", "https_proxy", "no_proxy"} {
		t.Setenv(name, "")
		t.Setenv(strings.ToUpper(name), "")
	}
	for _, variable := range variables {
		name, value, _ := strings.Cut(variable, "=")
		t.Setenv(name, value)
	}
}
