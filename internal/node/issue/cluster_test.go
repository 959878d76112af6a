package issue_test

import (
	"testing"
	"time"

	"github.com/strongroom/strongroom/internal/base/certificates"
	"github.com/strongroom/strongroom/internal/node/issue"
	"github.com/strongroom/strongroom/internal/node/keyring"
	"github.com/strongroom/strongroom/internal/node/nodetest"
	"github.com/strongroom/strongroom/internal/node/reference"
	"github.com/strongroom/strongroom/internal/testkit/certtest"
	"github.com/strongroom/strongroom/internal/testkit/must"
	"github.com/strongroom/strongroom/internal/vault"
)

func TestOneWorkingMemberIsEnoughForARenewal(t *testing.T) {
	today := certtest.Today()
	root := certtest.NewCA(t, today)
	cluster := issue.Cluster{AuthMount: "cert"}
	for _, habits := range []nodetest.Habits{{Silent: true}, {Sealed: true}, {}, {CA: root.Intermediate(today), Valid: today}} {
		member := nodetest.NewIssuer(t, root)
		member.Set(habits)
		cluster.Servers = append(cluster.Servers, vault.Options{Address: member.URL, CAs: certificates.Pool(root.PEM)})
	}
	cert, key := root.Issue(today, "node.example")
	old := must.Get(keyring.NewPair(cert, reference.NewSecret(key), nil))
	needs := keyring.Needs{Names: []string{"node.example", "vault.example"}, CA: root.PEM, Now: time.Now()}
	renewed, err := cluster.Renew(t.Context(), old, needs)
	must.NoError(t, err)
	must.NoError(t, renewed.Chain[0].VerifyHostname("vault.example"))
}
