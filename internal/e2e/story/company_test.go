//go:build bake

package story

import (
	"fmt"
	"io"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"testing"

	"github.com/strongroom/strongroom/internal/platform/lab/network"
	"github.com/strongroom/strongroom/internal/testkit/must"
	"github.com/strongroom/strongroom/internal/testkit/nstest"
	"github.com/strongroom/strongroom/internal/testkit/porttest"
	"github.com/strongroom/strongroom/internal/testkit/proctest"
	"github.com/strongroom/strongroom/internal/testkit/tooltest"
)

// storeName resolves only at the proxy.
const storeName = "s3.corp.test"

// company is what surrounds a cluster: a CA of openssl, Tinyproxy, the S3 server versitygw, and Dex.
type company struct {
	t   testing.TB
	dir string
	// office is the network of the workstation. Its only way out is the proxy.
	office nstest.Network

	proxyPort, storePort, providerPort int
	proxy, store                       *proctest.Process
}

// newCompanyWithStore starts only the proxy and the S3 server.
func newCompanyWithStore(t testing.TB) *company {
	c := &company{t: t, dir: t.TempDir(), proxyPort: porttest.Reserve(t), storePort: porttest.Reserve(t)}
	c.run(makeCAs)
	c.startProxy()
	c.startStore("secret-of-the-store")
	return c
}

func newCompany(t *testing.T) *company {
	c := newCompanyWithStore(t)
	c.office = nstest.NewNetwork(t)
	must.NoError(t, c.office.Command("ip", "link", "set", "lo", "up").Run())
	c.providerPort = porttest.Reserve(t)
	c.startProvider()
	c.connectOffice(c.proxyPort)
	c.connectOffice(c.providerPort) // for the nodes; the workstation cannot resolve its name
	return c
}

// makeCAs writes a root CA, the CA that issues below it, and one certificate for all servers.
const makeCAs = `
	new="openssl req -x509 -newkey rsa:2048 -noenc -days 400 -addext keyUsage=critical,digitalSignature"
	$new,keyCertSign,cRLSign -subj '/O=Example/CN=Example Root' -keyout root.key -out root.pem
	$new,keyCertSign,cRLSign -subj '/O=Example/CN=Example Issuing CA' -keyout issuing.key -out issuing.pem -CA root.pem -CAkey root.key
	$new -subj /CN=servers -keyout server.key -out server.pem -CA issuing.pem -CAkey issuing.key \
		-addext basicConstraints=CA:FALSE -addext subjectAltName=DNS:` + storeName + `,DNS:` + network.HostName + `
	cat issuing.pem >>server.pem`

func (c *company) path(name string) string { return filepath.Join(c.dir, name) }

func (c *company) write(name, content string) {
	must.NoError(c.t, os.WriteFile(c.path(name), []byte(content), 0o644))
}

func (c *company) run(script string) {
	c.t.Helper()
	shell := exec.Command("sh", "-ec", script)
	shell.Dir = c.dir
	if output, err := shell.CombinedOutput(); err != nil {
		c.t.Fatalf("%s: %v\n%s", script, err, output)
	}
}

func (c *company) start(port int, argv ...string) *proctest.Process {
	command := exec.Command(argv[0], argv[1:]...)
	command.Dir = c.dir
	process := proctest.Start(c.t, command)
	process.AwaitListener(c.t, onLoopback(port))
	return process
}

func onLoopback(port int) string { return fmt.Sprint("127.0.0.1:", port) }

func (c *company) startProxy() {
	c.write("tinyproxy.conf", fmt.Sprintf("Port %d\nListen 127.0.0.1\nTimeout 600\nLogLevel Connect\n", c.proxyPort))
	c.write("hosts", "127.0.0.1 localhost "+storeName+" "+network.HostName+"\n")
	withNames := "mount --bind hosts /etc/hosts && exec tinyproxy -d -c tinyproxy.conf"
	c.proxy = c.start(c.proxyPort, nstest.CommandLine(nstest.Mount, "sh", "-c", withNames)...)
}

func (c *company) startStore(secret string) {
	must.NoError(c.t, os.MkdirAll(c.path("store/backups"), 0o755))
	c.write("secret-key", secret+"\n")
	c.store = c.start(c.storePort, tooltest.Build(c.t, "versitygw"), "--port", onLoopback(c.storePort), "--cert", c.path("server.pem"), "--key", c.path("server.key"),
		"--access", "vault", "--secret", secret, "posix", c.path("store"))
}

func (c *company) bucket() string {
	return fmt.Sprintf("https://%s:%d/backups", storeName, c.storePort)
}

// provider is the host and the port of Dex.
func (c *company) provider() string { return fmt.Sprint(network.HostName, ":", c.providerPort) }

// dexConfig takes the person and their groups from the headers of the browser, so that no test fills in a form.
const dexConfig = `
issuer: https://%s
storage: {type: memory}
web: {https: "%s", tlsCert: server.pem, tlsKey: server.key}
oauth2: {skipApprovalScreen: true}
connectors: [{type: authproxy, id: staff, name: Staff}]
staticClients: [{id: vault, name: Vault, secret: secret-of-the-client, redirectURIs: ["http://localhost:8250/oidc/callback"]}]
`

func (c *company) startProvider() {
	c.write("dex.yaml", fmt.Sprintf(dexConfig, c.provider(), onLoopback(c.providerPort)))
	c.write("client-secret", "secret-of-the-client\n")
	c.start(c.providerPort, tooltest.Build(c.t, "dex"), "serve", "dex.yaml")
}

// connectOffice makes a service appear on the loopback of the office.
func (c *company) connectOffice(port int) {
	var listener net.Listener
	c.office.Do(func() { listener = must.Get(net.Listen("tcp", onLoopback(port))) })
	c.t.Cleanup(func() { listener.Close() })
	go func() {
		for {
			near, err := listener.Accept()
			if err != nil {
				return
			}
			go forward(near, onLoopback(port))
		}
	}()
}

// forward copies in both directions until one of them ends.
func forward(near net.Conn, address string) {
	defer near.Close()
	far, err := net.Dial("tcp", address)
	if err != nil {
		return
	}
	go func() {
		_, _ = io.Copy(far, near)
		far.Close()
	}()
	_, _ = io.Copy(near, far)
}

// employ moves a user into the office.
func (c *company) employ(u *user) {
	u.wrapper = c.office.Command().Args
	proxy := "http://" + onLoopback(c.proxyPort)
	u.environment = append(u.environment, "HTTPS_PROXY="+proxy, "HTTP_PROXY="+proxy, "NO_PROXY=localhost", "COMPANY="+c.dir)
}
