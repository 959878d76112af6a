//go:build slow

package backups

import (
	"crypto/x509"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"net/http/httptest"
	"os"
	"os/exec"
	"path"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/strongroom/strongroom/internal/base/certificates"
	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/cluster/keyshares"
	"github.com/strongroom/strongroom/internal/cluster/raftdata"
	"github.com/strongroom/strongroom/internal/cluster/snapshot"
	"github.com/strongroom/strongroom/internal/clusterdir"
	"github.com/strongroom/strongroom/internal/operate/holder"
	"github.com/strongroom/strongroom/internal/testkit/certtest"
	"github.com/strongroom/strongroom/internal/testkit/must"
	"github.com/strongroom/strongroom/internal/testkit/nstest"
	"github.com/strongroom/strongroom/internal/testkit/servertest"
)

func TestClusterWithKeyHoldersIsBackedUpAndRestored(t *testing.T) {
	t.Parallel()
	s := newSite(t, "")
	lost := s.bootstrap()
	if r := s.backUp(lost); !strings.Contains(r.Sealed, "1 of the 2 shares") || r.Holders != "alice" || r.ClusterID != "" {
		t.Errorf("the restore test is %+v", r)
	}
	lost.server.Write(t, "sys/seal", nil, nil)
	s.requireRefusal("there is still data")
	lost.server.Stop(os.Kill)
	s.requireRefusal("there is still data")

	m := s.startMachine()
	s.refuseWrongArchives()
	s.refuseOutdatedCopy()
	err := s.restoreWithKills()
	if pending, waits := errors.AsType[*clusterdir.Pending](err); !waits || !strings.HasPrefix(pending.Tasks[0].Text, "1 more") {
		t.Fatalf("got %v, want a wait for bob", err)
	}
	if p := must.Get(readProgress(s.run)); p.RootToken+p.UnsealKey != "" || !Restoring(s.run.Dir) {
		t.Error("the restore must remain open, but without its temporary keys")
	}

	// A copy of the directory from the restore's first moment must not take the data for the temporary cluster's.
	current := must.Get(s.ReadSecret(ProgressFile))
	s.write(ProgressFile, []byte(strings.Replace(string(current), "true", "false", 1)))
	s.requireRefusal("may have got data since")
	s.write(ProgressFile, current)

	m.server.Unseal(t, s.bobShare)
	must.Get(s.restore())
	s.requireRestored(m)

	s.write(ProgressFile, []byte(`{"node_id": "earlier"}`))
	if must.Get(s.restore()) != 0 || !Restoring(s.run.Dir) {
		t.Error("the plan for a finished restore must be empty, and delete nothing")
	}
}

func TestClusterInACloudIsBackedUpAndRestored(t *testing.T) {
	t.Parallel()
	if !nstest.Inside(t) { // node.hcl accepts no seal at a loopback address.
		return
	}
	must.NoError(t, exec.Command("ip", "address", "add", "192.0.2.1/32", "dev", "lo").Run())
	ca := certtest.NewCA(t, certtest.Today())
	config := servertest.Config{API: "192.0.2.1:8200", CA: ca.PEM, Storage: "performance_multiplier = 1"}
	config.Cert, config.Key = ca.Issue(certtest.Today(), "192.0.2.1")
	service := servertest.Start(t, servertest.Binary(t, servertest.Products["vault"]), &config)
	service.Activate(t)
	s := newSite(t, service.TransitSeal(t, "unseal"))
	s.nodeConfig += fmt.Sprintf("seal \"transit\" {\naddress = %q\nkey_name = \"unseal\"\ntoken = \"credential:strongroom.seal.token\"\n}\n", service.URL)
	s.write("seal.pem", service.CA)
	s.run.Provider = inCloud{s, []string{"VAULT_TOKEN=" + service.Token, "VAULT_CACERT=" + s.run.Dir.Path("seal.pem")}}
	lost := s.bootstrap()
	if r := s.backUp(lost); r.Sealed != "" || r.ClusterID == "" || !r.Passive {
		t.Errorf("the restore test is %+v", r)
	}
	lost.server.Stop(os.Kill)

	m := s.startMachine()
	must.NoError(t, s.restoreWithKills())
	s.requireRestored(m)
}

func TestFailingStoreHoldsUpAChange(t *testing.T) {
	t.Parallel()
	s := newSite(t, "")
	m := s.bootstrap()
	m.mu.Lock()
	m.failingStore = true
	m.mu.Unlock()
	if err := BeforeChange(s.run).Do(t.Context()); !strings.Contains(hints.Render(err), "--no-backup") {
		t.Errorf("got %v, want a refusal", err)
	}
	s.run.Options.NoBackup = true
	must.NoError(t, BeforeChange(s.run).Do(t.Context()))
	if _, err := snapshot.Newest(s.run.Dir.Path(CopiesDir)); err != nil {
		t.Errorf("the backup lies only on the node: %v", err)
	}
}

func TestRehearsalThatStaysSealedClearsNoFailure(t *testing.T) {
	t.Parallel()
	s := newSite(t, "")
	m := s.bootstrap()
	failed := snapshot.SinkResult{LastRehearsal: snapshot.Rehearsal{At: time.Now().Add(-time.Hour), Error: "wrong unseal keys"}}
	must.NoError(t, m.memory.NoteRun(snapshot.Result{ClusterID: must.Get(m.State(t.Context())).ClusterID, Sinks: []snapshot.SinkResult{failed}}))
	var err error
	for _, step := range s.plan() {
		must.NoError(t, err)
		err = step.Do(t.Context())
	}
	if _, waits := errors.AsType[*clusterdir.Pending](err); !waits {
		t.Errorf("got %v, want a wait for the holders", err)
	}
	must.NoError(t, copyNewest(t.Context(), s.run, s.view()))
	if tasks := must.Get(GetState(t.Context(), s.run, s.view())).Tasks; !strings.Contains(fmt.Sprint(tasks), "FAILED") {
		t.Errorf("the tasks are %v", tasks)
	}
}

// backUp carries out the first plan, and returns the rehearsal that the node has stored.
func (s *site) backUp(m *machine) snapshot.Rehearsal {
	t := s.t
	for _, step := range s.plan() {
		must.NoError(t, step.Do(t.Context()))
	}
	rehearsal := *snapshot.List(t.Context(), m.sink).Archives[0].Rehearsal

	must.NoError(t, os.RemoveAll(s.run.Dir.Path(CopiesDir)))
	s.useNewComputer()
	fetch := s.plan()
	if len(fetch) != 1 || !strings.HasPrefix(fetch[0].Title, "Copy") {
		t.Fatalf("another computer lacks the copy, but plans %v", fetch)
	}
	must.NoError(t, fetch[0].Do(t.Context()))
	required := must.Get(m.data(t.Context(), raftdata.Request{Step: raftdata.ReadKeys})).Keys
	if named := List(t.Context(), s.run.Dir).Archives[0].Manifest.Keys; named != required {
		t.Errorf("the manifest names the shares %+v, and the data requires %+v", named, required)
	}
	state := must.Get(GetState(t.Context(), s.run, s.view()))
	if len(s.plan()) > 0 || len(state.Tasks) > 0 || state.Rehearsed.IsZero() || state.StayedSealed != (rehearsal.Sealed != "") {
		t.Errorf("another computer sees %+v, and plans %v", state, s.plan())
	}
	// Without the nodes' memory, only the id that up records says which archives are this cluster's.
	id := must.Get(m.State(t.Context())).ClusterID
	must.NoError(t, s.run.Dir.UpdateRecord(func(r *clusterdir.Record) { r.ClusterID = id }))
	must.NoError(t, os.RemoveAll(m.memory.Root))
	if steps := s.plan(); len(steps) != 1 || !strings.HasPrefix(steps[0].Title, "Copy") {
		t.Errorf("a node without memory still has the backup and the restore test in its sink, but the plan is %v", steps)
	}

	m.server.Write(t, "kv/last", map[string]string{"is": "kept"}, nil)
	must.NoError(t, BeforeChange(s.run).Do(t.Context()))
	s.run.Options.Restore = s.run.Dir.Path(CopiesDir)
	if steps, _ := s.restore(); steps != 0 {
		t.Error("a cluster that serves was restored")
	}
	s.requireRefusal("up will not restore")
	return rehearsal
}

func (s *site) refuseWrongArchives() {
	must.NoError(s.t, s.run.Dir.UpdateRecord(func(r *clusterdir.Record) { r.ClusterID = "another" }))
	s.requireRefusal("is from another cluster")
	must.NoError(s.t, os.Remove(s.run.Dir.Path(clusterdir.RecordFile)))

	archive := must.Get(snapshot.Newest(s.run.Options.Restore))
	content := must.Get(os.ReadFile(archive))
	must.NoError(s.t, os.Truncate(archive, int64(len(content)-1)))
	s.requireRefusal("fetch the backup again")
	must.NoError(s.t, os.WriteFile(archive, content, 0o600))
}

// refuseOutdatedCopy has an S3 store offer a later archive to the keys of the directory.
func (s *site) refuseOutdatedCopy() {
	later := *snapshot.ListDirectory(s.t.Context(), s.run.Options.Restore).Archives[0].Manifest
	later.Taken = later.Taken.Add(time.Minute)
	store := httptest.NewTLSServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		switch {
		case !strings.Contains(r.Header.Get("Authorization"), "Credential=access/"):
			w.WriteHeader(http.StatusForbidden)
		case path.Ext(r.URL.Path) == ".json":
			_ = json.NewEncoder(w).Encode(later)
		default:
			fmt.Fprintf(w, "<ListBucketResult><Contents><Key>%s</Key></Contents><Contents><Key>%[1]s.json</Key></Contents></ListBucketResult>", later.Archive)
		}
	}))
	defer store.Close()
	s.write(clusterdir.ClusterCA, certificates.Encode([]*x509.Certificate{store.Certificate()}))
	s.write("keys/backup-access.age", []byte("access\n"))
	s.write("keys/backup-secret.age", []byte("secret\n"))
	s.useSink(fmt.Sprintf("sink \"s3\" {\nbucket = \"backup\"\nendpoint = %q\n}", store.URL))
	s.requireRefusal("newer than all backups")

	recorded := must.Get(s.run.Dir.Record()).ClusterID
	must.NoError(s.t, s.run.Dir.UpdateRecord(func(r *clusterdir.Record) { r.ClusterID = "namesake" }))
	if offers, err := InStores(s.t.Context(), s.run); len(offers) > 0 || !strings.Contains(hints.Render(err), "other clusters") {
		s.t.Errorf("another cluster of the same name is offered %d backups: %v", len(offers), err)
	}
	must.NoError(s.t, s.run.Dir.UpdateRecord(func(r *clusterdir.Record) { r.ClusterID = recorded }))
	s.run.Options.Restore = filepath.Join(s.run.Options.Restore, later.Archive)
}

var errKilled = errors.New("killed")

// restoreWithKills ends one run before, and one after, each change of the progress.
func (s *site) restoreWithKills() error {
	killedAt := map[[4]bool]bool{}
	var secrets []string
	s.aroundSave = func(content []byte, saved bool) error {
		var p progress
		must.NoError(s.t, json.Unmarshal(content, &p))
		secrets = append(secrets, p.RootToken, p.UnsealKey)
		point := [4]bool{saved, p.RootToken != "", p.Digest != "", p.Restarted}
		if killedAt[point] {
			return nil
		}
		killedAt[point] = true
		if p.Digest != "" && saved {
			s.offerShareTooEarly()
		}
		return errKilled
	}
	err := errKilled
	for errors.Is(err, errKilled) {
		_, err = s.restore()
	}
	for _, secret := range secrets {
		if secret != "" && strings.Contains(s.said.String(), secret) {
			s.t.Error("a temporary key was shown")
		}
	}
	return err
}

// offerShareTooEarly plays holders who find the temporary cluster sealed. One of them bypasses all checks.
func (s *site) offerShareTooEarly() {
	v := s.view()
	unsealer := holder.Unsealer{Holder: holder.New(v.Session, s.Identity(), s.say)}
	if target := must.Get(unsealer.Plan(s.t.Context()))[0]; !strings.Contains(hints.Render(target.Err), "another cluster") {
		s.t.Errorf("the temporary cluster would get alice's share: %v", target.Err)
	}
	if _, err := keyshares.Unseal(s.t.Context(), must.Get(newTarget(v.Nodes[0])).server, []byte(s.bobShare), false); err == nil {
		s.t.Error("the temporary cluster has kept bob's share")
	}
}

func (s *site) requireRestored(m *machine) {
	m.server.Token = s.rootToken
	m.server.AwaitServing(s.t)
	m.server.Call(s.t, http.MethodGet, "kv/last", nil, nil)
	if m.resets != 1 {
		s.t.Errorf("the node was reset %d times, want once for the lost keys", m.resets)
	}
	if Restoring(s.run.Dir) || must.Get(s.run.Dir.Record()).ClusterID == "" || must.Get(s.restore()) != 0 {
		s.t.Error("the restore has not finished")
	}
}
