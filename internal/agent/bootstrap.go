package agent

import (
	"crypto/tls"

	"github.com/strongroom/strongroom/internal/cluster"
	"github.com/strongroom/strongroom/internal/node"
	"github.com/strongroom/strongroom/internal/node/reference"
)

// LocalServer returns a client for this node's server, and the node's certificate, with which it authenticates.
func LocalServer(id node.Identity, addr, credentials string) (*cluster.Server, func() (*tls.Certificate, error)) {
	certificate := certificateOf(credentials)
	name := ""
	if c, err := certificate(); err == nil {
		name = serverName(c.Leaf)
	}
	return cluster.NewServer(addr, name, id.CA, certificate), certificate
}

// ReferenceReader reads the references in the blocks of node.hcl. It trusts the CA certificates of the cluster and of the image, and presents the
// node's certificate to a server that requests one.
func ReferenceReader(id node.Identity, credentials string) reference.Reader {
	r := reference.Reader{Credentials: credentials}.WithCAs([]byte(id.CA))
	if c, err := certificateOf(credentials)(); err == nil {
		r.Certificate = []tls.Certificate{*c}
	}
	return r
}
