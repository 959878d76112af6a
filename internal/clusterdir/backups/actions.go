package backups

import (
	"context"
	"fmt"
	"os"
	"strings"

	"github.com/strongroom/strongroom/internal/agent/operator"
	"github.com/strongroom/strongroom/internal/agent/operator/messages"
	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/base/wait"
	"github.com/strongroom/strongroom/internal/cluster/keyshares"
	"github.com/strongroom/strongroom/internal/clusterdir"
	"github.com/strongroom/strongroom/internal/clusterdir/credentials"
	"github.com/strongroom/strongroom/internal/clusterdir/shares"
	"github.com/strongroom/strongroom/internal/node/reference"
	"github.com/strongroom/strongroom/internal/operate/holder"
	"github.com/strongroom/strongroom/internal/operate/nodeclient"
	"github.com/strongroom/strongroom/internal/operate/restore"
)

// initialise makes the temporary cluster. With a threshold of one, its server collects no shares, so a share of the real
// cluster cannot spoil its unsealing.
func (s *restorer) initialise(ctx context.Context, _ clusterdir.View, t target) error {
	// From now on, no platform starts a bootstrap.
	err := s.Dir.UpdateRecord(func(r *clusterdir.Record) {
		r.ClusterID = s.manifest.ClusterID
		r.Seal = "" // The archive may be from before a change of the seal.
	})
	if err != nil {
		return err
	}
	s.progress = progress{Archive: s.manifest.Archive, NodeID: t.Status.NodeID}
	if err := s.progress.save(s.Run); err != nil {
		return err
	}
	s.Say("Initialising " + t.Name + " with temporary keys, which are kept encrypted in " + s.Dir.Path(ProgressFile) + ".")
	if err := t.change(ctx, operator.ExpectInit, struct{}{}); err != nil { // The image may be older, and the restore must go on.
		s.Say("The temporary root token of this restore may raise the alert StrongroomRootTokenUsed.")
	}
	request := map[string]int{"recovery_shares": 1, "recovery_threshold": 1}
	if s.Provider.Cluster().NeedsHolders {
		request = map[string]int{"secret_shares": 1, "secret_threshold": 1}
	}
	var made struct {
		Keys      []string `json:"keys_base64"`
		RootToken string   `json:"root_token"`
	}
	// The server returns the keys only once, so an interruption waits for them.
	if err := t.server.Write(context.WithoutCancel(ctx), "sys/init", nil, request, &made); err != nil {
		return fmt.Errorf("initialise %s: %w", t.Name, err)
	}
	s.progress.UnsealKey = strings.Join(made.Keys, "")
	s.progress.RootToken = made.RootToken
	return s.progress.save(s.Run)
}

// startOver resets a node that has only the temporary cluster. Restored data would have a longer log than its archive.
func (s *restorer) startOver(ctx context.Context, _ clusterdir.View, t target) error {
	data, err := raftData(ctx, t.Node)
	if err != nil {
		return err
	}
	isUnused := len(data.Members) <= 1 && data.Last.Index < s.manifest.Content.Index
	if !isUnused {
		return hints.With(fmt.Errorf("the temporary keys of %s are lost, and it may have got data since", t.Name),
			"if the restore went on elsewhere, finish it there, and delete "+s.Dir.Path(ProgressFile)+"; otherwise run "+s.resetCommand(t.Node))
	}
	s.Say("An earlier run has lost the temporary keys, so " + t.Name + " sets its empty cluster aside.")
	return t.change(ctx, operator.Reset, messages.ResetParameters{Abandon: true, RiskQuorum: true, KeepCopy: true})
}

func (s *restorer) mark(ctx context.Context, _ clusterdir.View, t target) (err error) {
	s.progress.Digest, err = t.digest(ctx)
	if err != nil {
		return err
	}
	return s.progress.save(s.Run)
}

func (s *restorer) unsealTemporary(ctx context.Context, _ clusterdir.View, t target) error {
	if _, err := keyshares.Unseal(ctx, t.server, []byte(s.progress.UnsealKey), false); err != nil {
		return fmt.Errorf("unseal the temporary cluster of %s: %w", t.Name, err)
	}
	return nil
}

func (s *restorer) upload(ctx context.Context, _ clusterdir.View, t target) error {
	identities, err := credentials.ReadIdentities(s.Run, clusterdir.BackupKey)
	if err != nil {
		return err
	}
	_, err = restore.Run(ctx, restore.Options{
		Archive: s.path, Identities: identities, Address: t.connection.Address, Transport: t.connection.Transport,
		Token: reference.NewSecret([]byte(s.progress.RootToken)), Free: int64(dataDisk(t.Node).Available),
		Patience: s.Options.Timeout, Print: s.Say,
		TargetHint: "run the command again; to begin anew, run " + s.resetCommand(t.Node),
	})
	return err
}

// restart makes the server forget the threshold and the Raft certificate of the temporary cluster.
func (s *restorer) restart(ctx context.Context, _ clusterdir.View, t target) error {
	s.Say("Restarting the server of " + t.Name + " with the backup's data.")
	request := messages.StopParameters{RiskQuorum: true, Restored: s.manifest.ClusterID}
	if err := t.change(ctx, operator.Restart, request); err != nil {
		return err
	}
	s.progress = progress{Archive: s.progress.Archive, NodeID: s.progress.NodeID, Restarted: true, content: s.progress.content}
	return s.progress.save(s.Run)
}

// giveShare returns [clusterdir.Pending] unless the server is unsealed afterwards.
func (s *restorer) giveShare(ctx context.Context, v clusterdir.View, t target) error {
	person := shares.NewHolder(s.Run, v.Session)
	defer person.Close()
	unsealer := holder.Unsealer{Holder: person, Only: []*nodeclient.Node{t.Node.Node}, LiftsHold: true} // The restore has sealed it.
	starts := holder.Starts{}
	var refusal error
	for range wait.Every(pace).Attempts(ctx) {
		members, err := v.Session.Members(ctx)
		if err != nil {
			return err
		}
		triesAgain := false // The node's TPM may be busy with another holder.
		for _, result := range unsealer.Offer(ctx, starts, members) {
			refusal = result.Err
			triesAgain = starts.Owes(result.Status)
		}
		if !triesAgain {
			break
		}
	}
	seal, err := t.seal(ctx)
	if err != nil || !seal.Sealed {
		return err
	}
	if refusal != nil {
		s.SayStillSealed(t.Node, refusal)
	}
	unseal := fmt.Sprintf("%d more of the key holders must unseal %s, with the shares of the backup's time. "+
		"They will be told that this machine, the node %.8s, is new to them.", seal.Threshold-seal.Progress, t.Name, t.Status.NodeID)
	proven := shares.Read(s.Run, v).Evidence(s.manifest.Keys).Proven
	namesItsShares := s.manifest.Keys.Digest != ""
	if namesItsShares && len(proven) > 0 {
		unseal += " These holders have recently proven such a share: " + strings.Join(proven, ", ") + "."
	}
	return &clusterdir.Pending{Tasks: []clusterdir.Task{
		{Text: unseal, Commands: []string{s.Dir.Command("unseal", "--node", t.Name)}},
		{Text: "Then run this command again, to do the rest.", Commands: []string{s.Dir.Command("up", "--restore", s.Options.Restore)}},
	}}
}

func (s *restorer) finish(ctx context.Context, _ clusterdir.View, t target) error {
	seal, err := t.seal(ctx)
	if err != nil {
		return err
	}
	if seal.ClusterID != s.manifest.ClusterID {
		return hints.With(fmt.Errorf("the restored cluster has the id %q, want %s according to the manifest", seal.ClusterID, s.manifest.ClusterID),
			"the manifest is wrong; to restore another backup, run "+s.resetCommand(t.Node))
	}
	s.Say(fmt.Sprintf("%s serves the restored cluster %s.", t.Name, seal.ClusterID))
	return os.Remove(s.Dir.Path(ProgressFile))
}
