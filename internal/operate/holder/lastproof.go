package holder

import (
	"context"
	"errors"
	"fmt"
	"io"
	"path/filepath"

	"github.com/strongroom/strongroom/internal/agent/operator"
	"github.com/strongroom/strongroom/internal/agent/operator/messages"
	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/cluster/keyshares"
	"github.com/strongroom/strongroom/internal/cluster/raftdata"
	"github.com/strongroom/strongroom/internal/cluster/snapshot"
	"github.com/strongroom/strongroom/internal/operate/nodeclient"
)

// giveOne sends a share. Only the node knows whether it is the last proof, because other holders may act at the same time.
func (m *Connection) giveOne(ctx context.Context, p messages.ApproveParameters) error {
	p.LastProof = messages.HoldProof
	if err := m.request(ctx, operator.Approve, p); err != nil {
		return err
	}
	if m.Running == nil || !m.Running.Held {
		return nil
	}
	if err := m.prepareLastProof(ctx); err != nil {
		return err
	}
	p.LastProof = messages.UseProof
	if err := m.request(ctx, operator.Approve, p); err != nil {
		return hints.With(fmt.Errorf("the last proof has failed: %s", operator.ErrorOf(err).Message),
			"restart no server until imagebuild rekey status has said which shares are valid")
	}
	return nil
}

// prepareLastProof gets the backup off the nodes, and tells the members where it is.
func (m *Connection) prepareLastProof(ctx context.Context) error {
	roster := m.Running.For
	a := raftdata.Announcement{Rekey: m.Running.ID, Threshold: roster.Threshold, Shares: len(roster.Holders)}
	backup := m.Running.Backup
	if backup == nil {
		if !m.Tear().Exists() {
			m.say("warning: node.hcl has no snapshot block, so no backup protects this rekey")
		}
		return m.announce(ctx, a)
	}
	place, err := m.secure(ctx, *backup)
	switch {
	case err == nil:
		a.Backup = backup.Archive
		a.Place = place
		m.say("the backup %s is %s", a.Backup, a.Place)
	case m.NoBackup:
		m.say("warning: going on without a backup: %s", operator.ErrorOf(err).Message)
	default:
		return hints.With(fmt.Errorf("your proof is the last one, and was not used, because no new backup is off the nodes: %s", operator.ErrorOf(err).Message),
			"fix that, and run the command again; if the rekey cannot wait, run imagebuild rekey approve --no-backup")
	}
	return m.announce(ctx, a)
}

// secure copies a backup to this computer unless an object store has it, and says where it is.
func (m *Connection) secure(ctx context.Context, backup keyshares.Backup) (place string, _ error) {
	if backup.Archive == "" {
		return "", errors.New(backup.Problem)
	}
	if snapshot.IsStore(backup.Sink) {
		return "in " + backup.Sink, nil
	}
	p := messages.RekeyBackupParameters{ID: m.Running.ID}
	manifest, err := nodeclient.Call[snapshot.Manifest](ctx, m.Active.Node, operator.RekeyBackup, p, nodeclient.Options{})
	if err != nil {
		return "", err
	}
	if manifest.Archive != backup.Archive {
		return "", errors.New("another holder is giving the last proof")
	}
	directory, err := filepath.Abs(m.Session.Directory("backups"))
	if err != nil {
		return "", err
	}
	p.Content = true
	err = snapshot.File{Directory: directory}.Copy(ctx, manifest, func(w io.Writer) error {
		_, err := nodeclient.Call[snapshot.Manifest](ctx, m.Active.Node, operator.RekeyBackup, p, nodeclient.Options{Data: w})
		return err
	})
	return "in " + directory + " on the computer that gave the last proof", err
}

// announce tells the members that would survive the active node.
func (m *Connection) announce(ctx context.Context, a raftdata.Announcement) error {
	members, err := m.Session.Members(ctx)
	if err != nil {
		return err
	}
	for _, member := range members {
		if member.Err != nil || member.Result.Cluster != m.Active.Status.Cluster {
			continue
		}
		_, err := nodeclient.Call[struct{}](ctx, member.Node, operator.ExpectRekey, messages.ExpectRekeyParameters{Announcement: a}, nodeclient.Options{})
		serves := isActive(member) || member.Result.Server.State == operator.ServerStandby
		if err != nil && serves {
			return hints.With(fmt.Errorf("your proof is the last one, and was not used, because %s cannot prepare for it: %s",
				member.Node.Address, operator.ErrorOf(err).Message), "run the command again; imagebuild node status shows that node's disks")
		}
	}
	return nil
}
