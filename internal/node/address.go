package node

import (
	"errors"
	"fmt"
	"net/netip"
	"net/url"
	"strconv"
	"strings"

	"github.com/strongroom/strongroom/internal/base/names"
)

// Templated reports whether an address has to be resolved on the node.
func Templated(addr string) bool { return strings.Contains(addr, "{{") }

func isHostName(text string) bool { return len(text) <= 253 && names.IsHost(text) }

var errNoPort = errors.New("missing port")

// CheckURL checks an address that a node advertises: https, a host that other machines can reach, and a port.
func CheckURL(addr string) error {
	u, err := url.Parse(addr)
	switch {
	case !strings.HasPrefix(strings.ToLower(addr), "https:"):
		return errors.New("the scheme is not https")
	case err != nil:
		return errors.New("invalid URL") // err quotes it
	case u.User != nil:
		return errors.New("a user name is not allowed")
	case u.Path != "" || u.RawQuery != "" || u.ForceQuery || u.Fragment != "" || strings.HasSuffix(addr, "#"):
		return errors.New("a path, query or fragment is not allowed")
	case u.Port() == "":
		return errNoPort
	}
	if port, err := strconv.ParseUint(u.Port(), 10, 16); err != nil || port == 0 {
		return fmt.Errorf("invalid port %q", u.Port())
	}
	host := u.Hostname()
	if ip, err := netip.ParseAddr(host); err == nil {
		if ip.IsUnspecified() || ip.IsLoopback() || ip.IsMulticast() {
			return fmt.Errorf("other machines cannot reach %s", host)
		}
		if ip.Zone() != "" {
			return errors.New("an address with a zone is not allowed")
		}
		return nil
	}
	if !isHostName(host) {
		return fmt.Errorf("invalid host %q", host)
	}
	if strings.EqualFold(host, "localhost") {
		return errors.New("other machines cannot reach localhost")
	}
	return nil
}

// Host returns the host of an address that CheckURL accepted.
func Host(addr string) string {
	u, err := url.Parse(addr)
	if err != nil {
		return ""
	}
	return u.Hostname()
}

// CheckClusterURL returns a CheckURL for the address that the other Raft members use. Its port is fixed by the image's
// firewall and listener.
func CheckClusterURL(clusterPort int) func(addr string) error {
	return func(addr string) error {
		if err := CheckURL(addr); err != nil {
			return err
		}
		u, err := url.Parse(addr)
		if err != nil {
			return err
		}
		if u.Port() != strconv.Itoa(clusterPort) {
			return fmt.Errorf("port %s, but Raft uses port %d in this image", u.Port(), clusterPort)
		}
		return nil
	}
}

// TrimURL removes what a browser adds to the address of a server: the slash at the end, or a page of the web UI.
func TrimURL(addr string) string {
	u, err := url.Parse(addr)
	if err != nil || u.User != nil {
		return addr
	}
	if strings.HasPrefix(u.Path+"/", "/ui/") || u.Path == "/" && u.RawQuery == "" {
		return u.Scheme + "://" + u.Host
	}
	return addr
}
