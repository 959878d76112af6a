package backups

import (
	"cmp"
	"context"
	"errors"
	"os"
	"path/filepath"
	"slices"
	"time"

	"filippo.io/age"

	"github.com/strongroom/strongroom/internal/agent/operator/messages"
	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/cluster/keyshares"
	"github.com/strongroom/strongroom/internal/cluster/raftdata"
	"github.com/strongroom/strongroom/internal/cluster/snapshot"
	"github.com/strongroom/strongroom/internal/clusterdir"
	"github.com/strongroom/strongroom/internal/clusterdir/bake"
	"github.com/strongroom/strongroom/internal/clusterdir/credentials"
	"github.com/strongroom/strongroom/internal/clusterdir/shares"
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

// Rehearser is a provider that runs the temporary server itself, as the model of a cluster does.
type Rehearser interface {
	Rehearse(context.Context, rehearse.Options) (snapshot.Rehearsal, error)
}

func (server findServer) rehearse(ctx context.Context, r *clusterdir.Run, v clusterdir.View) error {
	newest, err := fetchNewest(ctx, r, v)
	if err != nil {
		return err
	}
	o := rehearse.Options{
		Archive: copyPath(r.Dir, newest), MayStaySealed: true, Directory: r.Dir.Path(scratchDir),
		Timeout: max(r.Options.Timeout, restore.DefaultPatience), Print: r.Progress.Detail, Now: time.Now, SealPlugins: bake.SealPlugins(r),
	}
	o.Identities, err = credentials.ReadIdentities(r, clusterdir.BackupKey)
	if err != nil {
		return err
	}
	if _, hasServer := r.Provider.(Rehearser); !hasServer {
		o.Program, err = server(ctx, r)
		if err != nil {
			return err
		}
	}
	// A run that was killed has left its storage.
	if err := errors.Join(os.RemoveAll(o.Directory), os.MkdirAll(o.Directory, 0o700)); err != nil {
		return err
	}
	result, err := Rehearse(ctx, r, v, o)
	if err == nil {
		r.Say(describeSuccess(r.Dir, result))
	}
	if errors.Is(err, rehearse.ErrNoSeal) {
		return &clusterdir.Pending{Tasks: []clusterdir.Task{{
			Text: "Only a restore test with the seal shows that the backups can be decrypted. An admin must run one with the server's seal stanza, " +
				"on a computer that can use the key: see imagebuild help restore-test",
			Commands: []string{r.Dir.Command("snapshot rehearse", "--config", "seal.hcl")},
		}}}
	}
	if errors.Is(err, rehearse.ErrNoPlugin) {
		return &clusterdir.Pending{Tasks: []clusterdir.Task{{
			Text:     "An admin must run a restore test with the seal's stanza and its plugin (see imagebuild help restore-test): " + hints.Line(err),
			Commands: []string{r.Dir.Command("snapshot rehearse", "--config", "seal.hcl")},
		}}}
	}
	if !errors.Is(err, errInconclusive) {
		return err
	}
	repeat := clusterdir.Task{Text: "An earlier restore test has FAILED, and this one has stayed sealed, so the backups may still be unusable. " +
		"An admin must test with enough shares: see imagebuild help restore-test"}
	return &clusterdir.Pending{Tasks: append(v.HolderTasks(r.Dir, r.Provider.Cluster()), repeat)}
}

func describeSuccess(dir clusterdir.Directory, result snapshot.Rehearsal) string {
	if result.Sealed == "" {
		return "The temporary server has restored the backup, and decrypted it."
	}
	return "The temporary server has restored the backup. To decrypt it too, enough key holders run this together: " + fullTestCommand(dir)
}

// fullTestCommand is the restore test with the shares of several holders.
func fullTestCommand(dir clusterdir.Directory) string {
	return dir.Command("snapshot rehearse", "--share-dir", dir.Path(shares.Dir), "--share-identity", "KEY1", "--share-identity", "KEY2")
}

// errInconclusive keeps a rehearsal that has decrypted nothing from taking the place of one that has failed with the keys.
var errInconclusive = hints.With(errors.New("an earlier restore test has failed, and this one has stayed sealed, so its result is not saved"),
	"test with enough shares: see imagebuild help restore-test")

// Rehearse is [rehearse.Run] with the user's shares, the cluster's seal and the size of its disks, where the options lack
// them. It saves the result, and reports it to the nodes. The view may be empty.
func Rehearse(ctx context.Context, r *clusterdir.Run, v clusterdir.View, o rehearse.Options) (snapshot.Rehearsal, error) {
	var none snapshot.Rehearsal
	state, err := observe(r, v)
	if err != nil {
		return none, err
	}
	manifest, err := readManifest(o.Archive)
	if err != nil {
		return none, err
	}
	person, err := credentials.OfflineHolder(r)
	if err != nil {
		return none, err
	}
	defer person.Close()
	if o.Shares == nil {
		o.Shares = sharesOf(r, person)
	}
	for _, active := range v.Select(clusterdir.Node.IsActive) {
		o.Node.Room = cmp.Or(o.Node.Room, int64(dataDisk(active).Size))
	}
	if o.Config == "" {
		var temporary rehearse.TemporaryFolders
		defer temporary.Remove()
		certificates, err := temporary.Make("", "strongroom-seal-")
		if err != nil {
			return none, err
		}
		var login []string
		o.Config, login, err = localSeal(ctx, r, manifest, certificates)
		warn(r, err)
		o.Environment = append(variables.OnlyLicense(os.Environ()), login...)
	}

	run := rehearse.Run
	if provider, hasServer := r.Provider.(Rehearser); hasServer {
		run = provider.Rehearse
	}
	result, failure := run(ctx, o)
	_, isWrongKey := errors.AsType[*age.NoIdentityMatchError](failure)
	switch {
	case isWrongKey:
		return none, hints.With(failure, wrongKeyHint(r.Dir, o.Identities))
	case result.At.IsZero():
		return none, failure
	case result.Sealed != "" && state.rehearsed.FailedWithKeys():
		return none, cmp.Or(failure, errInconclusive)
	}
	if err := rehearse.Save(ctx, o.Archive, result); err != nil {
		return result, errors.Join(failure, err)
	}
	if state.isOwn(manifest) {
		warn(r, backupfetch.Report(ctx, answering(v), filepath.Dir(o.Archive), manifest))
	}
	return result, failure
}

// sharesOf never fails, because an admin need not be a key holder.
func sharesOf(r *clusterdir.Run, person *holder.Holder) func(string, raftdata.Keys) ([]messages.Share, error) {
	return func(cluster string, data raftdata.Keys) ([]messages.Share, error) {
		saved, err := person.Envelopes()
		warn(r, err)
		name, _ := r.Access.Person()
		own, _ := person.Folder.List() // They may be from before a change of the name.
		hasShare := slices.ContainsFunc(own, keyshares.Envelope.IsShare) ||
			slices.ContainsFunc(saved, func(e keyshares.Envelope) bool { return e.IsShare() && e.Owner() == name })
		if !hasShare {
			r.Say("You have no key share on this computer, so none is compared with the data.")
			return nil, nil
		}
		found, err := rehearse.Envelopes{List: saved, Holders: []*holder.Holder{person}}.Shares(cluster, data)
		if err != nil {
			warn(r, hints.With(errors.New(hints.Line(err)), "a current key holder can test the restore: see imagebuild help restore-test"))
		}
		return found, nil
	}
}

func wrongKeyHint(dir clusterdir.Directory, identities []age.Identity) string {
	hint := "get the latest " + dir.Path(clusterdir.BackupKey) + " from version control, or add its public key to the recipients of the snapshot block"
	if key, ok := identities[0].(*age.X25519Identity); ok {
		hint += ": " + key.Recipient().String()
	}
	return hint
}
