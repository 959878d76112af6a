package backups

import (
	"errors"
	"fmt"
	"os"
	"strings"
	"testing"
	"time"

	"github.com/strongroom/strongroom/internal/agent/operator"
	"github.com/strongroom/strongroom/internal/cluster/audittrail"
	"github.com/strongroom/strongroom/internal/clusterdir"
	"github.com/strongroom/strongroom/internal/operate/auditfetch"
	"github.com/strongroom/strongroom/internal/testkit/audittest"
	"github.com/strongroom/strongroom/internal/testkit/must"
)

func (s *auditSite) record(streams ...clusterdir.AuditStream) {
	must.NoError(s, s.run.Dir.UpdateRecord(func(r *clusterdir.Record) { r.Audit = r.Audit.With(streams...) }))
}

func (s *auditSite) assess() AuditState { return must.Get(AssessAudit(s.Context(), s.run, s.view())) }

func (s *auditSite) accept() { must.NoError(s, AcceptAuditLosses(s.Context(), s.run, s.view())) }

// recordTwoStreams returns those of one machine at a host, whose pieces are fetched. The second is recorded last, and ends first.
func (s *auditSite) recordTwoStreams(host string, end time.Time) (first, second clusterdir.AuditStream) {
	other := audittest.Start(s, s.api, "prod-2")
	s.gone.Bucket = s.copies
	other.Bucket = s.copies
	first = clusterdir.AuditStream{Head: s.gone.Write(end), Host: host}
	second = clusterdir.AuditStream{Head: other.Write(end.Add(-time.Hour)), Host: host}
	s.record(first, second)
	return first, second
}

func TestLossThatNobodyCanRepairIsATaskUntilUpHasReportedIt(t *testing.T) {
	hourAgo := time.Now().Add(-time.Hour)
	for name, c := range map[string]struct {
		happen func(*auditSite)
		loss   string
	}{
		"a full partition": {func(s *auditSite) { s.change = func(a *operator.AuditStatus) { a.LostAt = hourAgo } }, "prod-1 has LOST"},
		"a piece that its node has deleted too": {func(s *auditSite) {
			first := s.live.Write(hourAgo)
			s.fetch()
			must.NoError(s, errors.Join(os.Remove(audittest.Path(s.copies, first)), os.Remove(audittest.Path(s.live.Outbox, first))))
		}, "piece 1 of prod-1"},
		"the only copy of a piece is damaged": {func(s *auditSite) {
			s.destroy()
			audittest.Damage(s.copies, s.gone.Pieces()[0])
		}, "DAMAGED"},
		"a machine that the platform has replaced": {func(s *auditSite) {
			s.fetch()
			s.recordTwoStreams("other", hourAgo.Add(-3*day))
		}, "prod-2 is gone"},
		"a restore at the same address": {func(s *auditSite) { s.recordTwoStreams(s.view().Nodes[0].Host(), hourAgo) }, "prod-2 is gone"},
		"a standby that may have served since": {func(s *auditSite) {
			s.record(clusterdir.AuditStream{Standby: clusterdir.AuditStandby{Name: "prod-2", NodeID: "id"}, Host: "other", Seen: hourAgo})
		}, "entries after " + hourAgo.UTC().Format(time.RFC3339)},
	} {
		t.Run(name, func(t *testing.T) {
			s := newAuditSite(t)
			c.happen(s)
			before := s.assess()
			if len(before.Tasks) != 1 || !strings.Contains(before.Tasks[0].Text, c.loss) || before.Tasks[0].Commands[0] != s.run.Dir.Command("up") {
				t.Fatalf("the tasks are %v, want one for up with %q", before.Tasks, c.loss)
			}
			s.said = nil
			s.accept()
			s.accept()
			if len(s.said) != 1 || !strings.Contains(s.said[0], c.loss) {
				t.Errorf("up has said %q", s.said)
			}
			after := s.assess()
			if named := len(after.LostOn) + len(after.Lost) + len(after.Missing) + len(after.Damaged); named != 1 || len(after.Tasks) > 0 {
				t.Errorf("afterwards: %+v", after)
			}
		})
	}
}

func TestUpAcceptsNoLossThatSomebodyCanRepair(t *testing.T) {
	for name, happen := range map[string]func(*auditSite){
		"the node has the piece": func(s *auditSite) {
			first := s.live.Write(time.Now())
			s.fetch()
			must.NoError(s, os.Remove(audittest.Path(s.copies, first)))
		},
		"a colleague has saved it": func(s *auditSite) {
			s.fetch()
			s.record(clusterdir.AuditStream{Head: s.gone.Write(time.Now()), End: clusterdir.AuditEnd{How: clusterdir.AuditSaved, By: "bob", InFolder: true}})
		},
	} {
		t.Run(name, func(t *testing.T) {
			s := newAuditSite(t)
			happen(s)
			s.accept()
			if tasks := s.assess().Tasks; len(tasks) != 1 || len(s.said) > 0 {
				t.Errorf("the tasks are %v, and up has said %q", tasks, s.said)
			}
		})
	}
}

func TestLostMachineEndsAllItsStreams(t *testing.T) {
	end := time.Now().Add(-3 * day).UTC().Truncate(time.Second)
	for name, lose := range map[string]func(*auditSite, clusterdir.AuditStream){
		"a replacement": func(s *auditSite, _ clusterdir.AuditStream) { must.NoError(s, auditRecord{s.run}.Lost("other")) },
		"a record in which only the last one has ended": func(s *auditSite, second clusterdir.AuditStream) {
			second.End = auditRecord{s.run}.end(clusterdir.AuditLost)
			s.record(second)
		},
	} {
		t.Run(name, func(t *testing.T) {
			s := newAuditSite(t)
			s.fetch()
			_, second := s.recordTwoStreams("other", end)
			lose(s, second)
			state := s.assess()
			if len(state.Lost) != 1 || !state.Lost[0].After.Equal(end) || state.Lost[0].Until.IsZero() || len(state.Tasks) > 0 {
				t.Errorf("status has %+v", state)
			}
			searched := must.Get(AuditSources(t.Context(), s.run)).Absences
			if len(searched) != 1 || searched[0].String() != state.Lost[0].String() {
				t.Errorf("a search has %v", searched)
			}
			inFolder := must.Get(RecordedLosses(s.run.Dir))
			if len(inFolder) != 1 || inFolder[0].String() != state.Lost[0].String() {
				t.Errorf("a search of a folder has %v", inFolder)
			}
		})
	}
}

func TestLossBeginsWithTheLastPieceThatHasACopy(t *testing.T) {
	s := newAuditSite(t)
	first, _ := s.recordTwoStreams("other", time.Now().Add(-4*day))
	s.gone.BucketFails = true
	s.record(clusterdir.AuditStream{Head: s.gone.Write(time.Now().Add(-3 * day)), Host: "other"})
	must.NoError(t, auditRecord{s.run}.Lost("other"))
	if state := s.assess(); len(state.Lost) != 1 || !state.Lost[0].After.Equal(first.Head.Last) || len(state.Tasks) > 0 {
		t.Errorf("status has %+v", state)
	}
}

// The end of the earlier machine is recorded after the first piece of its successor.
func TestSuccessorOfARestoredMachineCanBeLostToo(t *testing.T) {
	s := newAuditSite(t)
	host := s.view().Nodes[0].Host()
	s.recordTwoStreams(host, time.Now().Add(-day))
	s.record(clusterdir.AuditStream{Head: s.live.Write(time.Now().Add(-time.Hour)), Host: host})
	s.accept()
	if successor := must.Get(s.run.Dir.Record()).Audit[2]; successor.HasEnded() {
		t.Fatalf("the running node has %+v", successor)
	}
	must.NoError(t, auditRecord{s.run}.Lost(host))
	if successor := must.Get(s.run.Dir.Record()).Audit[2]; !successor.HasEnded() {
		t.Errorf("the lost node has %+v", successor)
	}
}

func TestNodeThatCannotHandOutItsEntriesIsAbsentButNotLost(t *testing.T) {
	for reason, change := range map[string]func(*clusterdir.Node){
		"cannot be asked (timeout)": func(n *clusterdir.Node) {
			n.Status = nil
			n.Err = errors.New("timeout")
		},
		"hostcheck-audit has not started": func(n *clusterdir.Node) { n.Status.Audit = &operator.AuditStatus{Sealing: true} },
		"cannot read the state": func(n *clusterdir.Node) {
			n.Status.Audit.Heads = nil
			n.Status.Audit.Error = "cannot read the state"
		},
		"hands out no audit log": func(n *clusterdir.Node) { n.Status.Audit = nil },
		"has no snapshot block": func(n *clusterdir.Node) {
			n.Status.Audit.Sealing = false
			n.Status.ConfigDigest = "digest"
		},
	} {
		s := newAuditSite(t)
		must.NoError(t, RecordAuditHeads(t.Context(), s.run, s.view()))
		record := must.Get(s.run.Dir.Record())
		v := s.view()
		if found := absencesIn(s.run.Dir, record, v); len(found) > 0 || HasUnrecordedAuditLog(record, v) {
			t.Fatalf("a healthy node has %v, or is not recorded", found)
		}
		change(&v.Nodes[0])
		found := absencesIn(s.run.Dir, record, v)
		if len(found) != 1 || found[0].isLoss() || found[0].After.IsZero() || !strings.Contains(found[0].String(), reason) {
			t.Errorf("%s: got %v", reason, found)
		}
	}
}

func TestNodeThatFailsToSealIsAbsent(t *testing.T) {
	s := newAuditSite(t)
	s.live.SealFails = true
	found := auditfetch.SourcesOf(t.Context(), clusterdir.Statuses(s.view().Nodes)).Absences
	if len(found) != 1 || !strings.Contains(found[0].String(), "the partition is read-only") {
		t.Errorf("got %v", found)
	}
}

func TestSearchOfAClusterThatIsOffMissesTheNodesWithoutARecord(t *testing.T) {
	streams := clusterdir.AuditStreams{{Head: audittrail.Piece{Node: "prod-1"}, Host: "a"}, {Host: "a"}, {Host: "b", Former: true}}
	if got := fmt.Sprint(namesAllNodes(streams, 1), namesAllNodes(streams, 2), namesAllNodes(nil, 0)); got != "true false false" {
		t.Errorf("got %s", got)
	}
}

func TestMachineThatHasRetiredByItselfHasLostNothing(t *testing.T) {
	hourAgo := time.Now().Add(-time.Hour)
	for name, recorded := range map[string]func(*auditSite) clusterdir.AuditStream{
		"an active node": func(s *auditSite) clusterdir.AuditStream { return clusterdir.AuditStream{Head: s.gone.Write(hourAgo)} },
		"a standby": func(*auditSite) clusterdir.AuditStream {
			return clusterdir.AuditStream{Standby: clusterdir.AuditStandby{Name: "prod-2", NodeID: "prod-2"}}
		},
	} {
		t.Run(name, func(t *testing.T) {
			s := newAuditSite(t)
			s.useBucket()
			stream := recorded(s)
			stream.Host = "other"
			stream.Seen = hourAgo
			s.record(stream)
			s.gone.Write(time.Now())
			if state := s.assess(); len(state.Lost) != 1 {
				t.Errorf("without a final piece: %+v", state)
			}

			final := s.gone.Retire()
			if state := s.assess(); len(state.Lost)+len(state.Unasked)+len(state.Tasks) > 0 {
				t.Errorf("with a final piece: %+v", state)
			}
			s.accept()
			if len(s.said) > 0 {
				t.Errorf("up has said %q", s.said)
			}
			if stored := must.Get(os.ReadFile(s.run.Dir.Path(clusterdir.RecordFile))); strings.Contains(string(stored), ".ends-") {
				t.Errorf("0.6.0 cannot read this record:\n%s", stored)
			}

			must.NoError(t, os.Remove(audittest.Path(s.gone.Bucket, final)))
			if state := s.assess(); len(state.Lost) > 0 || len(state.Missing) != 1 {
				t.Errorf("up has not recorded the end: %+v", state)
			}
		})
	}
}

func TestRetirementHidesNoLossOfAnUnrecordedSuccessor(t *testing.T) {
	for name, retires := range map[string]bool{"it is terminated": false, "it retires too": true} {
		t.Run(name, func(t *testing.T) {
			s := newAuditSite(t)
			s.useBucket()
			hourAgo := time.Now().Add(-time.Hour)
			s.record(clusterdir.AuditStream{Head: s.gone.Write(hourAgo), Host: "other", Seen: hourAgo})
			s.gone.Retire()
			successor := audittest.Start(t, s.api, "prod-3")
			successor.Bucket = s.gone.Bucket
			successor.Write(time.Now())
			want := 1
			if retires {
				successor.Retire()
				want = 0
			}
			state := s.assess()
			s.accept()
			if len(state.Lost) != want || len(state.Tasks) != want || len(s.said) != want || len(s.assess().Lost) != want {
				t.Errorf("status has %+v, and up has said %q", state, s.said)
			}
		})
	}
}

func TestSuccessorThatUploadsItsFirstPieceAfterTheViewIsNotGone(t *testing.T) {
	for name, upload := range map[string]func(*auditSite){
		"it is in the view": func(s *auditSite) { s.live.Write(time.Now().Add(-time.Minute)) },
		"it has joined since": func(s *auditSite) {
			successor := audittest.Start(s, s.api, "prod-3")
			successor.Bucket = s.live.Bucket
			successor.Write(time.Now().Add(2 * time.Second))
		},
	} {
		t.Run(name, func(t *testing.T) {
			s := newAuditSite(t)
			s.useBucket()
			hourAgo := time.Now().Add(-time.Hour)
			s.record(clusterdir.AuditStream{Head: s.gone.Write(hourAgo), Host: "other", Seen: hourAgo})
			s.gone.Retire()
			earlier := s.view()
			upload(s)
			if state := must.Get(AssessAudit(t.Context(), s.run, earlier)); len(state.Lost)+len(state.Tasks) > 0 {
				t.Errorf("status has %+v", state)
			}
		})
	}
}

func TestRetirementIsNotRecordedWhileAStoreCannotBeListed(t *testing.T) {
	s := newAuditSite(t)
	s.useBucket()
	hourAgo := time.Now().Add(-time.Hour)
	s.record(clusterdir.AuditStream{Head: s.gone.Write(hourAgo), Host: "other", Seen: hourAgo})
	s.gone.Retire()
	must.NoError(t, os.CopyFS(s.copies, os.DirFS(s.gone.Bucket)))
	must.NoError(t, os.RemoveAll(s.gone.Bucket))
	must.NoError(t, os.WriteFile(s.gone.Bucket, nil, 0o600))

	news, err := retirements(t.Context(), s.run, must.Get(s.run.Dir.Record()), s.view())
	if len(news) > 0 || err == nil {
		t.Errorf("the bucket may have a successor's pieces, but the result is %+v, %v", news, err)
	}
}

func TestFormerStandbyIsNoLossAfterAChangeOfItsAddress(t *testing.T) {
	s := newAuditSite(t)
	n := s.view().Nodes[0]
	s.record(clusterdir.AuditStream{Standby: clusterdir.AuditStandby{Name: n.Name, NodeID: n.Status.NodeID}, Host: "earlier"})
	s.live.Write(time.Now())
	must.NoError(t, RecordAuditHeads(t.Context(), s.run, s.view()))

	must.NoError(t, auditRecord{s.run}.Saved(n.Host(), s.view().Nodes[0].Status.Audit.Heads, s.copies))
	if absences := absencesIn(s.run.Dir, must.Get(s.run.Dir.Record()), clusterdir.View{}); len(absences) > 0 {
		t.Errorf("after the machine was saved and destroyed: %v", absences)
	}
}
