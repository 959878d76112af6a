package bootstrap

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/cluster"
	"github.com/strongroom/strongroom/internal/cluster/snapshot"
	"github.com/strongroom/strongroom/internal/node"
	"github.com/strongroom/strongroom/internal/testkit/eventually"
	"github.com/strongroom/strongroom/internal/testkit/servertest"
)

// backupsOf returns a sink with one archive for each cluster id. The archive of an empty id has no manifest.
func backupsOf(t *testing.T, cluster string, ids ...string) snapshot.File {
	sink := snapshot.File{Directory: t.TempDir()}
	for i, id := range ids {
		archive := fmt.Sprintf("%s.20260301T000000Z.%08x.snap.age", cluster, i)
		files := map[string]string{archive: "x"}
		if id != "" {
			files[archive+".json"] = fmt.Sprintf(`{"schema":%q,"archive":%q,"cluster_id":%q,"verified":"2026-03-01T00:00:00Z","encrypted":{"size":1,"sha256":"%064d"}}`, snapshot.Schema, archive, id, 0)
		}
		for name, content := range files {
			if err := os.WriteFile(filepath.Join(sink.Directory, name), []byte(content), 0o600); err != nil {
				t.Fatal(err)
			}
		}
	}
	return sink
}

type hangingSink struct{ snapshot.File }

func (hangingSink) List(ctx context.Context) ([]snapshot.Object, error) {
	<-ctx.Done()
	return nil, ctx.Err()
}

type unreadableSink struct{ snapshot.File }

func (unreadableSink) Open(context.Context, string) (io.ReadCloser, error) {
	return nil, errors.New("access denied")
}

func TestTracesOfAnEarlierClusterPreventANewOne(t *testing.T) {
	for name, c := range map[string]struct {
		sink     snapshot.Sink
		mark     string
		replaces []string
		want     string // in the error; empty: the node may initialise
	}{
		"no backups":               {sink: backupsOf(t, "test")},
		"backups of another name":  {sink: backupsOf(t, "test.eu", "c1")},
		"archives":                 {sink: backupsOf(t, "test", "c1", "c1"), want: `contains 2 of its backups (cluster id "c1")`},
		"backups that it replaces": {sink: backupsOf(t, "test", "c1", ""), replaces: []string{"c1", "unknown"}},
		"backups of its successor": {sink: backupsOf(t, "test", "c1", "c2"), replaces: []string{"c1"}, want: `replaces = ["c1", "c2"]`},
		"no manifest":              {sink: backupsOf(t, "test", ""), want: `replaces = ["unknown"]`},
		"no listing":               {sink: hangingSink{}, replaces: []string{"unknown"}, want: "cannot tell whether"},
		"no reading":               {sink: unreadableSink{backupsOf(t, "test", "c1")}, replaces: []string{"unknown"}, want: "access denied"},
		"it was a member":          {sink: backupsOf(t, "test"), mark: `{"node_id":"n1","cluster_id":"c1"}`, want: "this node was a member"},
		"a member of a replaced":   {sink: backupsOf(t, "test"), mark: `{"node_id":"n1","cluster_id":"c1"}`, replaces: []string{"c1"}},
		"the mark of another node": {sink: backupsOf(t, "test"), mark: `{"node_id":"n0","cluster_id":"c1"}`},
		"a damaged mark":           {sink: backupsOf(t, "test"), mark: "{", want: "cannot tell whether this node was a member"},
	} {
		t.Run(name, func(t *testing.T) {
			r := &run{config: &node.Bootstrap{Here: true, Replaces: c.replaces}, Options: Options{
				Identity: node.Identity{NodeID: "n1", ClusterName: "test"}, StateDir: t.TempDir(),
				Backups: []snapshot.Sink{backupsOf(t, "test"), c.sink}, Limits: Limits{API: time.Minute},
			}}
			r.Identity.Bootstrap = r.config
			if c.sink == (hangingSink{}) {
				r.Limits.API = 50 * time.Millisecond
			}
			if c.mark != "" {
				if err := os.WriteFile(filepath.Join(r.StateDir, "member"), []byte(c.mark), 0o600); err != nil {
					t.Fatal(err)
				}
			}
			if err := r.checkEarlier(t.Context()); (err == nil) != (c.want == "") || err != nil && !strings.Contains(hints.Render(err), c.want) {
				t.Errorf("got %v, want %q", err, c.want)
			}
		})
	}
}

// A replaced first node, whose join block leads to no other member, leaves its real server uninitialised until node.hcl names the earlier cluster.
func TestReplacedNodeStartsNoSecondCluster(t *testing.T) {
	w := newWorld(t, servertest.Product().ID, servertest.Variable())
	v := w.start(1, w.seal)
	m := v.machine()
	m.options.Backups = []snapshot.Sink{backupsOf(t, "test", "c1")}
	if err := Run(t.Context(), m.options); err == nil || !strings.Contains(err.Error(), "a cluster named test exists or has existed") {
		t.Errorf("got %v", err)
	}
	if own, err := v.server().State(t.Context()); err != nil || own.Initialized {
		t.Fatalf("%+v, %v", own, err)
	}
	m.options.Identity.Bootstrap.Replaces = []string{"c1"}
	if err := Run(t.Context(), m.options); err != nil || !strings.Contains(m.said.String(), "the cluster is ready") {
		t.Errorf("%v, said %s", err, m.said.String())
	}
}

func TestHintAfterALostResponseLeadsToACluster(t *testing.T) {
	w := newWorld(t, servertest.Product().ID, servertest.Variable())
	lock, stateDir := t.TempDir(), t.TempDir()
	start := func(number int) *machine {
		m := w.start(number, w.seal).machine()
		m.options.StateDir = stateDir
		m.options.Identity.Bootstrap.Here, m.options.Identity.Bootstrap.Lock = false, lock
		return m
	}
	m := start(1)
	m.killedAt("initialize: answered")
	var own cluster.ServerState
	eventually.Succeeds(t, "the server is active", time.Minute, func() (err error) {
		if own, err = m.options.Server.State(t.Context()); err == nil && !own.Active {
			return errors.New("it is not")
		}
		return err
	})
	refusal := hints.Render(Run(t.Context(), m.options))

	// The operator does what the hint says. The reset records the cluster, and gives the node a new id.
	m = start(3)
	if list := regexp.MustCompile(`replaces = (\[.*?\])`).FindStringSubmatch(refusal); list != nil {
		if err := json.Unmarshal([]byte(list[1]), &m.options.Identity.Bootstrap.Replaces); err != nil {
			t.Fatal(err)
		}
	}
	if path := filepath.Join(lock, lockName); strings.Contains(refusal, "delete the lock "+path) {
		if err := os.Remove(path); err != nil {
			t.Fatal(err)
		}
	}
	if err := cluster.Forget(stateDir, own.ClusterID); err != nil {
		t.Fatal(err)
	}
	if err := Run(t.Context(), m.options); err != nil || !strings.Contains(m.said.String(), "the cluster is ready") {
		t.Errorf("after %s\ngot %v, and %s", refusal, err, m.said.String())
	}

	// The reset of a server that is sealed or down cannot record the id.
	r := &run{config: m.options.Identity.Bootstrap, Options: Options{StateDir: t.TempDir(), Limits: DefaultLimits}}
	if err := errors.Join(cluster.Forget(r.StateDir, ""), r.checkEarlier(t.Context())); err != nil {
		t.Error(err)
	}
}
