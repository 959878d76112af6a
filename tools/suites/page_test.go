package main

import (
	"os"
	"strings"
	"testing"
	"time"

	"github.com/strongroom/strongroom/internal/testkit/must"
	"github.com/strongroom/strongroom/tools/testreport/testrun"
)

func TestPageGetsTheRecordsAndKeepsOtherResults(t *testing.T) {
	enterRepository(t)
	const elsewhere = "| two | 22222222 | vault | 2026-01-01 | passed | 1 of 1 | 0 | 1 | 5.0 |\n"
	page := func(rows string) string {
		return "Before.\n\n" + regionStart + "\n" + rows + "\n" + regionEnd + "\nAfter.\n"
	}
	write(t, testedPage, page("| one | outdated |\n"+elsewhere+"| removed | outdated |\n"))
	write(t, recordPath("one"), "")
	must.NoError(t, record{
		Schema: schema, Subject: subject{Commit: "1111111111", Server: "vault"}, Result: "failed",
		Updated: time.Date(2026, 2, 3, 0, 0, 0, 0, time.UTC), Runs: 2, Seconds: 90,
		Tests: map[string]testrun.Outcome{"first": {Verdict: testrun.Passed}, "second": {Verdict: testrun.Failed}},
	}.write("one"))

	want := page(tableHeader + "| one | 11111111 | vault | 2026-02-03 | failed | 1 of 2 | 0 | 2 | 1.5 |\n" + elsewhere)
	for range 2 {
		must.NoError(t, execute(t.Context(), t.Output(), []string{"page"}))
		if got := string(must.Get(os.ReadFile(testedPage))); got != want {
			t.Fatalf("got:\n%s\nwant:\n%s", got, want)
		}
	}
}

func TestPageWithoutTheMarksIsRefused(t *testing.T) {
	enterRepository(t)
	for _, page := range []string{regionStart, regionEnd} {
		write(t, testedPage, page)
		if err := execute(t.Context(), t.Output(), []string{"page"}); err == nil || !strings.Contains(err.Error(), "no place") {
			t.Errorf("%q: got %v", page, err)
		}
	}
}

func TestManualHasARowForEachSuite(t *testing.T) {
	t.Chdir("../..")
	_, region, _ := strings.Cut(string(must.Get(os.ReadFile(testedPage))), regionStart)
	region, _, _ = strings.Cut(region, regionEnd)
	for _, name := range must.Get(readSuites()).names() {
		if rowsBySuite(region)[name] == "" {
			t.Errorf("%s lacks the suite %s: run tools/slow page", testedPage, name)
		}
	}
}
