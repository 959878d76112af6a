package logs

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/strongroom/strongroom/internal/testkit/must"
)

const byAgent = `{"type":"request","auth":{"policies":["strongroom-agent"]},"request":{"operation":"read","path":"sys/audit"}}`

func TestOnlyQuestionsOfTheNodesAreRoutine(t *testing.T) {
	const login = `"request":{"operation":"update","path":"auth/cert/login","mount_type":"cert"}`
	with := func(pairs ...string) string { return strings.NewReplacer(pairs...).Replace(byAgent) }
	for line, want := range map[string]bool{
		byAgent: true,
		with("read", "update", "sys/audit", "auth/token/renew-self"):                              true,
		`{"type":"request",` + login + `}`:                                                        true,
		`{"type":"response",` + login + `,"response":{"auth":{"policies":["strongroom-agent"]}}}`: true,
		`{"type":"request","request":{"path":"sys/storage/raft/bootstrap/challenge"}}`:            true,

		with("read", "update", "sys/audit", "sys/storage/raft/remove-peer"):                       false,
		with("strongroom-agent", "default"):                                                       false,
		with(`"strongroom-agent"`, `"strongroom-agent","root"`):                                   false,
		`{"type":"response",` + login + `,"response":{"auth":{"policies":["strongroom-admin"]}}}`: false,
		`{"type":"request","request":{"path":"sys/storage/raft/bootstrap/answer"}}`:               false,
		ceremony: false, byAgent[:40]: false, "": false,
	} {
		if isRoutine([]byte(line)) != want {
			t.Errorf("%s: want %t", line, want)
		}
	}
}

func TestActivityIsWhateverTheLogShowsOrMayHaveMissed(t *testing.T) {
	longAgo := time.Now().Add(-time.Hour)
	for name, disturb := range map[string]func(*watched, *Activity){
		"a client's request":  func(m *watched, _ *Activity) { m.append(m.path, byOthers+"\n"+byAgent+"\n") },
		"a restarted watcher": func(m *watched, _ *Activity) { m.start() },
		"a stopped watcher": func(m *watched, _ *Activity) {
			m.w.Now = func() time.Time { return longAgo }
			m.append(m.path, byAgent+"\n")
		},
		"a silent file": func(m *watched, _ *Activity) { must.NoError(t, os.Chtimes(m.path, longAgo, longAgo.Add(time.Minute))) },
		"a restore": func(m *watched, a *Activity) {
			m.append(a.Database+".new", "")
			must.NoError(t, os.Rename(a.Database+".new", a.Database))
		},
	} {
		m := newWatched(t)
		a := &Activity{Counters: m.w.Counters, Directory: filepath.Dir(m.path), Database: m.path + ".db"}
		look := func() time.Time {
			must.NoError(t, m.w.poll())
			must.NoError(t, m.w.write())
			return a.LastRequest(longAgo)
		}
		m.append(a.Database, "")
		first := look()
		m.append(m.path, byAgent+"\n")
		if got := look(); !got.Equal(first) {
			t.Errorf("the agent's own request has counted")
		}
		disturb(m, a)
		if !look().After(first) {
			t.Errorf("%s is not noticed", name)
		}
	}
}
