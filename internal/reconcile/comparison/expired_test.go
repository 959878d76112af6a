package comparison

import (
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/strongroom/strongroom/internal/agent/operator"
	"github.com/strongroom/strongroom/internal/base/agekey"
	"github.com/strongroom/strongroom/internal/clusterdir"
	"github.com/strongroom/strongroom/internal/clusterdir/credentials"
	"github.com/strongroom/strongroom/internal/clusterdir/keys"
	"github.com/strongroom/strongroom/internal/operate/holder"
	"github.com/strongroom/strongroom/internal/testkit/catest"
	"github.com/strongroom/strongroom/internal/testkit/must"
)

type rack struct{ clusterdir.Provider }

func (rack) Cluster() clusterdir.Cluster { return clusterdir.Cluster{Name: "prod"} }

type group struct {
	rack
	Applier
}

func TestOnlyACloudRenewsShortLivedCAsAtOnce(t *testing.T) {
	dir := clusterdir.Directory(t.TempDir())
	key := must.Get(agekey.Generate())
	identity := filepath.Join(t.TempDir(), "identity.txt")
	must.NoError(t, os.WriteFile(identity, []byte(key.String()), 0o600))
	set := must.Get(keys.Make("prod", []keys.Person{{Name: "alice", Role: operator.Admin, Key: key.Recipient().String()}}, nil))
	must.NoError(t, set.LimitNodes([]string{"vault.test"}))
	for name, content := range set.Files {
		must.NoError(t, os.MkdirAll(filepath.Dir(dir.Path(name)), 0o700))
		must.NoError(t, os.WriteFile(dir.Path(name), content, 0o600))
	}
	access := must.Get(credentials.Open(dir, holder.NewIdentity(identity, nil)))
	isRenewed := func(p clusterdir.Provider) bool {
		return len(renewals(&clusterdir.Run{Dir: dir, Access: access, Provider: p}, clusterdir.View{})) > 0
	}

	for _, c := range []struct {
		yearsLeft       int
		onRack, inCloud bool
	}{{90, false, false}, {9, false, true}, {4, true, true}} {
		catest.EndCAs(dir, identity, time.Now().AddDate(c.yearsLeft, 0, 0))
		if onRack, inCloud := isRenewed(rack{}), isRenewed(group{}); onRack != c.onRack || inCloud != c.inCloud {
			t.Errorf("with %d years left, the CAs are renewed on a rack: %t, and in a cloud: %t", c.yearsLeft, onRack, inCloud)
		}
	}
}
