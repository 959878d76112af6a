package main

import (
	"strings"
	"testing"

	"github.com/strongroom/strongroom/internal/clusterdir"
	"github.com/strongroom/strongroom/internal/operate/restore"
)

func TestSnapshotCommandsNameWhatIsMissing(t *testing.T) {
	for _, c := range []struct {
		call, address, token string
		code                 int
		want                 string
	}{
		{"restore", "", "", exitUsage, "want one backup, got 0"},
		{"restore a --agent-user me", "", "", exitUsage, "--agent-user and --agent-password-file require each other"},
		{"restore a --timeout 0s", "", "", exitUsage, "--timeout: 0s is not positive"},
		{"restore a", "", "token", exitFailure, "VAULT_ADDR is not set"},
		{"restore a", "https://127.0.0.1:1", "", exitFailure, "VAULT_TOKEN is not set"},
		{"restore .", "https://127.0.0.1:1", "token", exitFailure, "nothing was restored: . is not a regular file"},
		{"restore restore.go", "https://127.0.0.1:1", "token", exitFailure, "nothing was restored: restore.go: invalid snapshot"},
		{"rehearse a --server vault --data-size 20", "", "", exitUsage, `--data-size: "20" is not the size of a partition`},
		{"rehearse restore.go --server vault --image .", "", "", exitFailure, "read the image's manifest"},
	} {
		t.Setenv("VAULT_ADDR", c.address)
		t.Setenv("VAULT_TOKEN", c.token)
		if code, stdout, stderr := cli(strings.Fields("snapshot " + c.call)...); code != c.code || stdout != "" || !strings.Contains(stderr, c.want) {
			t.Errorf("%s: exit status %d, %q, %q; want %d and %q", c.call, code, stdout, stderr, c.code, c.want)
		}
	}
}

func TestOnlyARollBackNamesTheNextSteps(t *testing.T) {
	for name, c := range map[string]struct {
		result restore.Result
		dir    clusterdir.Directory
		want   bool
	}{
		"a roll-back":              {restore.Result{ClusterID: "c1"}, "prod", true},
		"no directory":             {restore.Result{ClusterID: "c1"}, "", false},
		"sealed servers":           {restore.Result{ClusterID: "c1", Sealed: true}, "prod", true},
		"another cluster's backup": {restore.Result{ClusterID: "c2", NeedsRestart: true}, "prod", false},
	} {
		text := describeRestore(c.result, c.dir)
		if strings.Contains(text, "next: ") != c.want {
			t.Errorf("%s: want the next steps: %t, got:\n%s", name, c.want, text)
		}
	}
}

func TestRollBackNamesTheCommandThatUndoesIt(t *testing.T) {
	for _, c := range []struct {
		dir               clusterdir.Directory
		identity, keyFile string
		want              string
	}{
		{dir: "prod", want: "prod 'my backups/a' --with-token"},
		{identity: "key.txt", want: "'my backups/a' --identity key.txt"},
		{keyFile: "replaced.key", want: "'my backups/a' --identity replaced.key"},
	} {
		result := restore.Result{ClusterID: "c1", Saved: &restore.Saved{Archive: "my backups/a", KeyFile: c.keyFile}}
		want := "  imagebuild snapshot restore " + c.want + " --replace-cluster c1\n"
		if got := describeSaved(result, c.dir, c.identity); !strings.HasSuffix(got, want) {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}
