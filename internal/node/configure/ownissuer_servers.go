package configure

import (
	"net"
	"path/filepath"
	"slices"
	"strconv"

	"github.com/strongroom/strongroom/internal/base/certificates"
	"github.com/strongroom/strongroom/internal/catalogue/server"
	"github.com/strongroom/strongroom/internal/node"
	"github.com/strongroom/strongroom/internal/node/issue"
	"github.com/strongroom/strongroom/internal/node/keyring"
	"github.com/strongroom/strongroom/internal/node/reference"
	"github.com/strongroom/strongroom/internal/vault"
)

// ownServers finds the servers of the node's own cluster.
type ownServers struct {
	root    string
	product server.Product
	apiPort int
}

// ownCluster describes where the node renews its certificate, and with which logins.
func (s ownServers) ownCluster(config *node.Config, ca []byte) issue.Cluster {
	c := issue.Cluster{ClusterIssuer: *config.TLS.ClusterIssuer(), AuthMount: "cert"}
	c.Servers = append(s.localServer(), s.memberServers(config, ca)...)
	if config.Auth == nil {
		return c
	}
	c.AuthMount = config.Auth.Mount
	c.Logins = []string{config.Auth.Role}
	if config.Snapshot != nil {
		c.Logins = append(c.Logins, config.Snapshot.Role)
	}
	return c
}

// pairInUse returns the pair that an earlier run of this boot has given to the server, if there is one.
func (s ownServers) pairInUse() []keyring.Pair {
	files, err := readFiles(filepath.Join(s.root, tlsDirectory(s.product)))
	if err != nil {
		return nil
	}
	pair, err := keyring.NewPair(files["tls.crt"], reference.NewSecret(files["tls.key"]), nil)
	if err != nil {
		return nil
	}
	return []keyring.Pair{pair}
}

// localServer returns the node's own server as it runs now, which may be with other names and CAs than in node.hcl.
func (s ownServers) localServer() []vault.Options {
	id, unconfigured := readIdentity(s.root)
	inUse := s.pairInUse()
	if unconfigured != nil || len(inUse) == 0 {
		return nil
	}
	address := serverURL("127.0.0.1", s.apiPort)
	if id.Access.Restricted {
		address = "https://" + id.Access.Local().String()
	}
	return []vault.Options{{Address: address, Pinned: inUse[0].Chain[0]}}
}

// memberServers returns the leaders of node.hcl, and the members that the agent has last seen.
func (s ownServers) memberServers(config *node.Config, ca []byte) []vault.Options {
	members := slices.Clone(config.Join.Leaders)
	if seen, _ := readJSON[[]struct{ Host string }](s.root, node.MembersPath); seen != nil {
		for _, m := range *seen {
			members = append(members, node.Leader{Address: serverURL(m.Host, s.apiPort), ServerName: config.Join.ServerName})
		}
	}
	roots := certificates.Pool(ca)
	var servers []vault.Options
	for _, m := range members {
		if config.Access.Restricted {
			m.Address = serverURL(node.Host(m.Address), config.Access.MemberPort)
		}
		if !slices.ContainsFunc(servers, func(known vault.Options) bool { return known.Address == m.Address }) {
			servers = append(servers, vault.Options{Address: m.Address, ServerName: m.ServerName, CAs: roots})
		}
	}
	return servers
}

func serverURL(host string, port int) string {
	return "https://" + net.JoinHostPort(host, strconv.Itoa(port))
}
