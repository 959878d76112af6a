//go:build boot && slow

package boot

import (
	"context"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"testing"

	vault "github.com/hashicorp/vault/api"

	"github.com/strongroom/strongroom/internal/agent/operator"
	"github.com/strongroom/strongroom/internal/base/agekey"
	"github.com/strongroom/strongroom/internal/catalogue/baseline"
	"github.com/strongroom/strongroom/internal/image/measure"
	"github.com/strongroom/strongroom/internal/node"
	"github.com/strongroom/strongroom/internal/operate/attestation"
	"github.com/strongroom/strongroom/internal/operate/holder"
	"github.com/strongroom/strongroom/internal/operate/nodeclient"
	"github.com/strongroom/strongroom/internal/platform/lab/imagelab"
	"github.com/strongroom/strongroom/internal/platform/lab/qemu"
	"github.com/strongroom/strongroom/internal/testkit/eventually"
	"github.com/strongroom/strongroom/internal/testkit/must"
	"github.com/strongroom/strongroom/internal/testkit/vmcluster"
)

func selfUnsealRecipe(name string) recipe {
	return recipe{name: name, parameters: map[string]string{
		baseline.SelfUnseal: "tpm", "secure_boot": "on", "data_encryption": "tpm", "seed_keys": seedKeys,
	}}
}

// seededMachine has Secure Boot and a TPM, and gets nothing through SMBIOS. Its signed seed is a volume of its own, so
// that the node has a key for TLS, and can report, while its data is locked.
type seededMachine struct {
	config qemu.Config
	access imagelab.Access
	admin  admin
	image  measure.Statement
	shares []string // as many as the threshold
}

func newSeededMachine(t testing.TB, dir string) *seededMachine {
	t.Helper()
	cable, lease := newSegment(t)
	access := newAccess(t, cable, lease)
	recipient := must.Get(agekey.Generate()).Recipient()
	m := &seededMachine{
		config: qemu.Config{Disk: newDisk(t, filepath.Join(dir, "disk.raw")), Network: cable, UUID: qemu.NewUUID(),
			TPM: must.Get(qemu.NewTPM(t.TempDir())), SecureBoot: enrolled(t, dir)},
		access: access,
		admin:  adminWith(t, access),
		image:  must.Get(measure.Parse(must.Get(os.ReadFile(filepath.Join(dir, measure.FileName))))),
	}
	recovery := fmt.Sprintf("recovery {\n  recipients = [%q]\n  deliver_to = [\"node\"]\n}\n", recipient)
	credentials := must.Get(access.Authority.Credentials(imagelab.IdentityOf(lease, imagelab.Services{}, vmcluster.OperatorBlock(), recovery)))
	files := map[string][]byte{node.CredentialOperatorCA: access.Operators.CA}
	maps.Copy(files, seedFiles(credentials))
	m.config.Extra = []*qemu.Disk{newDisk(t, writeSeed(t, files, seedKey))}
	return m
}

func (m *seededMachine) boot(t testing.TB, config qemu.Config) *imagelab.Node {
	t.Helper()
	return startAs(t, m.access.Authority, config)
}

func (m *seededMachine) status(t testing.TB) (status operator.NodeStatus) {
	t.Helper()
	eventually.Succeeds(t, "the operator's API answers", refusalTimeout, func() (err error) {
		status, err = nodeclient.Status(t.Context(), m.admin.nodes[0])
		if err == nil && status.Server.State == operator.ServerUnknown {
			return fmt.Errorf("the status has the problems %q", status.Problems)
		}
		return err
	})
	return status
}

func (m *seededMachine) initialiseAndEnrol(t testing.TB, n *imagelab.Node) {
	t.Helper()
	made, err := vaultOf(t, n).Sys().InitWithContext(t.Context(), &vault.InitRequest{SecretShares: 3, SecretThreshold: 2})
	must.NoError(t, err)
	m.shares = made.KeysB64[:2]
	m.giveShares(t, &attestation.Policy{Images: []measure.Statement{m.image}})
	awaitLeading(t, n)
	if state := m.status(t).SelfUnseal; !state.IsReady() {
		t.Fatalf("after the enrolment the node reports %+v", state)
	}
}

// giveShares acts as one holder after the other. With a policy they also enrol the node.
func (m *seededMachine) giveShares(t testing.TB, enrols *attestation.Policy) {
	t.Helper()
	m.status(t)
	for _, share := range m.shares {
		h := holder.New(m.admin.session, nil, func(sentence string) { t.Log(sentence) })
		h.Given = must.Get(holder.ParseGiven([]byte(share)))
		u := holder.Unsealer{Holder: h, Only: m.admin.nodes, Enrols: enrols}
		targets, err := u.Plan(t.Context())
		must.NoError(t, err)
		u.Give(t.Context(), targets)
		must.NoError(t, targets[0].Err)
	}
}

func awaitLeading(t testing.TB, n *imagelab.Node) {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), loadTimeout)
	defer cancel()
	must.NoError(t, vmcluster.AwaitLeadership(ctx, vaultOf(t, n)))
}
