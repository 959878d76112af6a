package servertest

import (
	"cmp"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"testing"

	"github.com/strongroom/strongroom/internal/testkit/must"
	"github.com/strongroom/strongroom/internal/testkit/porttest"
)

// Config describes a server with Raft storage and one listener. All fields are optional.
type Config struct {
	NodeID        string
	API, Cluster  string // HOST:PORT; the defaults are reserved ports of 127.0.0.1
	Data          string // the directory of the storage
	Cert, Key, CA []byte // PEM; without Cert, the listener uses plain HTTP
	KeyPair       string // is set to the file with Cert and Key, which a server reads again after SIGHUP

	Storage, Listener string // further lines of these stanzas
	Extra             string // further settings and stanzas, such as a seal
}

// URL returns the address of the API.
func (c *Config) URL() string {
	if c.Cert == nil {
		return "http://" + c.API
	}
	return "https://" + c.API
}

// Write fills in the defaults, writes the configuration file, and returns its path.
func (c *Config) Write(t testing.TB) string {
	t.Helper()
	c.NodeID = cmp.Or(c.NodeID, "first")
	if c.API == "" {
		c.API = porttest.Address(t, "127.0.0.1")
	}
	if c.Cluster == "" {
		c.Cluster = porttest.Address(t, "127.0.0.1")
	}
	if c.Data == "" {
		c.Data = t.TempDir()
	}
	security := "tls_disable = true"
	if c.Cert != nil {
		c.KeyPair = writeFile(t, "tls.pem", slices.Concat(c.Cert, c.Key))
		security = fmt.Sprintf("tls_cert_file = %q\n  tls_key_file = %q", c.KeyPair, c.KeyPair)
	}
	return writeFile(t, "server.hcl", fmt.Appendf(nil, `disable_mlock = true
api_addr = %q
cluster_addr = "https://%s"
storage "raft" {
  path = %q
  node_id = %q
  %s
}
listener "tcp" {
  address = %q
  cluster_address = %q
  %s
  %s
}
%s
`, c.URL(), c.Cluster, c.Data, c.NodeID, c.Storage, c.API, c.Cluster, security, c.Listener, c.Extra))
}

// Start starts a server, and waits until it responds. After the server was stopped, another call with the same Config
// starts it with the same addresses and data.
func Start(t testing.TB, binary string, c *Config) *Server {
	t.Helper()
	process := Run(t, binary, c.Write(t))
	client := NewClient(c.URL(), c.CA)
	process.Await(t, c.NodeID+" responds", client.Ping)
	return &Server{Process: process, Client: client}
}

func writeFile(t testing.TB, name string, content []byte) string {
	t.Helper()
	path := filepath.Join(t.TempDir(), name)
	must.NoError(t, os.WriteFile(path, content, 0o600))
	return path
}
