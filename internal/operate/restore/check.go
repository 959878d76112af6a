package restore

import (
	"context"
	"fmt"
	"maps"
	"net/http"
	"slices"
	"strings"
	"time"

	version "github.com/hashicorp/go-version"

	"github.com/strongroom/strongroom/internal/cluster/snapshot"
	"github.com/strongroom/strongroom/internal/vault"
)

// check makes the checks of the target that precede the upload.
func (r *run) check(ctx context.Context) error {
	if err := r.checkUnused(ctx); err != nil {
		return err
	}
	content, err := r.content(ctx)
	if err != nil {
		return err
	}
	status, err := r.active.SealStatus(ctx)
	if err != nil {
		return err
	}
	r.seal = status.Type
	if err := r.checkSealType(content); err != nil {
		return err
	}
	if err := r.checkAudit(ctx); err != nil {
		return err
	}
	r.warnOfVersion()
	if err := r.checkRoom(ctx, content); err != nil {
		return err
	}
	r.findStandbys(ctx)
	if err := r.ask(ctx); err != nil {
		return err
	}
	if err := r.save(ctx); err != nil {
		return err
	}
	return r.mark(ctx)
}

// ask has the plan confirmed. The answer may take long, so the target is then found and checked again.
func (r *run) ask(ctx context.Context) error {
	if r.Confirm == nil {
		return nil
	}
	plan := Plan{Address: r.active.Address, ClusterName: r.active.Found.ClusterName, ClusterID: r.before, Manifest: r.archive.manifest,
		SavesIn: r.savesIn()}
	if err := r.Confirm(plan); err != nil {
		return err
	}
	active, err := r.finder.Await(ctx, r.before, r.pace.election)
	if err != nil {
		return err
	}
	r.active.Close()
	r.active = active
	return r.checkUnused(ctx)
}

// verifiesFirst reports whether the upload waits for the verification. A large archive is verified during its upload instead, and its manifest says
// what it contains until then.
func (r *run) verifiesFirst() bool {
	return r.archive.manifest == nil || r.archive.size <= r.pace.verifyFirst
}

func (r *run) content(ctx context.Context) (snapshot.Content, error) {
	if m := r.archive.manifest; m != nil {
		r.printf("the backup was taken at %s from the cluster %s (id %s)", m.Taken.Format(time.RFC3339), m.ClusterName, m.ClusterID)
	}
	if !r.verifiesFirst() {
		return r.archive.manifest.Content, nil
	}
	checked, err := r.archive.verified(ctx)
	if err != nil {
		return snapshot.Content{}, err
	}
	return *checked.Content, nil
}

// checkUnused refuses a cluster that has something to lose, unless the operator has named it.
func (r *run) checkUnused(ctx context.Context) error {
	overwrite := "to replace all its data with the backup, run imagebuild snapshot restore --replace-cluster " + r.before +
		" with a root token of that cluster"
	const earlier = "if an earlier run was restoring this backup, it has succeeded, its token is void, " +
		"and the servers of a new cluster must restart (imagebuild help restore-by-hand); "
	switch {
	case r.Overwrite == r.before && r.Overwrite != "":
		return nil
	case r.before == r.archive.clusterID():
		return r.wrongTarget(fmt.Errorf("the target already is the cluster %s, from which the backup was taken", r.before), earlier+overwrite)
	case r.Overwrite != "":
		return r.wrongTarget(fmt.Errorf("--replace-cluster names the cluster %s, but the target is %s", r.Overwrite, r.before), "check VAULT_ADDR")
	}
	used, err := r.inUse(ctx)
	if err != nil {
		hint := "put the root token of the target into VAULT_TOKEN"
		if r.archive.manifest == nil && vault.StatusCode(err) == http.StatusForbidden {
			hint = earlier + "otherwise " + hint
		}
		return r.wrongTarget(fmt.Errorf("cannot determine whether the cluster %s is in use: %w", r.before, err), hint)
	}
	if len(used) > 5 {
		used = append(used[:5], fmt.Sprintf("%d more", len(used)-5))
	}
	if len(used) > 0 {
		return r.wrongTarget(fmt.Errorf("the cluster %s is in use: it has %s", r.before, strings.Join(used, ", ")), "check VAULT_ADDR; "+overwrite)
	}
	return nil
}

// inUse lists what a cluster has beyond what the server and hostcheck bootstrap create.
func (r *run) inUse(ctx context.Context) (used []string, err error) {
	for _, table := range []struct {
		path, what string
		types      []string
	}{
		{"sys/mounts", "the secrets engine ", []string{"system", "identity", "cubbyhole", "agent_registry"}},
		{"sys/auth", "the auth method ", []string{"token", "cert"}},
	} {
		var mounts struct {
			Data map[string]struct{ Type string }
		}
		if err := r.active.Read(ctx, table.path, r.Token.Reveal(), &mounts); err != nil {
			return nil, err
		}
		for _, path := range slices.Sorted(maps.Keys(mounts.Data)) {
			if path != "strongroom/" && !slices.Contains(table.types, mounts.Data[path].Type) {
				used = append(used, table.what+path)
			}
		}
	}
	for _, list := range []struct{ path, what string }{{"sys/policies/acl", "the policy "}, {"sys/namespaces", "the namespace "}} {
		var names struct{ Data struct{ Keys []string } }
		if err := r.active.Read(ctx, list.path+"?list=true", r.Token.Reveal(), &names); err != nil && vault.StatusCode(err) != http.StatusNotFound {
			return nil, err
		}
		for _, name := range names.Data.Keys {
			if !slices.Contains([]string{"root", "default", "default-ceiling"}, name) && !strings.HasPrefix(name, "strongroom-") {
				used = append(used, list.what+name)
			}
		}
	}
	return used, nil
}

// warnOfVersion warns of a downgrade, which neither server supports. It does not refuse one, since it often works and may be all that is left.
func (r *run) warnOfVersion() {
	if r.archive.manifest == nil {
		return
	}
	taken, err := version.NewVersion(r.archive.manifest.Version)
	runs, runsErr := version.NewVersion(r.out.Version)
	if err == nil && runsErr == nil && runs.Core().LessThan(taken.Core()) {
		r.printf("warning: the backup was taken with version %s, and the target runs the older version %s", taken, runs)
	}
}
