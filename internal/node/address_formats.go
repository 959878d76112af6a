package node

import (
	"errors"
	"fmt"
	"net"
	"net/netip"
	"net/url"
	"strconv"
	"strings"

	"github.com/strongroom/strongroom/internal/base/fetch"
)

const memberExample = `for example "https://vault-1.example.net:8200"`

func apiAddr(key, text string) (string, error) { return ownURL(key, text, CheckURL, memberExample) }

func (i Image) clusterAddr(key, text string) (string, error) {
	example := fmt.Sprintf(`for example "https://{{ GetPrivateIP }}:%d"`, i.ClusterPort)
	return ownURL(key, text, CheckClusterURL(i.ClusterPort), example)
}

// ownURL is an address of this node. If it is a template, configure checks it again after it has resolved it.
func ownURL(key, text string, check func(string) error, example string) (string, error) {
	switch {
	case !Templated(text):
		return trimmedURL(key, text, check, example)
	case strings.Count(text, "{{") != strings.Count(text, "}}"):
		return invalid(example, "%s: missing }} of the template", key)
	case !strings.HasPrefix(text, "https://"):
		return invalid(example, "%s: the scheme is not https", key)
	}
	return text, nil
}

// memberURL is the API of a member of this cluster. It requires the port, because a missing one is more likely a
// forgotten 8200 than the 443 that it stands for.
func memberURL(key, text string) (string, error) {
	return trimmedURL(key, text, CheckURL, memberExample)
}

// serverURL is the API of another Vault or OpenBao. Without a port it means 443, as in a browser.
func serverURL(key, text string) (string, error) {
	if errors.Is(CheckURL(TrimURL(text)), errNoPort) {
		text = strings.TrimSuffix(TrimURL(text), ":") + ":443"
	}
	return trimmedURL(key, text, CheckURL, `for example "https://vault.example.net:8200"`)
}

func trimmedURL(key, text string, check func(string) error, example string) (string, error) {
	text = TrimURL(text)
	err := check(text)
	if errors.Is(err, errNoPort) {
		example = "add it, even if it is 443, which a browser hides; " + example
	}
	if err != nil {
		return invalid(example, "%s: %w", key, err)
	}
	return text, nil
}

// httpsURL is the URL of a document.
func httpsURL(key, text string) (string, error) {
	if _, err := fetch.ParseHTTPS(text); err != nil {
		return invalid("use https://HOST/PATH, without a user name or a fragment (#)", "%s is not a valid https URL", key)
	}
	return text, nil
}

// endpoint replaces the usual URL of a cloud's API.
func endpoint(key, text string) (string, error) {
	u, err := url.Parse(text)
	if err != nil || u.Scheme != "https" || u.Hostname() == "" || u.User != nil || u.RawQuery != "" || u.Fragment != "" {
		return invalid(`for example "https://kms.eu-central-1.amazonaws.com", without a query or a fragment`,
			"%s is not an https URL", key)
	}
	return text, nil
}

func hostAndPort(key, text string) (string, error) {
	const example = `for example "10.0.0.5:8125", without a scheme`
	host, port, err := net.SplitHostPort(text)
	if err != nil {
		return invalid(example, "%s: not of the form host:port", key)
	}
	if n, err := strconv.ParseUint(port, 10, 16); err != nil || n == 0 {
		return invalid(example, "%s: invalid port", key)
	}
	if _, err := netip.ParseAddr(host); err != nil && !isHostName(host) {
		return invalid(example, "%s: invalid host", key)
	}
	return text, nil
}

// hostName is the name that a server's certificate must contain.
func hostName(key, text string) (string, error) {
	if !isHostName(text) {
		return invalid(`use a name in the servers' certificates, for example "vault.example.net"`,
			"%s: invalid host name %q", key, text)
	}
	return text, nil
}

// certificateName is a name or an address that a certificate is issued for.
func certificateName(key, text string) (string, error) {
	if _, err := netip.ParseAddr(text); err != nil && !isHostName(text) {
		return invalid(`for example "vault.example.net", the name of the load balancer`,
			"%s: invalid DNS name or IP address %q", key, text)
	}
	return text, nil
}
