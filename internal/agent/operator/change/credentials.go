package change

import (
	"context"
	"errors"
	"fmt"
	"os"
	"slices"
	"strings"

	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/node"
	"github.com/strongroom/strongroom/internal/node/credential"
	"github.com/strongroom/strongroom/internal/node/keystore"
)

const (
	// SnapshotCheckPath asks the next run of hostcheck snapshot to only try its credentials. That run removes it.
	SnapshotCheckPath = "/run/hostcheck/snapshot-check"
	// SnapshotCheckedPath contains the error of that run, or nothing.
	SnapshotCheckedPath = "/run/hostcheck/snapshot-checked"
)

const credentialHint = "correct the value; if the change is intended, an admin can use imagebuild node reload --no-proof"

// of returns a test for the credentials of some families.
func of(families ...string) func(name string) bool {
	return func(name string) bool { return slices.Contains(families, credential.Family(name)) }
}

// tryCredentials tries the new values that neither the server's start nor a new connection would use.
func (r *reloading) tryCredentials(ctx context.Context) error {
	r.newCredentials, r.usedCredentials = r.trial.NewCredentials()
	r.checkedCredentials = r.trial.CheckedCredentials()
	if len(r.newCredentials) == 0 || r.NoProof || !r.before.condition.Serves() {
		return nil
	}
	j, err := r.Joiner()
	if err != nil {
		return err
	}
	logsIn := j.Identity.Auth != nil
	if slices.Contains(r.newCredentials, node.CredentialToken) && !logsIn {
		if err := j.TryToken(ctx); err != nil {
			return hints.With(fmt.Errorf("%s: %w", node.CredentialToken, err), credentialHint)
		}
		r.triedFamilies = append(r.triedFamilies, "agent")
	}
	if slices.ContainsFunc(r.newCredentials, of("snapshot")) && j.Identity.Snapshot != nil {
		if err := r.checkSnapshots(ctx); err != nil {
			return hints.With(fmt.Errorf("backups would fail: %w", err), credentialHint)
		}
		r.triedFamilies = append(r.triedFamilies, "snapshot")
		r.warnings = append(r.warnings, "the sinks can be listed, but no backup was tried: run imagebuild snapshot take")
	}
	return nil
}

func (r *reloading) checkSnapshots(ctx context.Context) error {
	r.call.Progress("trying the credentials for backups")
	if err := r.remove(SnapshotCheckedPath); err != nil {
		return err
	}
	if err := r.mark(SnapshotCheckPath); err != nil {
		return err
	}
	failure := r.Units.Run(ctx, snapshotUnit)
	if r.has(SnapshotCheckPath) { // That run had begun before the request.
		failure = r.Units.Run(ctx, snapshotUnit)
	}
	reason, err := os.ReadFile(r.path(SnapshotCheckedPath))
	if err != nil {
		return errors.Join(errors.New(snapshotUnit+" has not tried them"), failure, r.remove(SnapshotCheckPath))
	}
	if len(reason) > 0 {
		return errors.New(string(reason))
	}
	return nil
}

// credentialsNeedRestart reports whether the server has a new value that only its start reads or checks.
func (r *reloading) credentialsNeedRestart() bool {
	return slices.ContainsFunc(r.usedCredentials, of("license", "proxy", "consul", "clients"))
}

// describeCredentials adds to the result what has changed, and what the trial could not show.
func (r *reloading) describeCredentials(ctx context.Context) {
	if len(r.newCredentials) == 0 {
		if !r.Credentials.IsZero() {
			r.summary += "; the credentials already had these values"
		}
		return
	}
	r.summary += "; changed " + strings.Join(r.newCredentials, ", ")
	serves := r.look(ctx).Condition.Serves()
	untried := slices.DeleteFunc(slices.Clone(r.newCredentials), func(name string) bool { return r.wasTried(name, serves) })
	if len(untried) > 0 {
		r.warnings = append(r.warnings, "nothing has tried "+strings.Join(untried, ", ")+", so a wrong value shows only when it is needed")
	}
	if store := (keystore.Store{Root: r.Root}); !store.Persistent() {
		r.warnings = append(r.warnings, "a reboot loses the change until the node has created its encrypted partitions")
	}
}

func (r *reloading) wasTried(name string, serves bool) bool {
	if of(r.triedFamilies...)(name) || slices.Contains(r.checkedCredentials, name) {
		return true
	}
	if !slices.Contains(r.usedCredentials, name) {
		return false
	}
	switch name {
	case node.CredentialOperatorCA:
		return r.Confirm
	case node.CredentialCert, node.CredentialKey, node.CredentialCA:
		return true // configure checks them against each other, the node's name and the clock.
	case "strongroom.seal.previous":
		return false // Only older data needs it.
	}
	return of("seal", "seal2", "license")(name) && r.started && serves
}
