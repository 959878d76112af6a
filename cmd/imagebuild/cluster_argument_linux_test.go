package main

import (
	"cmp"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/spf13/cobra"

	"github.com/strongroom/strongroom/internal/agent/operator"
	"github.com/strongroom/strongroom/internal/base/commandline"
	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/clusterdir"
	"github.com/strongroom/strongroom/internal/clusterdir/credentials"
	"github.com/strongroom/strongroom/internal/conventions/surface"
	"github.com/strongroom/strongroom/internal/operate/holder"
	"github.com/strongroom/strongroom/internal/operate/nodeclient"
	"github.com/strongroom/strongroom/internal/testkit/commandtest"
	"github.com/strongroom/strongroom/internal/testkit/must"
	"github.com/strongroom/strongroom/internal/testkit/operatortest"
)

func TestEveryCommandOnAClusterTakesItsDirectory(t *testing.T) {
	// These commands, and those below them, work on images, files, accounts, or machines that have no directory.
	exempt := []string{
		"init", "adopt", "cloud", "controls", "diff", "help", "inspect", "lock", "metal", "netboot", "overlay", "prove", "report", "scan",
		"verify", "version", "certificate create-ca", "certificate create-operator-ca", "certificate issue", "certificate request",
		"node check", "node context", "node seed", "rack discover", "lab rack", "lab serve", "lab up",
	}
	commandtest.Walk(newRootCommand(), func(path string, c *cobra.Command) {
		isExempt := slices.ContainsFunc(exempt, func(e string) bool { return strings.HasPrefix(path+" ", e+" ") })
		onlyShowsHelp := !c.Runnable() || c.HasSubCommands() && !commandline.IsChanging(c)
		_, takesDirectory := c.Annotations[onClusterKey]
		if takesDirectory == (isExempt || onlyShowsHelp) {
			t.Errorf("%s: either declare it with onCluster, or list it in this test", path)
		}
	})
}

// amongDirectories changes into a folder with the directories aws, lab, rack and vault, in a shell that selects no cluster.
func amongDirectories(t *testing.T) string {
	release := surface.Directory(t, "cbeeee6f")
	folder := filepath.Join(release, "directories")
	t.Chdir(folder)
	must.NoError(t, os.Rename("vm", "vault"))
	for _, name := range credentials.Superseded() {
		t.Setenv(name, "")
	}
	t.Setenv(holder.IdentityVariable, filepath.Join(release, "alice.key"))
	t.Setenv(nodeclient.FileVariable, filepath.Join(t.TempDir(), "contexts.yaml"))
	return folder
}

// chosenBy returns the name of the directory that a command line would act on, "none", or the error. It runs no command.
func chosenBy(t *testing.T, line string) string {
	c, words, err := newRootCommand().Find(strings.Fields(line))
	must.NoError(t, err)
	must.NoError(t, c.ParseFlags(words))
	var warnings strings.Builder
	c.SetErr(&warnings)
	c.SetContext(t.Context())
	if err := c.ValidateArgs(c.Flags().Args()); err != nil {
		return hints.Render(err)
	}
	return filepath.Base(cmp.Or(string(clusterOf(c).dir), "none")) + warnings.String()
}

func TestWhichClusterACommandActsOn(t *testing.T) {
	folder := amongDirectories(t)
	operators := operatortest.NewSite(t)
	otherContext := nodeclient.FileVariable + "=" + operators.ContextFile(operators.Issue(operator.Admin))
	serverOf := func(dir string) string {
		return "VAULT_ADDR=https://127.0.0.1:1 VAULT_CACERT=" + filepath.Join(folder, dir, clusterdir.ClusterCA)
	}
	const warned = "none.*warning.*"
	for _, c := range []struct{ in, shell, line, want string }{
		{".", "", "node status lab", "lab"},
		{".", "", "node status", "none"},
		{".", "", "node status lap", "unexpected argument.*DIR must be.*"},
		{".", "", "node status lab/keys", "unexpected argument.*DIR must be.*"},
		{".", "", "lab remove lap", "lap"},
		{".", "", "status", "name one directory.*"},
		{".", "", "node status lab --context test", ".*leave --context out"},
		{".", "", "rack status rack -i other.hcl", ".*leave --inventory out"},
		{".", otherContext, "node restart lab --all", "lab"},
		{".", serverOf("aws"), "roles trust lab ca.pem", "lab"},

		{"lab", "", "up", "lab"},
		{"lab/keys/admins", "", "node restart --all", "lab"},
		{"lab", "", "node restart ../aws --all", "aws"},
		{"lab", "", "node restart ../asw --all", "unexpected argument.*"},
		{"lab", "", "node restart --context test", "none"},
		{"lab", "", "node restart --all --context-file mistyped.yaml", "none"},
		{"lab", otherContext, "up", "lab"},
		{"lab", otherContext, "node status", warned},
		{"lab", otherContext, "node restart --all --yes", warned},
		{"lab", otherContext, "node restart . --all", `\.`},
		{"lab", serverOf("aws"), "node restart --all", "lab"},
		{"lab", serverOf("aws"), "roles install", warned},
		{"lab", serverOf("aws"), "rollout out/image -- true", warned},
		{"lab", serverOf("lab"), "roles install", "none"},
		{"lab", "VAULT_TOKEN=any", "roles install", warned},
		{"lab", "VAULT_TOKEN=any", "roles install --with-token", "lab"},
		{"rack", "", "rack status", "rack"},

		{".", "", "node logs vault", "vault"},
		{".", otherContext, "node logs vault", "none"},
		{".", otherContext, "node logs ./vault", "vault"},
		{".", "", "rollout --image out -- lab", "none"},
		{".", "", "rollout lab/out/image", "none"},
		{".", "", "certificate sign lab/keys", "none"},
		{"lab", "", "snapshot list backups", "none"},
		{"lab", "", "snapshot verify backup", "none"},
		{"lab", "", "snapshot rehearse backup --server vault", "none"},
		{"lab", "", "snapshot rehearse backup", "lab"},
		{"lab", "", "fleet reports", "none"},
	} {
		t.Run(c.line, func(t *testing.T) {
			t.Chdir(filepath.Join(folder, c.in))
			for variable := range strings.FieldsSeq(c.shell) {
				name, value, _ := strings.Cut(variable, "=")
				t.Setenv(name, value)
			}
			if got := chosenBy(t, c.line); !regexp.MustCompile("(?s)^" + c.want + "$").MatchString(got) {
				t.Errorf("in %s with %q: got %q, want %q", c.in, c.shell, got, c.want)
			}
		})
	}
}

func TestSharedDirectoryIsNeverImplied(t *testing.T) {
	amongDirectories(t)
	must.NoError(t, os.Chmod("lab", 0o777|os.ModeSticky))
	t.Chdir("lab/image")
	if got := chosenBy(t, "node status"); got != "none" {
		t.Errorf("got %q", got)
	}
}

func TestSnapshotCommandsUseTheBackupsAndTheKeyOfADirectory(t *testing.T) {
	stored := surface.Directory(t, "node")
	key := filepath.Join(stored, "age-identity.txt")
	amongDirectories(t)
	expect := func(line string, code int, want string) {
		t.Helper()
		if got, out, stderr := cli(strings.Fields("snapshot " + line)...); got != code || !strings.Contains(out+stderr, want) {
			t.Errorf("%s: exit status %d, want %d and %q:\n%s%s", line, got, code, want, out, stderr)
		}
	}
	expect("list lab", exitOK, "imagebuild snapshot fetch lab")
	expect("rehearse lab", exitFailure, "imagebuild snapshot fetch lab")
	must.NoError(t, os.Rename(filepath.Join(stored, "snapshots"), "lab/backups"))
	expect("list lab", exitOK, storedArchive)
	expect("verify lab --identity "+key, exitOK, "complete snapshot")

	access := must.Get(credentials.Open("lab", holder.NewIdentity("", nil)))
	must.NoError(t, access.WriteSecret(clusterdir.BackupKey, must.Get(os.ReadFile(key))))
	expect("verify lab "+storedArchive, exitOK, "complete snapshot")
	expect("restore lab", exitFailure, "imagebuild up lab --restore lab/backups/"+storedArchive)
	t.Chdir("lab/image")
	expect("list", exitOK, storedArchive)
	expect("verify", exitOK, "complete snapshot")
}

func TestRackOfADirectoryInitialisesNoSecondCluster(t *testing.T) {
	amongDirectories(t)
	for clusterID, initialises := range map[string]bool{"": true, "exists": false} {
		must.NoError(t, clusterdir.Directory("rack").UpdateRecord(func(r *clusterdir.Record) { r.ClusterID = clusterID }))
		code, out, stderr := cli("rack", "plan", "rack", "prod-1", "--print-node-config")
		if code != exitOK || strings.Contains(out, "bootstrap {") != initialises {
			t.Errorf("with the cluster id %q: exit status %d:\n%s%s", clusterID, code, out, stderr)
		}
	}
}
