package image

import (
	"net/url"
	"strings"

	"golang.org/x/net/http/httpproxy"

	"github.com/strongroom/strongroom/internal/base/proxy"
)

// proxyEnvironment returns the user's proxies in both spellings: apt and curl read http_proxy, others HTTP_PROXY. When both are set, the lower-case one
// wins, as in package proxy.
func proxyEnvironment() []string {
	c := httpproxy.FromEnvironment()
	var env []string
	for _, v := range []struct{ name, value string }{
		{"http_proxy", proxyURL(c.HTTPProxy)}, {"https_proxy", proxyURL(c.HTTPSProxy)}, {"no_proxy", c.NoProxy},
	} {
		if v.value != "" {
			env = append(env, v.name+"="+v.value, strings.ToUpper(v.name)+"="+v.value)
		}
	}
	return env
}

// proxyURL writes a proxy as apt accepts it: with its scheme, and with socks5h for SOCKS.
func proxyURL(value string) string {
	if value != "" && !strings.Contains(value, "://") {
		return "http://" + value
	}
	if rest, ok := strings.CutPrefix(value, "socks5://"); ok {
		return "socks5h://" + rest
	}
	return value
}

// directHosts returns the hosts of archives that no_proxy excludes. apt itself only compares the end of a name: it knows no networks, no ports, no "*" and
// no blanks after a comma.
func directHosts(from []archive) []string {
	c := httpproxy.FromEnvironment()
	// Both the same, so that no proxy always means no_proxy: apt uses http_proxy for HTTPS too.
	c.HTTPProxy = firstOf(c.HTTPProxy, c.HTTPSProxy)
	c.HTTPSProxy, c.CGI = c.HTTPProxy, false
	var hosts []string
	for _, a := range from {
		u, err := url.Parse(a.root)
		if err != nil || u.Hostname() == "" || c.HTTPProxy == "" || strings.Contains(u.Hostname(), ":") { // apt has no such option for an IPv6 address
			continue
		}
		if through, err := c.ProxyFunc()(u); err == nil && through == nil {
			hosts = append(hosts, u.Hostname())
		}
	}
	return sortedNames(hosts)
}

// throughProxy returns the words that name the proxy of the archive that a message of apt is about, or "". apt reports a
// proxy's status as that of the archive.
func throughProxy(from []archive, message string) string {
	for _, a := range from {
		root, err := url.Parse(a.root)
		if err != nil || root.Hostname() == "" || !strings.Contains(message, root.Hostname()) {
			continue
		}
		if through, _ := proxy.FromEnvironmentFor(root); through != nil {
			return " through the proxy " + through.Host
		}
	}
	return ""
}
