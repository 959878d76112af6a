package proxy

import (
	"bufio"
	"net"
	"net/http"
	"net/url"
	"strings"
	"testing"

	"github.com/strongroom/strongroom/internal/base/hints"
)

// tunnel lets a proxy answer, and returns the request that it got.
func tunnel(t *testing.T, response string) (*http.Request, error) {
	client, server := net.Pipe()
	defer client.Close()
	requests := make(chan *http.Request, 1)
	go func() {
		defer server.Close()
		request, _ := http.ReadRequest(bufio.NewReader(server))
		requests <- request
		server.Write([]byte(response))
	}()
	through := &url.URL{Scheme: "http", Host: "proxy:3128", User: url.UserPassword("vault", "opensesame")}
	err := Tunnel(t.Context(), client, through, "kms.example.net:443")
	return <-requests, err
}

func TestTunnelLogsInAndExplainsARefusal(t *testing.T) {
	request, err := tunnel(t, "HTTP/1.0 200 OK\r\n\r\n")
	if err != nil || request.Host != "kms.example.net:443" ||
		request.Header.Get("Proxy-Authorization") != "Basic dmF1bHQ6b3BlbnNlc2FtZQ==" {
		t.Errorf("error %v after the request %+v", err, request)
	}
	for status, want := range map[string]string{"403": "proxy.no_proxy", "407": "proxy.credentials"} {
		_, err := tunnel(t, "HTTP/1.0 "+status+" No\r\n\r\n")
		if err == nil || !strings.Contains(hints.Render(err), want) || strings.Contains(hints.Render(err), "opensesame") {
			t.Errorf("status %s: %v", status, err)
		}
	}
}

func FuzzTunnel(f *testing.F) {
	f.Add("HTTP/1.1 200 OK\r\nVia: proxy\r\n\r\n")
	f.Fuzz(func(t *testing.T, response string) {
		if _, err := tunnel(t, response); err == nil && !strings.Contains(response, "200") {
			t.Errorf("%q counts as a success", response)
		}
	})
}
