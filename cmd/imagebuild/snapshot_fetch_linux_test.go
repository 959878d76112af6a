package main

import (
	"io"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/strongroom/strongroom/internal/agent/operator"
	"github.com/strongroom/strongroom/internal/agent/operator/backupapi"
	"github.com/strongroom/strongroom/internal/agent/operator/worker"
	"github.com/strongroom/strongroom/internal/catalogue/feature"
	"github.com/strongroom/strongroom/internal/cluster/keyshares"
	"github.com/strongroom/strongroom/internal/cluster/snapshot"
	"github.com/strongroom/strongroom/internal/testkit/must"
	"github.com/strongroom/strongroom/internal/testkit/operatortest"
	"github.com/strongroom/strongroom/internal/testkit/servertest"
	"github.com/strongroom/strongroom/internal/vault"
)

func TestSnapshotFetchCopiesWhatItCanAndNamesAnEarlierRelease(t *testing.T) {
	sink := snapshot.File{Directory: t.TempDir()} // A node notes its readings there.
	must.NoError(t, os.CopyFS(sink.Directory, os.DirFS(storedArchives)))
	handlers := backupapi.Archivist{Memory: backupapi.Memory{Root: t.TempDir()}, Open: func() (string, []snapshot.Sink, error) {
		return "test", []snapshot.Sink{sink}, nil
	}}.Handlers()
	handlers[operator.Status] = statusOfLevel(feature.Current)
	site := operatortest.NewSite(t)
	current := site.Start("current", handlers)
	site.Start("earlier", worker.Handlers{operator.Status: statusOfLevel(0)})
	directory := filepath.Join(t.TempDir(), "new")
	fetch := func(role operator.Role, flags ...string) (int, string, string) {
		return cli(append([]string{"snapshot", "fetch", directory, "--context-file", site.ContextFile(site.Issue(role))}, flags...)...)
	}

	if code, _, stderr := fetch(operator.Operator); code != exitFailure || strings.Count(stderr, "requires the role fetcher") != 1 {
		t.Errorf("an operator: exit status %d, %s", code, stderr)
	}
	code, out, stderr := fetch(operator.Fetcher)
	if code != exitFailure || !strings.Contains(out, storedArchive) || !strings.Contains(stderr, "before 0.6.0") {
		t.Errorf("exit status %d:\n%s%s", code, out, stderr)
	}
	if code, out, stderr := fetch(operator.Admin, "--node", current.Address); code != exitOK || out+stderr != "" {
		t.Errorf("with nothing new: exit status %d:\n%s%s", code, out, stderr)
	}
	if code, _, stderr := fetch(operator.Admin, "--from-store"); code != exitUsage {
		t.Errorf("--from-store: exit status %d, %s", code, stderr)
	}
}

func TestSnapshotRehearseTakesTheEncryptedSharesOfSeveralHolders(t *testing.T) {
	s := newHolderSite(t, servertest.Variable(), "")
	request := vault.Request{Method: http.MethodGet, Path: "sys/storage/raft/snapshot", Token: []byte(s.rootToken)}
	download := must.Get(must.Get(s.joiner()).Server().Open(t.Context(), request, 1<<20))
	defer download.Close()
	archive := writeTemporary(t, "prod.snap", string(must.Get(io.ReadAll(download))))

	code, out, stderr := cli("snapshot", "rehearse", archive, "--server", s.binary, "--share-dir", string(keyshares.Kept(s.custody.Root)),
		"--share-identity", s.alice.keyFile, "--share-identity", s.carol.keyFile)
	if code != exitOK {
		t.Fatalf("exit status %d:\n%s%s", code, out, stderr)
	}
	saved := must.Get(os.ReadFile(archive + ".restored.json"))
	s.printed.WriteString(out + stderr + string(saved))
	if r := must.Get(snapshot.ParseRehearsal(saved, "prod.snap")); r.Holders != "alice,carol" || r.Sealed != "" || r.ClusterID == "" || !r.Passive {
		t.Errorf("got %+v", r)
	}

	code, out, stderr = cli("snapshot", "rehearse", archive, "--server", s.binary, "--share-dir", string(keyshares.Kept(s.custody.Root)),
		"--share-identity", s.alice.keyFile, "--share-identity", s.carol.keyFile,
		"--exec", s.binary+" read -field=policies auth/token/lookup-self")
	s.printed.WriteString(out + stderr)
	if code != exitOK || out != "[root]" {
		t.Errorf("--exec: exit status %d, the output %q, and:\n%s", code, out, stderr)
	}
}
