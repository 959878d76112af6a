package proxy

import (
	"errors"
	"fmt"
	"net/http"
	"net/http/httptest"
	"net/url"
	"strings"
	"testing"

	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/base/proxy/proxytest"
	"github.com/strongroom/strongroom/internal/testkit/must"
)

func requireSays(t *testing.T, err error, parts ...string) {
	t.Helper()
	for _, part := range parts {
		if text := hints.Render(err); !strings.Contains(text, part) || strings.Contains(text, proxytest.Password) {
			t.Errorf("got %q, want %q and no password", text, part)
		}
	}
}

func get(transport http.RoundTripper, address string) error {
	response, err := (&http.Client{Transport: transport}).Get(address)
	if err == nil {
		response.Body.Close()
	}
	return err
}

func TestErrorsNameTheProxyOfTheEnvironment(t *testing.T) {
	for status, want := range map[int][]string{
		http.StatusForbidden:         {"refuses the connection to example.com:443: HTTP status 403 Forbidden", "NO_PROXY"},
		http.StatusProxyAuthRequired: {"HTTP status 407", "USER:PASSWORD"},
		http.StatusBadGateway:        {"cannot connect to example.com:443: HTTP status 502"},
	} {
		through := proxytest.Refusing(t, status)
		proxytest.SetEnvironment(t, "HTTPS_PROXY="+through.String())
		requireSays(t, get(FromEnvironment(&http.Transport{}), "https://example.com"), append(want, "the proxy "+through.Host)...)
	}

	inspector := httptest.NewTLSServer(nil)
	defer inspector.Close()
	through := proxytest.Tunnel(t, inspector.Listener.Addr().String())
	proxytest.SetEnvironment(t, "HTTPS_PROXY="+through.String())
	requireSays(t, get(FromEnvironment(&http.Transport{}), "https://example.com"), "through the proxy "+through.Host, "unknown authority")

	through = proxytest.Refusing(t, http.StatusProxyAuthRequired)
	proxytest.SetEnvironment(t, "HTTP_PROXY="+through.String())
	requireSays(t, get(FromEnvironment(&http.Transport{}), "http://example.com"), "the proxy "+through.Host, "407")
}

func TestInvalidProxyIsNeitherIgnoredNorQuoted(t *testing.T) {
	target := must.Get(url.Parse("https://example.com"))
	for _, value := range []string{"http://me:a#b@proxy:3128", "http://me:12/b@proxy:3128", "me:a/b@proxy", "http://"} {
		proxytest.SetEnvironment(t, "HTTPS_PROXY="+value)
		if _, err := FromEnvironmentFor(target); !errors.Is(err, ErrInvalid) {
			t.Errorf("%s: got %v", value, err)
		}
	}
	for variables, want := range map[string]string{
		"HTTPS_PROXY=proxy:3128":                       "http://proxy:3128",
		"HTTPS_PROXY=http://a https_proxy=socks5://b":  "socks5://b",
		"HTTPS_PROXY=http://a NO_PROXY=x,example.com":  "<nil>",
		"HTTPS_PROXY=http://me:a#b@proxy no_proxy=com": "<nil>",
	} {
		proxytest.SetEnvironment(t, strings.Fields(variables)...)
		if got := fmt.Sprint(must.Get(FromEnvironmentFor(target))); got != want {
			t.Errorf("%s: got %s, want %s", variables, got, want)
		}
	}
}

func TestExemptAddsOnlyWhatIsMissing(t *testing.T) {
	const all = "192.0.2.1,2001:db8::1,vault.example.net"
	for variables, want := range map[string]string{
		"":                              "",
		"HTTPS_PROXY=p":                 "NO_PROXY=" + all + " no_proxy=" + all,
		"https_proxy=p NO_PROXY=*":      "",
		"https_proxy=p no_proxy=" + all: "",
		"HTTPS_PROXY=p NO_PROXY=.example.net,2001:db8::/32": "NO_PROXY=.example.net,2001:db8::/32,192.0.2.1 " +
			"no_proxy=.example.net,2001:db8::/32,192.0.2.1",
		"HTTPS_PROXY=p NO_PROXY=a no_proxy=b": "NO_PROXY=a," + all + " no_proxy=b," + all,
	} {
		proxytest.SetEnvironment(t, strings.Fields(variables)...)
		if got := strings.Join(Exempt("192.0.2.1", "2001:db8::1", "", "192.0.2.1", "vault.example.net"), " "); got != want {
			t.Errorf("%s:\n got %s\nwant %s", variables, got, want)
		}
	}
}
