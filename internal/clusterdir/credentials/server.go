package credentials

import (
	"net"
	"net/url"
	"strconv"

	"github.com/strongroom/strongroom/internal/base/text"
	"github.com/strongroom/strongroom/internal/clusterdir"
	"github.com/strongroom/strongroom/internal/operate/pki"
)

// serverPort returns the port of the api_addr of a node that answers.
func serverPort(n clusterdir.Node) int {
	announced, err := url.Parse(n.Status.APIAddr)
	if err != nil || announced.Host == "" {
		return 8200
	}
	port, err := strconv.Atoi(announced.Port())
	if err != nil {
		return 443
	}
	return port
}

// serverAddress uses the node's own host, because its api_addr may be a name or a load balancer that does not exist yet.
func serverAddress(n clusterdir.Node) string {
	return "https://" + net.JoinHostPort(n.Host(), strconv.Itoa(serverPort(n)))
}

// connected returns what the last call of [Access.Connect] has learnt.
func (a *Access) connected() (cluster clusterdir.Cluster, proxy string) {
	a.mu.Lock()
	defer a.mu.Unlock()
	return a.cluster, a.proxy
}

// serverVariables returns the variables with which Vault's client reaches a node. They outlast this copy of the directory.
func (a *Access) serverVariables(n clusterdir.Node) ([]string, error) {
	content, err := text.ReadFile(a.dir.Path(clusterdir.ClusterCA))
	if err != nil {
		return nil, err
	}
	ca, err := a.saveOwn(pki.RootCertificateFile, content)
	if err != nil {
		return nil, err
	}
	cluster, proxy := a.connected()
	variables := []string{"VAULT_ADDR=" + serverAddress(n), "VAULT_CACERT=" + ca, "VAULT_TLS_SERVER_NAME=" + cluster.Hostname}
	if proxy != "" {
		variables = append(variables, "VAULT_PROXY_ADDR="+proxy)
	}
	return variables, nil
}
