package credentials

import (
	"errors"
	"io/fs"
	"net/url"
	"strconv"

	"github.com/strongroom/strongroom/internal/base/proxy"
	"github.com/strongroom/strongroom/internal/base/text"
	"github.com/strongroom/strongroom/internal/clusterdir"
	"github.com/strongroom/strongroom/internal/operate/nodeclient"
)

// takenProxyFile contains the proxy that the directory had at the last connection. Any other proxy in the context is the
// person's own choice.
const takenProxyFile = "proxy"

// chooseProxy sets the proxy of a context: that of a lab, or else the person's own, or else the directory's.
func (a *Access) chooseProxy(c *nodeclient.Context, location clusterdir.Location) error {
	if location.Proxy != "" {
		c.Proxy = location.Proxy
		return nil
	}
	stated, err := a.dir.Proxy()
	if err != nil {
		return nil // A committed mistake must not stop a key holder, who keeps the last proxy. up reports it.
	}
	path, err := a.OwnPath(takenProxyFile)
	if err != nil {
		return err
	}
	taken, err := text.ReadFile(path)
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	isOwnChoice := c.Proxy != "" && c.Proxy != string(taken)
	if !isOwnChoice {
		c.Proxy = stated
	}
	if stated == string(taken) {
		return nil
	}
	_, err = a.saveOwn(takenProxyFile, []byte(stated))
	return err
}

// entranceFile contains the last entrance to a lab's server.
const entranceFile = "entrance"

// labEntrance returns the URL on the loopback that leads to a lab's server, and "" on other platforms. It remembers the URL,
// because a mistake in the directory leaves only the recorded addresses of the nodes.
func (a *Access) labEntrance(location clusterdir.Location, n clusterdir.Node) (string, error) {
	if entrance := location.Entrance("", strconv.Itoa(serverPort(n))); entrance != "" {
		_, err := a.saveOwn(entranceFile, []byte(entrance))
		return entrance, err
	}
	path, err := a.OwnPath(entranceFile)
	if err != nil {
		return "", err
	}
	last, err := text.ReadFile(path)
	if errors.Is(err, fs.ErrNotExist) {
		return "", nil
	}
	return string(last), err
}

// proxyVariables makes Vault's client take the same route to the nodes as imagebuild, whatever HTTPS_PROXY says.
func (a *Access) proxyVariables(v clusterdir.View) []string {
	cluster, through := a.connected()
	if through != "" {
		return []string{"VAULT_PROXY_ADDR=" + through}
	}
	direct := append(hosts(v), cluster.Hostname)
	for _, n := range v.Select(clusterdir.Node.Answers) {
		if announced, err := url.Parse(n.Status.APIAddr); err == nil { // A standby redirects to it.
			direct = append(direct, announced.Hostname())
		}
	}
	return proxy.Exempt(direct...)
}
