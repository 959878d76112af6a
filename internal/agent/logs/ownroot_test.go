package logs

import (
	"os"
	"strings"
	"testing"
	"time"

	"github.com/strongroom/strongroom/internal/testkit/must"
)

func TestOnlyTheRootTokenOfOurInitialisationIsLeftOut(t *testing.T) {
	now := time.Now()
	useOf := func(id string, issued time.Time) string {
		return strings.Replace(use(id), `"auth":{`, `"auth":{"token_issue_time":"`+issued.Format(time.RFC3339)+`",`, 1)
	}
	m := newWatched(t)
	m.w.OwnInit = m.path + ".init"
	m.append(m.path, useOf("by-hand", now))
	m.expect(1, 0, 0, "by-hand+0")

	must.NoError(t, os.WriteFile(m.w.OwnInit, nil, 0o644))
	must.NoError(t, os.Chtimes(m.w.OwnInit, now, now))
	m.append(m.path, useOf("ours", now))
	m.expect(1, 0, 0, "by-hand+0")

	m.append(m.path, useOf("restored", now.Add(-time.Second))+useOf("later", now.Add(initTime))+use("undated"))
	m.expect(4, 0, 0, "by-hand+0")

	m.append(m.path, ceremony+"\n"+useOf("generated", now.Add(time.Second)))
	m.expect(5, 1, 0, "by-hand+0 r-4+3")
}
