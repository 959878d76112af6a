package stores

import (
	"os"
	"testing"

	"github.com/strongroom/strongroom/internal/clusterdir"
	"github.com/strongroom/strongroom/internal/clusterdir/inventory"
	"github.com/strongroom/strongroom/internal/testkit/must"
)

func TestHalfAKeyInTheDirectoryDoesNotHideTheEnvironment(t *testing.T) {
	dir := clusterdir.Directory(t.TempDir())
	must.NoError(t, os.Mkdir(dir.Path(clusterdir.KeysDir), 0o700))
	for _, name := range []string{clusterdir.StoreSecretKey, clusterdir.ClusterCA} {
		must.NoError(t, os.WriteFile(dir.Path(name), []byte("content"), 0o600))
	}
	t.Setenv("AWS_ACCESS_KEY_ID", "exported")
	user := must.Get(User(t.Context(), &clusterdir.Run{Dir: dir}))
	if got := user.Getenv("AWS_ACCESS_KEY_ID"); got != "exported" {
		t.Errorf("got %q", got)
	}
}

type withCredentials struct {
	clusterdir.Provider
	entries []string
}

func (p withCredentials) ForNewMachines(*clusterdir.Run) (*inventory.Inventory, error) {
	return &inventory.Inventory{Credentials: p.entries, Machines: []inventory.Machine{{}}}, nil
}

func TestCredentialNeedNotBeEncrypted(t *testing.T) {
	dir := clusterdir.Directory(t.TempDir())
	must.NoError(t, os.Mkdir(dir.Path(clusterdir.KeysDir), 0o700))
	must.NoError(t, os.WriteFile(dir.Path("keys/seal-ca.pem"), []byte("certificate"), 0o600))
	r := &clusterdir.Run{Dir: dir, Provider: withCredentials{entries: []string{"strongroom.seal.ca=" + dir.Path("keys/seal-ca.pem")}}}
	if got := must.Get(Credential(r, "strongroom.seal.ca")); string(got) != "certificate" {
		t.Errorf("got %q", got)
	}
}
