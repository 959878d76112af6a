package image

import (
	"errors"
	"slices"
	"strings"
	"testing"

	"github.com/strongroom/strongroom/internal/base/hints"
)

func TestProxyEnvironment(t *testing.T) {
	for name, c := range map[string]struct {
		set  map[string]string
		want string
	}{
		"none":           {nil, ""},
		"upper case":     {map[string]string{"HTTP_PROXY": "http://p:1"}, "http_proxy=http://p:1 HTTP_PROXY=http://p:1"},
		"lower case":     {map[string]string{"https_proxy": "http://p:1"}, "https_proxy=http://p:1 HTTPS_PROXY=http://p:1"},
		"both":           {map[string]string{"HTTP_PROXY": "http://p:1", "http_proxy": "http://q:1"}, "http_proxy=http://q:1 HTTP_PROXY=http://q:1"},
		"only no_proxy":  {map[string]string{"NO_PROXY": "corp.example"}, "no_proxy=corp.example NO_PROXY=corp.example"},
		"without scheme": {map[string]string{"http_proxy": "p:3128"}, "http_proxy=http://p:3128 HTTP_PROXY=http://p:3128"},
		"SOCKS":          {map[string]string{"http_proxy": "socks5://p:1080"}, "http_proxy=socks5h://p:1080 HTTP_PROXY=socks5h://p:1080"},
	} {
		t.Run(name, func(t *testing.T) {
			setProxies(t, c.set)
			if got := strings.Join(proxyEnvironment(), " "); got != c.want {
				t.Errorf("got %s, want %s", got, c.want)
			}
		})
	}
}

func setProxies(t *testing.T, set map[string]string) {
	t.Helper()
	for _, name := range []string{"http_proxy", "https_proxy", "no_proxy"} {
		t.Setenv(name, set[name])
		t.Setenv(strings.ToUpper(name), set[strings.ToUpper(name)])
	}
}

func TestDirectHosts(t *testing.T) {
	from := []archive{{root: "http://mirror.corp.example/debian"}, {root: "https://10.1.2.3:8443/debian-security"}, {root: "file:///srv/debian"}, {root: "http://[2001:db8::1]/debian"}}
	for no, want := range map[string][]string{
		"":                                   nil,
		"corp.example":                       {"mirror.corp.example"},
		"other.example, .corp.example":       {"mirror.corp.example"},
		"*":                                  {"10.1.2.3", "mirror.corp.example"},
		"10.0.0.0/8,mirror.corp.example:80":  {"10.1.2.3", "mirror.corp.example"},
		"ror.corp.example,mirror.corp.examp": nil,
	} {
		setProxies(t, map[string]string{"HTTPS_PROXY": "http://p:1", "NO_PROXY": no})
		if got := directHosts(from); !slices.Equal(got, want) {
			t.Errorf("NO_PROXY=%s: %v, want %v", no, got, want)
		}
	}
	setProxies(t, map[string]string{"NO_PROXY": "*"})
	if got := directHosts(from); got != nil {
		t.Errorf("without a proxy: %v", got)
	}
}

func TestErrorOfAptNamesTheProxy(t *testing.T) {
	setProxies(t, map[string]string{"HTTP_PROXY": "http://me:PLANTED@proxy.example.net:3128"})
	s := goodSpec()
	s.Mirror = "http://mirror.example.net/debian"
	got := hints.Render(explainArchive(errors.New("E: Failed to fetch http://mirror.example.net/debian/InRelease  403  Forbidden"), s))
	if !strings.Contains(got, "through the proxy proxy.example.net:3128: ") || strings.Contains(got, "PLANTED") {
		t.Errorf("got %s", got)
	}
}
