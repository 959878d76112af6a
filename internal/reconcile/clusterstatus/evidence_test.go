package clusterstatus

import (
	"cmp"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"time"

	"filippo.io/age"

	"github.com/strongroom/strongroom/internal/agent/operator"
	"github.com/strongroom/strongroom/internal/base/agekey"
	"github.com/strongroom/strongroom/internal/cluster/keyshares"
	"github.com/strongroom/strongroom/internal/cluster/raftdata"
	"github.com/strongroom/strongroom/internal/cluster/snapshot"
	"github.com/strongroom/strongroom/internal/cluster/snapshot/snapshottest"
	"github.com/strongroom/strongroom/internal/clusterdir"
	"github.com/strongroom/strongroom/internal/clusterdir/backups"
	"github.com/strongroom/strongroom/internal/clusterdir/keys"
	"github.com/strongroom/strongroom/internal/clusterdir/shares"
	"github.com/strongroom/strongroom/internal/testkit/must"
)

// personalKeys are those of the holders. alice is also the admin.
var personalKeys = map[string]*age.X25519Identity{
	"alice": must.Get(agekey.Generate()),
	"bob":   must.Get(agekey.Generate()),
}

func publicKey(name string) string { return personalKeys[name].Recipient().String() }

func recipientIn(file string) string { return strings.TrimSpace(string(directoryFiles()[file])) }

func nodeConfig() []byte {
	return fmt.Appendf(nil, "snapshot {\nrecipients = [%q]\nsink \"file\" {}\n}\nrecovery {\nrecipients = [%q]\ndeliver_to = [\"node\"]\n}\n",
		recipientIn(clusterdir.BackupPublicKey), recipientIn(clusterdir.RecoveryPublicKey))
}

// addEvidence adds a backup, its shares, and the empty archive of an image.
func (c *cluster) addEvidence() {
	c.addShares(c.addBackup(snapshottest.Backup{Age: 3 * time.Hour}).Keys, time.Now())
	c.write(fmt.Sprintf("backups/prod.%s.%s.00000000.0-00000000.image.tar.zst", c.image.Version, c.image.RootHash), nil)
}

func (c *cluster) addBackup(b snapshottest.Backup) snapshot.Manifest {
	b.Recipient = cmp.Or(b.Recipient, recipientIn(clusterdir.BackupPublicKey))
	return b.Write(c.t, c.dir.Path(backups.CopiesDir))
}

func (c *cluster) replaceBackup(b snapshottest.Backup) snapshot.Manifest {
	c.remove("backups/*.snap.age*")
	return c.addBackup(b)
}

// addShares adds a set, and makes it the one that the nodes require.
func (c *cluster) addShares(required raftdata.Keys, proven time.Time) {
	holders := must.Get(keys.Roster(c.dir)).Holders
	for _, h := range holders {
		e := keyshares.Envelope{Cluster: "prod", Node: "a", Kind: keyshares.UnsealKey, What: "share " + h.Name, Recipient: h.Key,
			Threshold: 2, Holders: holders, Ceremony: required.Rekey, Made: proven}
		share := keyshares.CopyOf(must.Get(e.Encrypt([]byte(h.Name))), keyshares.Proof{})
		share.Proven = proven
		must.Do(keyshares.NewStore(c.dir.Path(shares.Dir)).Put(share))
	}
	c.each(func(s *operator.NodeStatus) { s.Shares.Required = required })
}

func (c *cluster) remove(pattern string) {
	for _, file := range must.Get(filepath.Glob(c.dir.Path(pattern))) {
		must.Do(os.Remove(file))
	}
}
