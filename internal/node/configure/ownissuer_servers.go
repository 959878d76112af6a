package configure

import (
	"net"
	"slices"
	"strconv"

	"github.com/strongroom/strongroom/internal/base/certificates"
	"github.com/strongroom/strongroom/internal/node"
	"github.com/strongroom/strongroom/internal/node/issue"
	"github.com/strongroom/strongroom/internal/node/keyring"
	"github.com/strongroom/strongroom/internal/node/reference"
	"github.com/strongroom/strongroom/internal/vault"
)

// ownCluster describes where the node renews its certificate, and with which logins.
func (o Options) ownCluster(config *node.Config, ca []byte) issue.Cluster {
	c := issue.Cluster{ClusterIssuer: *config.TLS.ClusterIssuer(), AuthMount: "cert"}
	c.Servers = append(o.localServer(), o.memberServers(config, ca)...)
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
func (o Options) pairInUse() []keyring.Pair {
	files, err := readFiles(o.path(tlsDirectory(o.Server)))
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
func (o Options) localServer() []vault.Options {
	id, unconfigured := o.readIdentity()
	inUse := o.pairInUse()
	if unconfigured != nil || len(inUse) == 0 {
		return nil
	}
	address := serverURL("127.0.0.1", o.Baked.APIPort)
	if id.Access.Restricted {
		address = "https://" + id.Access.Local().String()
	}
	return []vault.Options{{Address: address, Pinned: inUse[0].Chain[0]}}
}

// memberServers returns the leaders of node.hcl, and the members that the agent has last seen.
func (o Options) memberServers(config *node.Config, ca []byte) []vault.Options {
	members := slices.Clone(config.Join.Leaders)
	if seen, _ := readJSON[[]struct{ Host string }](o.Root, node.MembersPath); seen != nil {
		for _, m := range *seen {
			members = append(members, node.Leader{Address: serverURL(m.Host, o.Baked.APIPort), ServerName: config.Join.ServerName})
		}
	}
	roots := certificates.Pool(ca)
	var servers []vault.Options
	for _, m := range members {
		if config.Access.Restricted {
			m.Address = serverURL(node.Host(m.Address), config.Access.MemberPort)
		}
		if !slices.ContainsFunc(servers, func(s vault.Options) bool { return s.Address == m.Address }) {
			servers = append(servers, vault.Options{Address: m.Address, ServerName: m.ServerName, CAs: roots})
		}
	}
	return servers
}

func serverURL(host string, port int) string {
	return "https://" + net.JoinHostPort(host, strconv.Itoa(port))
}
