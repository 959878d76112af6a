package conventions

import (
	"bytes"
	"io/fs"
	"os"
	"path"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/strongroom/strongroom/internal/testkit/must"
)

// migration translates an old form of stored data where it is read. Paths are relative to internal.
type migration struct {
	name        string // the format, and what was different
	file        string
	lastWritten string // the last release's commit that wrote the old form
	sample      string // as a release wrote it
	test        string // PACKAGE.NAME
}

const frozen = "conventions/surface/testdata/data/"

var migrations = []migration{
	{"a lock without archives", "image/lock/migrate.go", "f9a2ad0",
		frozen + "strongroom.lock", "image/lock.TestOldLockHasTheDateOfItsSnapshot"},
	{"an SBOM with code names and without main modules", "image/sbom/migrate.go", "f9090bda",
		"image/sbom/testdata/released", "image/sbom.TestOldSBOMsGiveTheirInventoryWithoutRemovedPackages"},
	{"a disk with the data partition first", "node/datadisk/migrate.go", "f9090bda",
		frozen + "partitions", "../systemd.TestDiskOfAnEarlierReleaseIsTreatedAsBefore"},
	{"Terraform's state of the examples, from before the modules", "../examples/aws/moved.tf", "f9090bda",
		"e2e/modules/testdata/f9090bda/aws", "e2e/modules.TestAWSClusterOfTheReleasedExampleMovesToTheModule"},
	{"a kept node.hcl without evidence", "node/configure/migrate_kept.go", "14af6f49",
		frozen + "14af6f49/reloaded", "node/configure.TestOldKeptConfigStaysInUse"},
	{"a kept node.hcl with its voucher as a comment", "node/configsig/migrate.go", "a84684a9",
		frozen + "a84684a9/node-with-voucher.hcl", "node/configsig.TestOldFileGivesUpItsVoucher"},
	{"a node that has its address from DHCP, despite the platform's data", "node/configure/migrate_network.go", "14af6f49",
		frozen + "14af6f49/reloaded/state/node-id", "node/configure.TestUpgradedNodeThatRefusedItsDataStaysOnDHCP"},
	{"the network data that such a node has refused", "node/migrate_network.go", "14af6f49",
		frozen + "14af6f49/reloaded/state/node-id", "node/configure.TestUpgradedNodeThatRefusedItsDataStaysOnDHCP"},
	{"shares in the TPM as a credential of systemd", "cluster/selfunseal/migrate_linux.go", "cbeeee6f",
		"cluster/selfunseal/testdata/cbeeee6f/remembered-shares", "cluster/selfunseal.TestOldSharesMigrateAndThenOpenDuringALockout"},
	{"grants without the removed admins", "clusterdir/keys/migrate.go", "cbeeee6f",
		frozen + "cbeeee6f/removed-admin", "clusterdir/credentials.TestOldRemovalOfAnAdminIsFinished"},
	{"a directory without keys/backup.pub", "clusterdir/backups/migrate.go", "cbeeee6f",
		frozen + "cbeeee6f/directories/vm", "clusterdir/backups.TestOldDirectoryHasItsBackupKeyOnlyInNodeConfig"},
	{"alert rules without the mark of up", "clusterdir/derived/migrate.go", "cbeeee6f",
		frozen + "cbeeee6f/strongroom.rules.yml.gz", "clusterdir/derived.TestOldRulesAreReplacedUnlessEdited"},
	{"a cloud's notes with only the last image", "platform/scalinggroup/migrate.go", "cbeeee6f",
		frozen + "cbeeee6f/cloud.state", "platform/scalinggroup.TestOldNotesLackAllImagesButTheLast"},
	{"the entry of up without a history", "reconcile/migrate.go", "cbeeee6f",
		frozen + "cbeeee6f/kv/up.json", "reconcile.TestOldLeaseHasOneRevisionWithoutSettings"},
	{"a restore test that passed without the seal's key", "clusterdir/backups/migrate.go", "a84684a9",
		frozen + "cbeeee6f/snapshot.restored.json", "clusterdir/backups.TestOldRehearsalThatStayedSealedCountsOnlyWithShamir"},
	{"a waiver with the old ID of a check", "../hardening/existing/migrate.go", "a84684a9",
		frozen + "a84684a9/waivers.yaml", "catalogue/baseline.TestOldWaiverOfAnExistingHostStillApplies"},
	{"a report of an existing host with such IDs", "catalogue/report/migrate.go", "a84684a9",
		frozen + "a84684a9/existing-report.json.gz", "catalogue/report.TestOldReportOfAnExistingHostGetsTodaysIDs"},
}

func TestEachMigrationHasASampleThatItsTestReads(t *testing.T) {
	project := os.DirFS("../..")
	for _, m := range migrations {
		for _, name := range []string{m.file, m.sample} {
			if _, err := fs.Stat(project, path.Join("internal", name)); err != nil {
				t.Errorf("%s: %v", m.name, err)
			}
		}
		test := path.Ext(m.test)
		readsSample := func(name string) bool {
			source := string(must.Get(fs.ReadFile(project, name)))
			return strings.Contains(source, "func "+test[1:]+"(") && strings.Contains(source, path.Base(m.sample))
		}
		files := must.Get(fs.Glob(project, path.Join("internal", strings.TrimSuffix(m.test, test), "*_test.go")))
		if !slices.ContainsFunc(files, readsSample) {
			t.Errorf("%s: there is no test %s in a file that names %s", m.name, m.test, m.sample)
		}
	}
}

func TestOnlyListedMigrationsKnowOldReleases(t *testing.T) {
	oldReleases := []string{"f9a2ad0", "f9090bda", "14af6f49", "cbeeee6f", "a84684a9"}
	for _, version := range []string{"0.1.0", "0.2.0", "0.3.0", "0.4.0", "0.5.0"} {
		oldReleases = append(oldReleases, "Release "+version, "release "+version, "before "+version, "up to "+version, "of "+version)
	}
	forTests := regexp.MustCompile(`_test\.go$|/testdata/|^internal/conventions/`)
	project := os.DirFS("../..")
	check := func(name string, _ fs.DirEntry, err error) error {
		if err != nil || !strings.HasSuffix(name, ".go") || forTests.MatchString(name) {
			return err
		}
		if strings.HasPrefix(path.Base(name), "migrate") {
			if !slices.ContainsFunc(migrations, func(m migration) bool { return path.Join("internal", m.file) == name }) {
				t.Errorf("%s is not in the list of migrations", name)
			}
			return nil
		}
		source, err := fs.ReadFile(project, name)
		for _, old := range oldReleases {
			if bytes.Contains(source, []byte(old)) {
				t.Errorf("%s contains %q: move what reads old data to migrate.go, and delete what serves an old program", name, old)
			}
		}
		return err
	}
	for _, top := range []string{"cmd", "hardening", "internal"} {
		must.NoError(t, fs.WalkDir(project, top, check))
	}
}
