package outbound

import (
	"errors"
	"io/fs"
	"net/netip"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/strongroom/strongroom/internal/base/text"
)

// nameServers is the content of resolv.conf, which DHCP can change at any time.
type nameServers struct {
	addresses []netip.Addr
	search    []string
}

// directives calls each for the lines of a configuration file that have a keyword and arguments.
func directives(content []byte, each func(keyword string, arguments []string)) {
	for line := range strings.Lines(strings.ToValidUTF8(string(content), "")) {
		if words := strings.Fields(line); len(words) > 1 {
			each(strings.ToLower(words[0]), words[1:])
		}
	}
}

// readResolvConf takes a file that cannot be read for empty.
func readResolvConf(root string) nameServers {
	content, _ := text.ReadFileUpTo(filepath.Join(root, "/etc/resolv.conf"), 1<<20)
	return parseResolvConf(content)
}

func parseResolvConf(content []byte) (n nameServers) {
	directives(content, func(keyword string, arguments []string) {
		switch keyword {
		case "nameserver":
			if a, err := netip.ParseAddr(arguments[0]); err == nil && !slices.Contains(n.addresses, a.Unmap()) {
				n.addresses = append(n.addresses, a.Unmap())
			}
		case "search", "domain":
			n.search = nil
			for _, domain := range arguments {
				n.search = append(n.search, strings.Trim(strings.ToLower(domain), "."))
			}
		}
	})
	// A resolver on this machine asks servers of its own. Redirecting those queries too would send them in a circle.
	if slices.ContainsFunc(n.addresses, netip.Addr.IsLoopback) {
		n.addresses = slices.DeleteFunc(n.addresses, func(a netip.Addr) bool { return !a.IsLoopback() })
	}
	return n
}

// redirected returns the servers whose queries come to the resolver, and whether those are all of the node's queries.
// A socket for an address with a zone is bound to its interface, so it cannot be redirected to loopback.
func (n nameServers) redirected(haveIPv6 bool) (servers []netip.Addr, all bool) {
	servers = slices.DeleteFunc(slices.Clone(n.addresses), func(a netip.Addr) bool {
		return a.Zone() != "" || a.Is6() && !haveIPv6
	})
	return servers, len(servers) > 0 && len(servers) == len(n.addresses) && !servers[0].IsLoopback()
}

// timeServers are chrony's sources.
type timeServers struct {
	addresses []netip.Addr
	// anywhere means that the addresses cannot be known. chrony keeps using the addresses that a name once had, and an
	// NTS server can refer it to another server.
	anywhere bool
}

// chronyFiles are where chrony is configured: by the network block, on Debian, and on RHEL. The first one with sources
// counts.
var chronyFiles = []string{"/run/hostcheck/chrony.conf", "/etc/chrony/chrony.conf", "/etc/chrony.conf"}

func readTimeServers(root string) timeServers {
	var t timeServers
	for _, path := range chronyFiles {
		if t.read(root, path, 0); t.anywhere || len(t.addresses) > 0 {
			return t
		}
	}
	return timeServers{anywhere: true}
}

func (t *timeServers) read(root, path string, depth int) {
	content, err := text.ReadFileUpTo(filepath.Join(root, path), 1<<20)
	if err != nil || depth > 3 {
		t.anywhere = t.anywhere || !errors.Is(err, fs.ErrNotExist)
		return
	}
	directives(content, func(keyword string, arguments []string) {
		switch keyword {
		case "server", "pool", "peer":
			a, err := netip.ParseAddr(arguments[0])
			if err != nil || slices.Contains(arguments, "nts") {
				t.anywhere = true
			} else {
				t.addresses = append(t.addresses, a.Unmap())
			}
		case "include":
			t.anywhere = true
		case "sourcedir", "confdir":
			for _, directory := range arguments {
				entries, err := os.ReadDir(filepath.Join(root, directory))
				t.anywhere = t.anywhere || err != nil && !errors.Is(err, fs.ErrNotExist)
				for _, e := range entries {
					t.read(root, filepath.Join(directory, e.Name()), depth+1)
				}
			}
		}
	})
}
