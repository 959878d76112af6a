package commandtest

import (
	"go/ast"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/spf13/cobra"
	"go.yaml.in/yaml/v4"

	"github.com/strongroom/strongroom/internal/testkit/must"
	"github.com/strongroom/strongroom/internal/testkit/sourcetest"
	"github.com/strongroom/strongroom/internal/testkit/tooltest"
)

const rulesFile = "internal/testkit/commandtest/hints.yaml"

// hintRules is the content of rulesFile, which explains the fields.
type hintRules struct {
	Programs  []string
	Scripts   []string
	Prose     []string
	Frozen    []string
	Runs      map[string][]string
	Unprinted map[string]map[string][]string
}

func readRules(t *testing.T) hintRules {
	var rules hintRules
	content := must.Get(os.ReadFile(filepath.Join(tooltest.Root(t), rulesFile)))
	must.NoError(t, yaml.Unmarshal(content, &rules))
	return rules
}

// Hints checks the commands and flags in all messages. A command of root must exist, together with the flags that
// follow it. A flag without a command must belong to every command of root whose code can reach the message.
func Hints(t *testing.T, root *cobra.Command) {
	h := hintCheck{hintRules: readRules(t), root: root, source: sourcetest.Load(t, "imagebuild", "hostcheck")}
	t.Run("exist", h.checkExistence)
	t.Run("suit the command that prints them", h.checkBareFlags)
}

type hintCheck struct {
	hintRules
	root   *cobra.Command
	source *sourcetest.Source
}

func (h hintCheck) mentionsIn(n ast.Node) []mention {
	var all []mention
	for _, text := range h.source.Texts(n) {
		isFrozen := slices.ContainsFunc(h.Frozen, func(start string) bool { return strings.HasPrefix(text.Value, start) })
		if !isFrozen {
			all = append(all, h.mentions(text)...)
		}
	}
	return all
}

func (h hintCheck) checkExistence(t *testing.T) {
	for _, file := range h.source.Files {
		for _, m := range h.mentionsIn(file) {
			if err := h.check(m, h.root); err != nil {
				t.Errorf("%s: %v: %q", m.At, err, m.Value)
			}
		}
	}
}

func (h hintCheck) checkBareFlags(t *testing.T) {
	found := h.unsuitedFlags(t)
	listed := h.Unprinted[h.root.Name()]
	for _, key := range slices.Sorted(maps.Keys(found)) {
		isListed := func(command string) bool { return slices.Contains(listed[key], command) }
		if commands := slices.DeleteFunc(slices.Sorted(maps.Keys(found[key])), isListed); len(commands) > 0 {
			text := found[key][commands[0]]
			t.Errorf("%s: [%s] lack the flag in line %d: %q", key, strings.Join(commands, ", "), text.At.Line, text.Value)
		}
	}
	if t.Failed() {
		t.Logf("Write the whole command into the message. If those commands never print it, list them in %s.", rulesFile)
	}
	for key, commands := range listed {
		for _, command := range commands {
			if _, needed := found[key][command]; !needed {
				t.Errorf("%s: remove %q from %q", rulesFile, command, key)
			}
		}
	}
}

// unsuitedFlags returns the messages with a flag that a command lacks, by "FILE --FLAG" and by that command.
func (h hintCheck) unsuitedFlags(t *testing.T) map[string]map[string]sourcetest.Text {
	found := map[string]map[string]sourcetest.Text{}
	mentions := map[ast.Node][]mention{}
	code := findCode(t, h.source, h.root)
	Walk(h.root, func(path string, c *cobra.Command) {
		for _, n := range h.ownCode(code, path, c) {
			if _, known := mentions[n]; !known {
				mentions[n] = h.mentionsIn(n)
			}
			for _, m := range mentions[n] {
				if !m.isBare() || hasFlag(c, m.flag) {
					continue
				}
				key := m.At.Filename + " --" + m.flag
				if found[key] == nil {
					found[key] = map[string]sourcetest.Text{}
				}
				found[key][path] = m.Text
			}
		}
	})
	return found
}

// ownCode leaves out the code of another command that c runs as a whole.
func (h hintCheck) ownCode(code commandCode, path string, c *cobra.Command) []ast.Node {
	isOfOther := map[ast.Node]bool{}
	for _, name := range h.Runs[path] {
		other, _ := find(h.root, strings.Fields(name))
		for _, n := range code.reachableFrom(other) {
			isOfOther[n] = true
		}
	}
	return slices.DeleteFunc(code.reachableFrom(c), func(n ast.Node) bool { return isOfOther[n] })
}
