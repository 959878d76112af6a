package clusterstatus

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"os"
	"os/exec"
	"strings"
	"testing"
	"time"

	"github.com/strongroom/strongroom/internal/agent/operator"
	"github.com/strongroom/strongroom/internal/base/keyfile"
	"github.com/strongroom/strongroom/internal/cluster/snapshot"
	"github.com/strongroom/strongroom/internal/clusterdir"
	"github.com/strongroom/strongroom/internal/clusterdir/backups"
	"github.com/strongroom/strongroom/internal/clusterdir/worktree"
	"github.com/strongroom/strongroom/internal/testkit/certtest"
	"github.com/strongroom/strongroom/internal/testkit/must"
)

const publish = "git add --all; git commit -qm change; git push -qu origin HEAD; "

// pushed returns a cluster whose directory has a real remote.
func pushed(t *testing.T) *served {
	s := &served{cluster: healthyCluster(t), sink: snapshot.File{Directory: t.TempDir()}, clone: worktree.FreshClone}
	root := t.TempDir()
	must.NoError(t, os.WriteFile(root+"/config", []byte("[user]\nname = a\nemail = a@example.net\n[maintenance]\nauto = false\n"), 0o600))
	t.Setenv("GIT_CONFIG_GLOBAL", root+"/config")
	t.Setenv("REMOTE", root+"/origin")
	s.write(".gitignore", []byte("/backups/\nalice.txt\n"))
	s.shell(`git init -q --template= --bare -b main "$REMOTE"; git init -q --template= -b main; git remote add origin "$REMOTE"; ` + publish)
	return s
}

func (s *served) shell(script string) {
	s.t.Helper()
	shell := exec.Command("sh", "-ec", script)
	shell.Dir = string(s.dir)
	if out, err := shell.CombinedOutput(); err != nil {
		s.t.Fatalf("%s: %v: %s", script, err, out)
	}
}

func (s *served) unshareBackups() {
	s.shell(`shared=$(readlink backups); rm backups; cp -a "$shared" backups; ` + publish)
}

// useStore gives the directory a key, and a store that is empty and accepts only the key with the id "valid".
func (s *served) useStore(id string) {
	store := httptest.NewTLSServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if !strings.Contains(r.Header.Get("Authorization"), "Credential=valid/") {
			w.WriteHeader(http.StatusForbidden)
			fmt.Fprint(w, "<Error><Code>InvalidAccessKeyId</Code></Error>")
			return
		}
		fmt.Fprint(w, "<Result></Result>")
	}))
	s.useStoreAt(store, id)
	s.unshareBackups()
}

func (s *served) useStoreAt(store *httptest.Server, id string) {
	s.t.Cleanup(store.Close)
	s.site.sink = fmt.Sprintf("sink \"s3\" {\nbucket = \"backups\"\nregion = \"eu-west-2\"\nendpoint = %q\nca_pem = %q\n}", store.URL, certtest.PEM(store.Certificate()))
	s.useBucket()
	if id != "" {
		for _, name := range []string{clusterdir.StoreAccessKey, clusterdir.StoreSecretKey} {
			s.write(name, must.Get(keyfile.Encrypt([]byte(id), recipientIn("keys/"+keyfile.RecipientFile))))
		}
	}
	s.t.Setenv("AWS_ACCESS_KEY_ID", "valid")
	s.t.Setenv("AWS_SECRET_ACCESS_KEY", "valid")
}

func TestRecoveryCountsOnlyWhatAStrangerWouldHave(t *testing.T) {
	for name, test := range map[string]struct {
		change      func(*served)
		gaps, shown string
	}{
		"pushed":         {func(*served) {}, "", "would outlast this computer"},
		"outside git":    {func(s *served) { s.shell("rm -rf .git") }, "git", "exists only on this computer"},
		"remote is away": {func(s *served) { s.shell(`rm -rf "$REMOTE"`) }, "git", "Not tried a fresh clone"},
		"rekey on a branch": {func(s *served) {
			s.shell("git checkout -qb rekey")
			s.addShares(afterRekey, time.Now())
			s.takeAndCopy()
			s.shell(publish)
		}, "shares git", "push origin HEAD:main"},
		"key behind a filter": {func(s *served) {
			s.shell(`git config filter.lfs.clean 'echo pointer'; echo 'seed.key.age filter=lfs' >.gitattributes; git add --renormalize .; ` + publish)
		}, "key_file", "another content for keys/seed.key.age"},
		"ignored file of the image": {func(s *served) {
			s.shell("echo motd >>.gitignore; echo hello >image/motd")
			s.describeImage()
			s.addEvidence()
			s.Nodes = nil
			s.shell(publish)
		}, "image", "a file that git ignores"},
		"variable of this computer": {func(s *served) {
			s.t.Setenv("SITE", "north")
			s.write("image/site.pkr.hcl", []byte(`build { name = env("SITE") }`))
			s.describeImage()
			s.addEvidence()
			s.Nodes = nil
			s.shell(publish)
		}, "directory", "only this computer has the variable SITE"},
		"backups on this computer": {(*served).unshareBackups, "store", "link to a shared one"},
		"link that nobody has committed": {func(s *served) {
			s.shell("git rm -q --cached backups; git commit -qm unlink; git push -q")
		}, "image backup git", "changes to backups"},
		"revoked key":            {func(s *served) { s.useStore("revoked") }, "store", "keys/backup-access.age and"},
		"key in the environment": {func(s *served) { s.useStore("") }, "store", "none of your environment"},
		"emptied store":          {func(s *served) { s.useStore("valid") }, "image store", "only this computer has a recent backup"},
	} {
		t.Run(name, func(t *testing.T) {
			s := pushed(t)
			test.change(s)
			if shown := s.requireGaps(s.start()(operator.Admin), test.gaps); !strings.Contains(shown, test.shown) {
				t.Errorf("no %q in %s", test.shown, shown)
			}
		})
	}
}

func TestValidKeyOfTheEnvironmentReplacesARevokedOneForAFetch(t *testing.T) {
	s := pushed(t)
	s.useStore("revoked")
	r := s.start()(operator.Admin)
	var said string
	r.Say = func(sentence string) { said += sentence }
	if _, err := backups.InStores(t.Context(), r); err != nil || !strings.Contains(said, "keys of your environment") {
		t.Errorf("got %v and %q", err, said)
	}
}

func TestUpDoesNotAskForWhatTheSinksContain(t *testing.T) {
	onNodes := snapshot.File{Directory: t.TempDir()}
	usualBackup().Write(t, onNodes.Directory)
	s := &served{cluster: healthyCluster(t), sink: onNodes}
	s.each(func(n *operator.NodeStatus) { n.Backups.Taken = operator.BackupEvent{} }) // All machines are new.
	if state := must.Get(backups.GetState(t.Context(), s.start()(operator.Admin), s.View)); len(state.Tasks) > 0 {
		t.Errorf("got %v", state.Tasks)
	}
}
