//go:build boot && slow

package boot

import (
	"fmt"
	"testing"

	"github.com/strongroom/strongroom/internal/agent/operator"
	"github.com/strongroom/strongroom/internal/node"
	"github.com/strongroom/strongroom/internal/node/reference"
	"github.com/strongroom/strongroom/internal/node/seed"
	"github.com/strongroom/strongroom/internal/platform/lab/imagelab"
	"github.com/strongroom/strongroom/internal/platform/lab/network"
	"github.com/strongroom/strongroom/internal/platform/lab/qemu"
	"github.com/strongroom/strongroom/internal/testkit/must"
	"github.com/strongroom/strongroom/internal/testkit/servertest"
)

// site is a network with a CA, in which one node boots any number of times.
type site struct {
	segment   *network.Network
	lease     *network.Lease
	authority *imagelab.Authority
	operators imagelab.Operators
	uuid      string
}

func newSite(t *testing.T) site {
	t.Helper()
	s := site{authority: newAuthority(t), uuid: qemu.NewUUID()}
	s.segment, s.lease = newSegment(t)
	s.operators = must.Get(s.authority.NewOperators(operator.DefaultPort))
	return s
}

// start boots the site's machine.
func (s site) start(t *testing.T, config qemu.Config) *imagelab.Node {
	t.Helper()
	config.Network = s.segment
	config.UUID = s.uuid
	return startAs(t, s.authority, config)
}

// operatorBlock lets the gateway use the operator's API. The connections of an [admin] come from there.
var operatorBlock = fmt.Sprintf("operator {\n  ca = \"credential:%s\"\n  clients = [%q]\n}\n", node.CredentialOperatorCA, network.Gateway)

const agentRole = "strongroom-node"

// memberBlocks let the node be the only member of a cluster. An emulated leader is slow to send heartbeats.
const memberBlocks = `join {
  leader { address = "https://node-1.lab:8200" }
}
auth "cert" {
  mount = "cert"
  role  = "` + agentRole + `"
}
raft { performance_multiplier = 5 }
`

// config returns node.hcl with further blocks.
func (s site) config(blocks ...string) string {
	return imagelab.IdentityOf(s.lease, imagelab.Services{}, blocks...).Config()
}

// files returns node.hcl with further blocks, a certificate with its key, and the CAs, by the names that they have in a seed.
func (s site) files(blocks ...string) map[string][]byte {
	files := seedFiles(must.Get(s.authority.Credentials(imagelab.IdentityOf(s.lease, imagelab.Services{}, blocks...))))
	files[node.CredentialOperatorCA] = s.operators.CA
	return files
}

// bySMBIOS turns the files of a seed into the credentials of a machine.
func bySMBIOS(files map[string][]byte) []qemu.Credential {
	var credentials []qemu.Credential
	for name, content := range files {
		if name == seed.Config {
			name = node.CredentialConfig
		}
		credentials = append(credentials, qemu.Credential{Name: name, Value: reference.NewSecret(content)})
	}
	return credentials
}

// startTransit runs a Vault on this host that provides the transit seal, and returns the node's credentials for it.
func (s site) startTransit(t *testing.T) (*imagelab.Transit, map[string][]byte) {
	t.Helper()
	program := servertest.Binary(t, servertest.Vault)
	transit, err := imagelab.StartTransit(t.Context(), t.TempDir(), program, s.authority)
	must.NoError(t, err)
	t.Cleanup(func() { transit.Close() })
	token := must.Get(transit.Token(t.Context()))
	return transit, map[string][]byte{imagelab.SealToken: token.Reveal(), imagelab.SealCA: s.authority.CA()}
}
