package drill

import (
	"context"
	"path/filepath"

	"github.com/strongroom/strongroom/internal/base/agekey"
	"github.com/strongroom/strongroom/internal/cluster/keyshares"
	"github.com/strongroom/strongroom/internal/operate/holder"
	"github.com/strongroom/strongroom/internal/operate/nodeclient"
)

// identityName is the file with the trainee's private key as a key holder.
const identityName = "identity.txt"

// handOverShare makes the trainee the only key holder, as if after imagebuild shares fetch. The share is also written in
// the clear, for the server's own commands.
func (s *standalone) handOverShare(ctx context.Context, keys clusterKeys) error {
	nodes, err := s.statuses(ctx) // The context also learns the keys of the nodes, as it does in daily work.
	if err != nil {
		return err
	}
	key, err := agekey.Generate()
	if err != nil {
		return err
	}
	me := keyshares.Holder{Name: "me", Key: key.Recipient().String()}
	e := keyshares.Envelope{Cluster: nodes[0].Cluster, Node: nodes[0].NodeID, What: "share " + me.Name, Kind: keyshares.UnsealKey,
		Threshold: 1, Shares: 1, Recipient: me.Key, Holders: []keyshares.Holder{me}}
	share := keys.UnsealKey.Reveal()
	if len(share) == 0 {
		share = keys.RecoveryKey.Reveal()
		e.Kind = keyshares.RecoveryKey
	}
	e, err = e.Encrypt(share)
	if err != nil {
		return err
	}
	err = s.writeFiles(map[string][]byte{identityName: []byte(key.String() + "\n"), "me.pub": []byte(me.Key + "\n"), "share.txt": share})
	if err != nil {
		return err
	}
	session, err := nodeclient.Open(filepath.Join(s.dir, contextName), "lab")
	if err != nil {
		return err
	}
	defer session.Close()
	return holder.New(session, nil, nil).Folder.Put(e)
}
