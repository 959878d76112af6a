package telemetry_test

import (
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/strongroom/strongroom/internal/agent/telemetry"
)

func documentation(t *testing.T, page string) string {
	t.Helper()
	b, err := os.ReadFile("../../../docs/" + page)
	if err != nil {
		t.Fatal(err)
	}
	return string(b)
}

func TestMessageIDsAreDocumented(t *testing.T) {
	logs := documentation(t, "operate/logs.md")
	for _, id := range []string{telemetry.MessageControl, telemetry.MessageVerdict, telemetry.MessageJoin, telemetry.MessageRoot, telemetry.MessageRetire} {
		if !strings.Contains(logs, id) {
			t.Errorf("message id %s is not documented", id)
		}
	}
}

// The examples for Prometheus are ones that Prometheus takes.
func TestPrometheusExamples(t *testing.T) {
	promtool, err := exec.LookPath("promtool")
	if err != nil {
		t.Skip("needs Debian's package prometheus (make deps)")
	}
	checked := 0
	for i, block := range strings.Split(documentation(t, "operate/monitoring.md"), "```") {
		block, ok := strings.CutPrefix(block, "yaml\n")
		if i%2 == 0 || !ok {
			continue
		}
		args := []string{"check", "rules"}
		if strings.HasPrefix(strings.TrimSpace(block), "scrape_configs:") {
			args = []string{"check", "config", "--syntax-only"}
		}
		file := filepath.Join(t.TempDir(), "example.yml")
		if err := os.WriteFile(file, []byte(block), 0o600); err != nil {
			t.Fatal(err)
		}
		if out, err := exec.Command(promtool, append(args, file)...).CombinedOutput(); err != nil {
			t.Errorf("%v\n%s", err, out)
		}
		checked++
	}
	if checked != 1 {
		t.Errorf("%d examples were checked", checked)
	}
}

// Each rule for Prometheus does what its own test wants, every alert has one, and what they ask for is on the page.
func TestPrometheusRules(t *testing.T) {
	const dir = "../../../docs/monitoring"
	const serviceTests = "strongroom.service.rules.test.yml"
	read := func(name string) string {
		text, err := os.ReadFile(filepath.Join(dir, name))
		if err != nil {
			t.Fatal(err)
		}
		return string(text)
	}
	rules, tests, text := read("strongroom.rules.yml"), read("strongroom.rules.test.yml")+read(serviceTests), documentation(t, "reference/metrics.md")
	for _, match := range regexp.MustCompile(`(?m)- (?:alert|record): (\S+)$`).FindAllStringSubmatch(rules, -1) {
		if !strings.Contains(tests, match[1]) {
			t.Errorf("%s has no test", match[1])
		}
	}
	for _, match := range regexp.MustCompile(`[^:\w](hostcheck_[a-z_]+)`).FindAllStringSubmatch(rules, -1) {
		name := match[1]
		if !strings.Contains(text, "`"+name+"`") {
			t.Errorf("%s is asked for, and is no documented family", name)
		}
	}
	promtool, err := exec.LookPath("promtool")
	if err != nil {
		t.Skip("needs Debian's package prometheus (make deps)")
	}
	test := exec.Command(promtool, "test", "rules", "strongroom.rules.test.yml", serviceTests)
	test.Dir = dir
	if out, err := test.CombinedOutput(); err != nil {
		t.Errorf("%v\n%s", err, out)
	}
}
