//go:build boot && slow

package boot

import (
	"bytes"
	"context"
	"crypto/tls"
	"encoding/pem"
	"errors"
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"testing"

	vault "github.com/hashicorp/vault/api"

	"github.com/strongroom/strongroom/internal/platform/lab/imagelab"
	"github.com/strongroom/strongroom/internal/testkit/must"
)

const downloadedTLS = `tls {
  cert = "https://host.lab:8443/node.pem"
  key  = "https://host.lab:8443/node.key"
}
`

// renewCertificate does what a timer does about every hour.
var renewCertificate = script{"renew-certificate", "systemctl start hostcheck-renew.service\n"}

// configServer serves node.hcl and the files of [downloadedTLS] from a directory.
type configServer struct {
	site
	dir string
}

// serveConfig also puts the URL of node.hcl into the DHCP option of the node.
func (s site) serveConfig(t *testing.T, config string) configServer {
	t.Helper()
	web := configServer{s, t.TempDir()}
	must.NoError(t, os.WriteFile(filepath.Join(web.dir, "node.hcl"), []byte(config), 0o600))
	web.issue(t)
	serve(t, s.segment, s.authority, http.FileServer(http.Dir(web.dir)))
	s.segment.SetOption(s.lease, 224, []byte("https://host.lab:8443/node.hcl"))
	return web
}

// issue offers a new certificate, and returns it in DER.
func (web configServer) issue(t *testing.T) []byte {
	t.Helper()
	certificate, key, err := web.authority.IssueFor(web.lease.Host(), web.lease.Address)
	must.NoError(t, err)
	must.NoError(t, os.WriteFile(filepath.Join(web.dir, "node.pem"), certificate, 0o600))
	must.NoError(t, os.WriteFile(filepath.Join(web.dir, "node.key"), key, 0o600))
	block, _ := pem.Decode(certificate)
	return block.Bytes
}

// requireRenewal requires that the server and the agent present a new certificate.
func (web configServer) requireRenewal(t *testing.T, node *imagelab.Node, server *vault.Client) {
	renewed := web.issue(t)
	renewCertificate.run(t, node, server)
	for _, port := range []int{imagelab.PortAPI, imagelab.PortTelemetry} {
		await(t, node, fmt.Sprint("the new certificate on port ", port), answerTimeout, func(ctx context.Context) error {
			conn, err := (&tls.Dialer{Config: node.Trust()}).DialContext(ctx, "tcp", node.Address(port))
			if err != nil {
				return err
			}
			defer conn.Close()
			if !bytes.Equal(conn.(*tls.Conn).ConnectionState().PeerCertificates[0].Raw, renewed) {
				return errors.New("the node presents another one")
			}
			return nil
		})
	}
}
