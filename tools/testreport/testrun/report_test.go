package testrun

import (
	"bytes"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"
)

const sample = `package sample

import (
	"os"
	"testing"
)

func TestPasses(t *testing.T) { t.Log("chatter") }
func TestFails(t *testing.T)  { t.Error("the cause") }
func TestExits(t *testing.T)  { t.Log("last words"); os.Exit(3) }
func TestNeedsBao(t *testing.T) { t.Skip("no bao here") }
func TestNeedsRoot(t *testing.T) {
	t.Run("inner", func(t *testing.T) { t.Log("no bao here"); t.Skip("needs root") })
}
`

func write(t *testing.T, dir, name, text string) string {
	t.Helper()
	path := filepath.Join(dir, name)
	if err := os.WriteFile(path, []byte(text), 0o644); err != nil {
		t.Fatal(err)
	}
	return path
}

func TestReportOfRealRuns(t *testing.T) {
	dir := t.TempDir()
	write(t, dir, "go.mod", "module sample\n")
	allowed := write(t, dir, "allowed", "# A comment.\nOpenBao is missing.\n\tno bao\n")
	for name, c := range map[string]struct {
		run, source string
		shown       []string
		err         string
	}{
		"an allowed skip": {run: "Passes|NeedsBao", shown: []string{
			"ok ", " s  sample TestPasses\n", "Skipped: OpenBao is missing.\n  sample TestNeedsBao\n", "1 tests passed, 1 were skipped",
		}},
		"another skip": {run: "Passes|NeedsRoot", err: "does not allow", shown: []string{
			"NOT ALLOWED: needs root\n  sample TestNeedsRoot/inner\n",
		}},
		"a failure": {run: "Passes|Fails", err: "have failed", shown: []string{
			"the cause\n--- FAIL: TestFails", "\n  sample TestFails\n    sample_test.go:9: the cause\n\n",
		}},
		"a crash": {run: "Passes|Exits", err: "have failed", shown: []string{
			"=== sample TestExits\n    sample_test.go:10: last words", "\n  sample TestExits\n",
		}},
		"a compile error": {run: ".", source: "var _ = missing\n", err: "have failed", shown: []string{"undefined: missing"}},
		"no test":         {run: "Nothing", err: "no test has run"},
	} {
		t.Run(name, func(t *testing.T) {
			write(t, dir, "sample_test.go", sample+c.source)
			test := exec.CommandContext(t.Context(), "go", "test", "-json", "-vet=off", "-count=1", "-run", c.run)
			test.Dir, test.Env = dir, append(os.Environ(), "GOWORK=off")
			events, _ := test.Output() // it fails where the sample does
			var out strings.Builder
			err := Report(&out, bytes.NewReader(events), allowed, nil)
			if (err != nil) != (c.err != "") || err != nil && !strings.Contains(err.Error(), c.err) {
				t.Errorf("error %v, want %q", err, c.err)
			}
			for _, want := range c.shown {
				if !strings.Contains(out.String(), want) {
					t.Errorf("the output lacks %q:\n%s", want, &out)
				}
			}
			if strings.Contains(out.String(), "chatter") {
				t.Errorf("the output contains the log of a test that passed:\n%s", &out)
			}
		})
	}
}

func TestExcerptIsShortAndHasTheCause(t *testing.T) {
	cause := []string{"    boot_test.go:7: no verdict\n", "        the cause\n"}
	progress := slices.Repeat([]string{"level=INFO msg=booting\n", "    boot_test.go:5: progress\n"}, 50)
	console := append([]string{"    boot_test.go:9: console:\n"}, slices.Repeat([]string{"        started\n"}, 500)...)
	for name, output := range map[string][]string{
		"it comes first":  slices.Concat(cause, slices.Repeat(console, 9)),
		"it comes last":   slices.Concat(progress, cause),
		"a dump follows":  slices.Concat(progress, cause, console),
		"it is a panic":   slices.Concat(progress, []string{"panic: the cause\n"}, slices.Repeat([]string{"\ttesting.go:12 +0x1\n"}, 9)),
		"its line is cut": {"    boot_test.go:7: the cause", strings.Repeat("x", 9000), "\n"},
	} {
		got := (&result{output: output}).excerpt()
		if !strings.Contains(got, "the cause") || !strings.HasSuffix(got, "\n") || len(got) > 1000 {
			t.Errorf("%s: the excerpt is %q", name, got)
		}
	}
}

func TestTruncatedRunFails(t *testing.T) {
	const events = `{"Action":"start","Package":"p"}
{"Action":"pass","Package":"p","Test":"TestOne"}
{"Action":"output","Package":"p","Test":"TestTwo","Output":"still at work\n"}
`
	var out strings.Builder
	if err := Report(&out, strings.NewReader(events), "../../allowed-skips", nil); err == nil || !strings.Contains(out.String(), "still at work") {
		t.Errorf("error %v, output:\n%s", err, &out)
	}
}

func TestMistakesInTheListNameTheirLine(t *testing.T) {
	for text, want := range map[string]string{"\tpattern\n": "allowed:1: a pattern must follow", "Why.\n\t(\n": "allowed:2: "} {
		if _, err := readAllowed(write(t, t.TempDir(), "allowed", text)); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%q: error %v, want %q", text, err, want)
		}
	}
}
