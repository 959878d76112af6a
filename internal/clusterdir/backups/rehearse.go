package backups

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"os"
	"slices"
	"time"

	"filippo.io/age"

	"github.com/strongroom/strongroom/internal/agent/operator/messages"
	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/cluster/keyshares"
	"github.com/strongroom/strongroom/internal/cluster/raftdata"
	"github.com/strongroom/strongroom/internal/cluster/snapshot"
	"github.com/strongroom/strongroom/internal/clusterdir"
	"github.com/strongroom/strongroom/internal/operate/backupfetch"
	"github.com/strongroom/strongroom/internal/operate/holder"
	"github.com/strongroom/strongroom/internal/operate/rehearse"
	"github.com/strongroom/strongroom/internal/operate/restore"
	"github.com/strongroom/strongroom/internal/vault/variables"
)

// scratchDir contains the storage of the temporary server, which the cluster's seal protects.
const scratchDir = clusterdir.OutDir + "/rehearsal"

// findServer returns the path of the server's program.
type findServer func(context.Context, *clusterdir.Run) (string, error)

// rehearse is passive, because this computer may well reach the cluster's databases.
func (server findServer) rehearse(ctx context.Context, r *clusterdir.Run, v clusterdir.View) error {
	newest, err := fetchNewest(ctx, r, v)
	if err != nil {
		return err
	}
	person := holder.New(v.Session, r.Access.Identity(), r.Say)
	defer person.Close()
	active := v.Select(clusterdir.Node.IsActive)[0]
	o := rehearse.Options{
		Archive: copyPath(r.Dir, newest), Passive: true, Shares: sharesOf(r, person), Directory: r.Dir.Path(scratchDir),
		Node:    rehearse.Node{Room: int64(dataDisk(active).Size)},
		Timeout: max(r.Options.Timeout, restore.DefaultPatience), Print: r.Say, Now: time.Now,
	}
	o.Identities, err = backupKey(r)
	if err != nil {
		return err
	}
	o.Program, err = server(ctx, r)
	if err != nil {
		return err
	}
	var login []string
	o.Config, login, err = cloudSeal(ctx, r, active, newest)
	warn(r, err)
	o.Environment = append(variables.OnlyLicense(os.Environ()), login...)
	// A run that was killed has left its storage.
	if err := errors.Join(os.RemoveAll(o.Directory), os.MkdirAll(o.Directory, 0o700)); err != nil {
		return err
	}

	result, failure := rehearse.Run(ctx, o)
	if _, wrongKey := errors.AsType[*age.NoIdentityMatchError](failure); wrongKey {
		return hints.With(failure, "add the public key of "+r.Dir.Path(clusterdir.BackupKey)+" to the recipients of the snapshot block"+publicKey(o.Identities))
	}
	if result.At.IsZero() {
		return failure
	}
	if failure == nil && result.Sealed != "" {
		if err := checkNoFailure(r, v); err != nil {
			return err
		}
	}
	if err := snapshot.WriteRehearsal(ctx, snapshot.File{Directory: r.Dir.Path(CopiesDir)}, result); err != nil {
		return errors.Join(failure, err)
	}
	warn(r, backupfetch.Report(ctx, answering(v), r.Dir.Path(CopiesDir), newest))
	return failure
}

// checkNoFailure keeps a rehearsal that has decrypted nothing from taking the place of one that has failed.
func checkNoFailure(r *clusterdir.Run, v clusterdir.View) error {
	k, err := learn(r, v)
	if err != nil || !k.rehearsed.Failed {
		return err
	}
	repeat := clusterdir.Task{Text: "An earlier rehearsal has FAILED, and this one has stayed sealed, so the backups may still be unusable. " +
		"An admin must rehearse with enough shares, or with the seal's key: docs/guides/rehearse.md"}
	return &clusterdir.Pending{Tasks: append(v.HolderTasks(r.Dir, r.Provider.Cluster()), repeat)}
}

// sharesOf never fails, because an admin need not be a key holder.
func sharesOf(r *clusterdir.Run, person *holder.Holder) func(string, raftdata.Keys) ([]messages.Share, error) {
	return func(cluster string, data raftdata.Keys) ([]messages.Share, error) {
		saved, err := person.Folder.List()
		warn(r, err)
		if !slices.ContainsFunc(saved, keyshares.Envelope.IsShare) {
			r.Say("You have no key share on this computer, so none is compared with the data.")
			return nil, nil
		}
		shares, err := rehearse.Envelopes{List: saved, Holders: []*holder.Holder{person}}.Shares(cluster, data)
		warn(r, err)
		return shares, nil
	}
}

func backupKey(r *clusterdir.Run) ([]age.Identity, error) {
	key, err := r.Access.ReadSecret(clusterdir.BackupKey)
	if err != nil {
		return nil, err
	}
	identities, err := age.ParseIdentities(bytes.NewReader(key))
	if err != nil { // It may quote the key.
		return nil, fmt.Errorf("%s contains no age identity", r.Dir.Path(clusterdir.BackupKey))
	}
	return identities, nil
}

// publicKey ends a sentence with the recipient of a key that init has made.
func publicKey(identities []age.Identity) string {
	if key, ok := identities[0].(*age.X25519Identity); ok {
		return ": " + key.Recipient().String()
	}
	return ""
}
