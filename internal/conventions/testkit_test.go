package conventions

import (
	"io/fs"
	"os"
	"path"
	"regexp"
	"strings"
	"testing"

	"github.com/strongroom/strongroom/internal/testkit/must"
)

// kitRule recognizes test code that does the work of a package of internal/testkit.
type kitRule struct {
	kit        string
	patterns   []string          // each begins with a literal, which makes the search fast
	examples   []string          // that a pattern must match
	exceptions map[string]string // the reason for each file
}

var kitRules = []kitRule{
	{
		kit: "must",
		patterns: []string{
			`func (\(.*\) )?must[(\[]`,
			`must := func`,
			`err error\) \{\s+(.*Helper\(\)\s+)?if err != nil \{\s+(.*Fatal|panic)\(err\)\s+\}\s+\}`,
		},
		examples: []string{"func must[T any](", "func (s *site) must(", "func ok(t *testing.T, err error) {\n if err != nil {\n t.Fatal(err)\n }\n}"},
	},
	{
		kit:      "eventually",
		patterns: []string{`func (\(.*\) )?[eE]ventually`, `eventually := func`, `for .*time\.Now\(\).*; time\.Sleep\(`},
		examples: []string{"func eventually(", "for end := time.Now().Add(limit); !done(); time.Sleep(pause) {"},
		exceptions: map[string]string{
			"internal/cluster/withdraw_slow_test.go": "it checks that something does not happen for a while",
		},
	},
	{
		kit: "porttest",
		// A listener on port 0 that is closed within a few lines only serves to find a port.
		patterns: []string{
			`func (?i:free|unused)(Port|Addr)`,
			`net\.Listen\w*\(.*[:"]0"\).*\n(.*\n){0,4}\s*\w+\.Close\(\)`,
			`net\.Listen\w*\(.*[:"]0"\).*\n(.*\n){0,4}\s*defer \w+\.Close\(\)\n(.*\n){0,4}\treturn `,
		},
		examples: []string{
			"func freePort(",
			"l, _ := net.Listen(\"tcp\", \"127.0.0.1:0\")\n address := l.Addr()\n l.Close()",
			"l, _ := net.Listen(\"tcp\", ip+\":0\")\n defer l.Close()\n\treturn l.Addr()",
		},
	},
	{
		kit:      "certtest",
		patterns: []string{`x509\.CreateCertificate\(`},
		examples: []string{"x509.CreateCertificate(rand.Reader, c, c, public, key)"},
		exceptions: map[string]string{
			"internal/e2e/boot/keys_test.go": "its certificate is made once for the package, outside any test",
		},
	},
	{
		kit: "servertest",
		patterns: []string{
			`Command(Context)?\(.*("server"|\bserver -)`,
			`"server", "-config="\s?\+`,
			`"-dev-listen-address`,
		},
		examples: []string{`exec.Command(binary, "server", "-dev")`, `start(binary, "server", "-config="+path)`},
		exceptions: map[string]string{
			"internal/catalogue/check/checktest/node.go": "it describes a simulated process",
		},
	},
	{
		kit:      "nstest",
		patterns: []string{`"(unshare|nsenter)",`, `\.(Unshare|Setns)\(`, `CLONE_NEW`},
		examples: []string{`exec.Command("unshare", "--net")`, "unix.Setns(fd, 0)", "Cloneflags: syscall.CLONE_NEWNET"},
	},
}

// finder returns a function that returns the beginning and the end of each match in a source.
func (r kitRule) finder() func(source string) [][]int {
	var patterns []*regexp.Regexp
	for _, pattern := range r.patterns {
		patterns = append(patterns, regexp.MustCompile(pattern))
	}
	return func(source string) (matches [][]int) {
		for _, pattern := range patterns {
			matches = append(matches, pattern.FindAllStringIndex(source, -1)...)
		}
		return matches
	}
}

// testSources returns the content of all tests and their helper packages, by path.
func testSources(t *testing.T) map[string]string {
	t.Helper()
	root := os.DirFS("../..")
	sources := map[string]string{}
	for _, top := range []string{"cmd", "hardening", "internal", "systemd", "tools"} {
		must.NoError(t, fs.WalkDir(root, top, func(name string, _ fs.DirEntry, err error) error {
			if err == nil && isTestSource(name) {
				sources[name] = string(must.Get(fs.ReadFile(root, name)))
			}
			return err
		}))
	}
	delete(sources, "internal/conventions/testkit_test.go")
	return sources
}

func isTestSource(name string) bool {
	folder := path.Base(path.Dir(name))
	inHelper := strings.HasSuffix(folder, "test") && folder != "attest"
	if inHelper || strings.HasPrefix(name, "internal/testkit/") || strings.HasPrefix(name, "internal/e2e/") {
		return strings.HasSuffix(name, ".go")
	}
	return strings.HasSuffix(name, "_test.go")
}

func TestTestsUseTheKit(t *testing.T) {
	sources := testSources(t)
	for _, rule := range kitRules {
		kit := "internal/testkit/" + rule.kit
		find := rule.finder()
		for _, example := range rule.examples {
			if find(example) == nil {
				t.Errorf("the rule for %s misses %q", kit, example)
			}
		}
		for name := range rule.exceptions {
			if find(sources[name]) == nil {
				t.Errorf("%s no longer needs its exception from %s: delete the exception", name, kit)
			}
		}
		for name, source := range sources {
			if path.Dir(name) == kit || rule.exceptions[name] != "" {
				continue
			}
			for _, at := range find(source) {
				line := 1 + strings.Count(source[:at[0]], "\n")
				t.Errorf("%s:%d: use %s instead of %.60q", name, line, kit, source[at[0]:at[1]])
			}
		}
	}
}
