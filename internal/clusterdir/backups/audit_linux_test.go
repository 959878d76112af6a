package backups

import (
	"context"
	"fmt"
	"os"
	"strings"
	"testing"
	"time"

	"github.com/strongroom/strongroom/internal/agent/operator"
	"github.com/strongroom/strongroom/internal/clusterdir"
	"github.com/strongroom/strongroom/internal/operate/auditfetch"
	"github.com/strongroom/strongroom/internal/operate/removal"
	"github.com/strongroom/strongroom/internal/testkit/audittest"
	"github.com/strongroom/strongroom/internal/testkit/must"
	"github.com/strongroom/strongroom/internal/testkit/operatortest"
)

type alice struct{ clusterdir.Access }

func (alice) Person() (string, operator.Role) { return "alice", operator.Admin }

// unrendered does not know its node.hcl, so only the nodes reach a store.
type unrendered struct{ clusterdir.Provider }

func (unrendered) Cluster() clusterdir.Cluster { return clusterdir.Cluster{Name: audittest.Cluster} }

func (unrendered) Locate(context.Context, *clusterdir.Run) (clusterdir.Location, error) {
	return clusterdir.Location{}, nil
}

func (unrendered) NodeConfig(context.Context, *clusterdir.Run, clusterdir.Node) ([]byte, error) {
	return nil, nil
}

type auditSite struct {
	*testing.T
	api        *operatortest.Site
	run        *clusterdir.Run
	live, gone *audittest.Node
	copies     string
	said       []string
	change     func(*operator.AuditStatus) // of the live node
}

func newAuditSite(t *testing.T) *auditSite {
	s := &auditSite{T: t, api: operatortest.NewSite(t), change: func(*operator.AuditStatus) {}}
	s.run = &clusterdir.Run{Dir: clusterdir.Directory(t.TempDir()), Access: alice{}, Provider: unrendered{}}
	s.run.Say = func(text string) { s.said = append(s.said, text) }
	s.copies = s.run.Dir.Path(CopiesDir)
	s.live = audittest.Start(t, s.api, "prod-1")
	s.gone = audittest.Start(t, s.api, "prod-2")
	return s
}

func (s *auditSite) view() clusterdir.View {
	status := s.live.Status()
	s.change(status.Audit)
	return clusterdir.View{Time: time.Now(), Nodes: []clusterdir.Node{{Node: s.api.Client(s.live.Node, operator.Admin), Name: "prod-1", Status: status}}}
}

func (s *auditSite) fetch() {
	must.NoError(s, (&auditfetch.Copier{Folder: s.copies}).FromNodes(s.Context(), clusterdir.Statuses(s.view().Nodes)))
}

func (s *auditSite) useBucket() {
	s.live.Bucket = s.TempDir()
	s.gone.Bucket = s.live.Bucket
}

// destroy leaves two pieces.
func (s *auditSite) destroy() {
	s.gone.Write(time.Now())
	m := removal.Machine{Name: "prod-2", Host: "other", Node: s.api.Client(s.gone.Node, operator.Admin), Status: s.gone.Status()}
	must.NoError(s, AuditSaver(s.run).Close(s.Context(), m))
}

func TestStatusOfTheAuditLog(t *testing.T) {
	ago := func(d time.Duration) time.Time { return time.Now().Add(-d) }
	for name, c := range map[string]struct {
		happen func(*auditSite)
		task   string
	}{
		"a fresh cluster": {func(s *auditSite) {
			must.NoError(s, RecordAuditHeads(s.Context(), s.run, s.view()))
		}, ""},
		"one failed daily job": {func(s *auditSite) { s.live.Write(ago(47 * time.Hour)) }, ""},
		"two failed jobs":      {func(s *auditSite) { s.live.Write(ago(49 * time.Hour)) }, "exist only on prod-1"},
		"a short outage of the bucket": {func(s *auditSite) {
			s.useBucket()
			s.live.BucketFails = true
			s.live.Write(ago(20 * time.Minute))
		}, ""},
		"a long outage of the bucket": {func(s *auditSite) {
			s.useBucket()
			s.live.BucketFails = true
			s.live.Write(ago(40 * time.Minute))
		}, "has not uploaded"},
		"a loss":      {func(s *auditSite) { s.change = func(a *operator.AuditStatus) { a.LostAt = ago(day) } }, "prod-1 has LOST"},
		"an old loss": {func(s *auditSite) { s.change = func(a *operator.AuditStatus) { a.LostAt = ago(31 * day) } }, ""},
		"a hanging outbox": {func(s *auditSite) {
			s.change = func(a *operator.AuditStatus) { a.At = ago(time.Hour) }
		}, "has stopped sealing"},
		"a piece deleted here": {func(s *auditSite) {
			first := s.live.Write(ago(time.Hour))
			s.fetch()
			must.NoError(s, os.Remove(audittest.Path(s.copies, first)))
		}, "piece 1 of prod-1"},
		"a piece altered here": {func(s *auditSite) {
			s.fetch()
			audittest.Damage(s.copies, s.live.Pieces()[0])
		}, "DAMAGED"},
		"a head deleted in the bucket": {func(s *auditSite) {
			s.useBucket()
			must.NoError(s, os.Remove(audittest.Path(s.live.Bucket, s.live.Write(ago(time.Minute)))))
		}, "piece 1 of prod-1"},
		"a bucket whose audit log cannot be listed": {func(s *auditSite) {
			s.useBucket()
			must.NoError(s, os.WriteFile(s.live.Bucket+"/audit", nil, 0o600))
		}, "cannot be checked"},
		"a destroyed machine": {(*auditSite).destroy, ""},
		"its tail deleted in the bucket": {func(s *auditSite) {
			s.useBucket()
			s.destroy()
			must.NoError(s, os.Remove(audittest.Path(s.gone.Bucket, s.gone.Pieces()[1])))
		}, "piece 2 of prod-2"},
		"all of it deleted here": {func(s *auditSite) {
			s.destroy()
			must.NoError(s, os.RemoveAll(s.copies))
		}, "alice has saved"},
		"a fresh clone of a reader": {func(s *auditSite) {
			s.destroy()
			must.NoError(s, os.RemoveAll(s.copies))
			s.run.Access = reader{}
		}, ""},
		"a reader who cannot look into the bucket": {func(s *auditSite) {
			s.useBucket()
			s.fetch()
			s.destroy()
			s.run.Access = reader{}
		}, ""},
	} {
		t.Run(name, func(t *testing.T) {
			s := newAuditSite(t)
			c.happen(s)
			tasks := must.Get(AssessAudit(t.Context(), s.run, s.view())).Tasks
			if !strings.Contains(fmt.Sprint(tasks), c.task) || (c.task == "") != (len(tasks) == 0) || len(tasks) > 1 {
				t.Errorf("the tasks are %v, want %q", tasks, c.task)
			}
		})
	}
}
