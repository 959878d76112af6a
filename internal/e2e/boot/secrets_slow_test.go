//go:build boot && slow

package boot

import (
	"encoding/base64"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/strongroom/strongroom/internal/node"
	"github.com/strongroom/strongroom/internal/node/credential"
	"github.com/strongroom/strongroom/internal/node/seed"
	"github.com/strongroom/strongroom/internal/operate/nodeclient"
	"github.com/strongroom/strongroom/internal/operate/nodeops"
	"github.com/strongroom/strongroom/internal/testkit/must"
)

const (
	seedType   = "5D0C1C6E-7A3B-4F52-9E41-8B6F2D9A7C13"
	seedSecret = "a token that came with the seed"
	sentSecret = "a-token-that-an-admin-has-sent"
	seedMoved  = "the seed's secrets have moved to the encrypted store"
)

// sentNames has one credential for each group of units that reads some.
var sentNames = []string{"strongroom.seal2.token", node.CredentialSnapshotToken, "strongroom.bootstrap.sink-1", node.CredentialToken}

// withSeed returns a copy of a disk image with a seed's partition, like that of a rack. The node starts its server only
// if it has the seed's secret.
func withSeed(t *testing.T, image string, operatorsCA []byte) string {
	t.Helper()
	volume, err := seed.Image(map[string][]byte{node.CredentialOperatorCA: operatorsCA, "strongroom.seal.token": []byte(seedSecret)}, seedKey)
	must.NoError(t, err)
	path := filepath.Join(t.TempDir(), "seeded.raw")
	output(t, "cp", "--sparse=always", image, path)
	add := exec.Command("sfdisk", "--quiet", "--append", "--no-reread", "--no-tell-kernel", path)
	add.Stdin = strings.NewReader("size=2MiB, type=" + seedType + ", name=strongroom-seed\n")
	if said, err := add.CombinedOutput(); err != nil {
		t.Fatalf("sfdisk: %v: %s", err, said)
	}
	start, _ := extent(t, path, "strongroom-seed")
	disk, err := os.OpenFile(path, os.O_WRONLY, 0)
	must.NoError(t, err)
	defer disk.Close()
	_, err = disk.WriteAt(volume, start)
	must.NoError(t, err)
	return path
}

func (m *slotMachine) changeCredentials() {
	m.t.Helper()
	values := credential.Values{}
	for _, name := range sentNames {
		values[name] = []byte(sentSecret)
	}
	m.member()
	changes, err := m.runner.Reload(m.t.Context(), m.api, nodeops.Reload{Credentials: credential.Request{Values: values}})
	must.NoError(m.t, err)
	requireChanged(m.t, changes...)
}

func (m *slotMachine) requireChangedCredentials() {
	m.t.Helper()
	if state := m.survey().Credentials; !slices.Equal(state.Changed, sentNames) {
		m.t.Errorf("the credentials are %+v, want %v changed", state, sentNames)
	}
	status, err := nodeclient.Status(m.t.Context(), m.api[0])
	if err != nil || !strings.Contains(fmt.Sprint(status.Notices), sentNames[0]) {
		m.t.Errorf("the status has the notices %q, %v", status.Notices, err)
	}
}

// requireNoSecrets searches the partitions that are not encrypted.
func requireNoSecrets(t *testing.T, disk string) {
	t.Helper()
	for _, label := range []string{"strongroom-seed", "strongroom-var"} {
		arguments := []string{"--count", "--null-data", "--text", "--fixed-strings"}
		for _, secret := range []string{seedSecret, sentSecret} {
			arguments = append(arguments, "-e", secret, "-e", base64.StdEncoding.EncodeToString([]byte(secret)))
		}
		count, err := exec.Command("grep", append(arguments, cut(t, disk, label))...).Output()
		if string(count) != "0\n" {
			t.Errorf("%s contains a secret %q times: %v", label, count, err)
		}
	}
}
