package main

import (
	"context"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/testkit/eventually"
	"github.com/strongroom/strongroom/internal/testkit/must"
)

// slowTests go wrong in the way that $TROUBLE names.
const slowTests = `//go:build slow

package a

import ("os"; "testing"; "time")

func TestMain(m *testing.M) {
	if m.Run() != 0 || os.Getenv("TROUBLE") == "exit" { os.Exit(1) }
}
func TestFirst(t *testing.T) {}
func TestSecond(t *testing.T) {
	t.Run("case", func(t *testing.T) {
		switch trouble := os.Getenv("TROUBLE"); trouble {
		case "fail": t.Fatal()
		case "skip", "allowed": t.Skip(trouble)
		case "hang": time.Sleep(time.Hour)
		}
	})
}
func TestOther(t *testing.T) {}
`

// enterRepository makes a committed module the working directory.
func enterRepository(t *testing.T) {
	t.Chdir(t.TempDir())
	t.Setenv("GOWORK", "off")
	t.Setenv("STRONGROOM_TEST_SERVER", "")
	write(t, "go.mod", "module example\n")
	write(t, ".gitignore", ".build\n")
	write(t, "a/slow_test.go", slowTests)
	write(t, "a/quick_test.go", "package a\nimport \"testing\"\nfunc TestQuick(t *testing.T) { t.Fatal() }\n")
	write(t, allowedSkips, "A reason.\n\t: allowed\n")
	write(t, suitesFile, "suite one, 2 at a time\nx ./a\nsuite two, 1 at a time\ny ./a TestOther\n")
	must.Get(git("init"))
	commitAll()
}

func commitAll() string {
	must.Get(git("add", "."))
	must.Get(git("-c", "user.name=test", "-c", "user.email=test@example.net", "commit", "--no-gpg-sign", "-m", "test"))
	return must.Get(git("rev-parse", "HEAD"))[:8]
}

func write(t *testing.T, name, content string) {
	must.NoError(t, os.MkdirAll(filepath.Dir(name), 0o755))
	must.NoError(t, os.WriteFile(name, []byte(content), 0o644))
}

// run compares the tests that have ended, and returns the output.
func run(t *testing.T, ctx context.Context, trouble, flags, wantEnded string) string {
	t.Helper()
	var out strings.Builder
	err := execute(ctx, &out, strings.Fields("run "+flags+" env TROUBLE="+trouble+" go test -vet=off -count=1"))
	var ended []string
	for line := range strings.Lines(out.String()) {
		if _, test, found := strings.Cut(line, " s  ./a Test"); found {
			ended = append(ended, strings.TrimSpace(test))
		}
	}
	mustPass := trouble == "" || trouble == "allowed"
	if strings.Join(ended, " ") != wantEnded || (err == nil) != mustPass {
		t.Fatalf("ended: %q, want %q; error %v\n%s", ended, wantEnded, err, &out)
	}
	return out.String()
}

func requireText(t *testing.T, out string, parts ...string) {
	t.Helper()
	for _, part := range parts {
		if !strings.Contains(out, part) {
			t.Errorf("no %q in:\n%s", part, out)
		}
	}
}

func TestOnlyWhatHasNotPassedRunsAgain(t *testing.T) {
	enterRepository(t)
	ctx := t.Context()
	commit := must.Get(git("rev-parse", "HEAD"))[:8]
	requireText(t, run(t, ctx, "fail", "", "First Second Other"),
		"| one | "+commit+" | vault |", "| failed | 1 of 2 | 0 | 1 |", "| passed | 1 of 1 |")
	requireText(t, run(t, ctx, "skip", "", "Second"), "NOT ALLOWED", "| failed | 1 of 2 |")
	requireText(t, run(t, ctx, "exit", "", "Second"), "| failed | 1 of 2 |")
	requireText(t, run(t, ctx, "allowed", "", "Second"), "| passed | 1 of 2 | 1 | 4 |")
	run(t, ctx, "", "", "")
	run(t, ctx, "", "-again -suite two", "Other")
	run(t, ctx, "", "-area y", "Other")
	write(t, "new", "file")
	requireText(t, run(t, ctx, "", "-suite two", "Other"), "| two | "+commit+" (dirty) |")
}

func TestLaterCommitRepeatsWhatItCanAffect(t *testing.T) {
	enterRepository(t)
	run(t, t.Context(), "", "-suite one", "First Second")
	for _, c := range []struct{ file, repeated string }{
		{"b/other_test.go", ""},
		{"docs/development/figures.md", ""},
		{"a/own_test.go", "First Second"},
		{"b/source.go", "First Second"},
		{"docs/start/lab.md", "First Second"},
	} {
		write(t, c.file, "package a\n")
		commit := commitAll()
		requireText(t, run(t, t.Context(), "", "-suite one", c.repeated), "| one | "+commit+" | vault |", "| passed | 2 of 2 |")
	}
	write(t, "b/other_test.go", "package b\n")
	run(t, t.Context(), "", "-suite one", "First Second")
}

func TestInterruptedRunContinues(t *testing.T) {
	enterRepository(t)
	ctx, interrupt := context.WithCancel(t.Context())
	go func() {
		defer interrupt()
		eventually.Every(50*time.Millisecond, 5*time.Minute, func() bool {
			r, _ := readRecord("one")
			return r.count("passed") == 1
		})
	}()
	requireText(t, run(t, ctx, "hang", "", "First"), "| unfinished | 1 of 2 |", "| two | | | | not run |")
	requireText(t, run(t, t.Context(), "", "-suite one", "Second"), "| passed | 2 of 2 | 0 | 2 |")
}

func TestEachEditMakesAnotherSubject(t *testing.T) {
	enterRepository(t)
	seen := map[subject]bool{must.Get(currentSubject()): true}
	for _, name := range []string{"go.mod", "untracked"} {
		for _, content := range []string{"1", "2"} {
			write(t, name, content)
			seen[must.Get(currentSubject())] = true
		}
	}
	if len(seen) != 5 {
		t.Error(seen)
	}
}

func TestUnknownNamesAreRefused(t *testing.T) {
	enterRepository(t)
	refuses := func(line, want string) {
		if err := execute(t.Context(), t.Output(), strings.Fields(line)); err == nil || !strings.Contains(hints.Render(err), want) {
			t.Errorf("%s: got %v, want %q", line, err, want)
		}
	}
	refuses("run -area w true", "AREA is one of: x y")
	refuses("run -suite four true", "SUITE is one of: one two")
	write(t, suitesFile, "suite one, 1 at a time\nx ./a TestRenamed\n")
	refuses("tests", ":2: TestRenamed is not a test of ./a")
}
