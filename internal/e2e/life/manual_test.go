package life

import (
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/strongroom/strongroom/internal/testkit/docstest"
	"github.com/strongroom/strongroom/internal/testkit/must"
	"github.com/strongroom/strongroom/internal/testkit/tooltest"
)

// manual is all that the people of the story have read.
type manual struct {
	commands []string // each up to its first flag
	flags    []string
}

var flagName = regexp.MustCompile(`\B--?[a-z][a-z-]*`)

// everydayPages take a cluster from its start to a restore.
var everydayPages = []string{
	"docs/start/production.md",
	"docs/start/keep.md",
	"docs/operate/upgrade.md",
	"docs/operate/machines.md",
	"docs/operate/backups.md",
	"docs/operate/key-holders.md",
	"docs/emergencies/power-cut.md",
	"docs/emergencies/restore.md",
}

// readManual reads the everyday pages, and further ones.
func readManual(t testing.TB, further ...string) manual {
	var m manual
	for _, name := range slices.Concat(everydayPages, further) {
		page := docstest.Page{Name: name, Text: string(must.Get(os.ReadFile(filepath.Join(tooltest.Root(t), name))))}
		m.flags = append(m.flags, flagName.FindAllString(page.Text, -1)...)
		for _, program := range []string{"imagebuild", "vault"} {
			for _, call := range page.Calls(t, program) {
				m.commands = append(m.commands, withoutFlags(program+" "+strings.Join(call.Args, " ")))
			}
		}
	}
	return m
}

func withoutFlags(line string) string {
	command, _, _ := strings.Cut(line, " -")
	return command
}

// check returns an error unless the pages show a command, and name each of its flags.
func (m manual) check(line string) error {
	if command := withoutFlags(line); !slices.Contains(m.commands, command) {
		return fmt.Errorf("the pages do not show the command %q", command)
	}
	for word := range strings.FieldsSeq(line) {
		if strings.HasPrefix(word, "-") && !slices.Contains(m.flags, flagName.FindString(word)) {
			return fmt.Errorf("the pages do not name the flag %s", word)
		}
	}
	return nil
}

func TestPeopleKnowOnlyTheEverydayPages(t *testing.T) {
	m := readManual(t)
	must.NoError(t, m.check(up))
	for _, line := range []string{"imagebuild rack up", "imagebuild up prod --context-file other"} {
		if m.check(line) == nil {
			t.Errorf("the story could run %s", line)
		}
	}
}
