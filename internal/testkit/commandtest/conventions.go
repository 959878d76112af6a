// Package commandtest holds the commands of both programs to docs/reference/command-line.md, and runs them on a terminal.
package commandtest

import (
	"cmp"
	_ "embed"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/strongroom/strongroom/internal/base/commandline"
	"github.com/strongroom/strongroom/internal/testkit/docstest"
	"github.com/strongroom/strongroom/internal/testkit/must"
)

// vocabulary contains the name and the type of every flag that a help shows.
//
//go:embed flags.txt
var vocabulary string

// synonyms maps the names that no help may show to the flag that has their meaning.
var synonyms = map[string]string{
	"wait": "timeout", "patience": "timeout", "within": "timeout", "deadline": "timeout",
	"file": "node-config", "node-hcl": "node-config",
	"overwrite": "force", "replace": "force",
	"apply": "yes", "confirm": "yes", "preview": "dry-run", "json": "format",
}

// meanings contains what the help of a shared flag must say.
var meanings = map[string]string{
	"timeout": "this `TIME`", "node-config": "node.hcl", "force": "replace the output", "all": "select all members",
	"check": "exit with status 1",
}

// Walk calls visit for each command below root, with its path without the program's name.
func Walk(root *cobra.Command, visit func(path string, c *cobra.Command)) {
	for _, c := range root.Commands() {
		_, path, _ := strings.Cut(c.CommandPath(), " ")
		visit(path, c)
		Walk(c, visit)
	}
}

// Conventions checks all commands of a program. exempt lists those that are not declared with [commandline.Changes].
func Conventions(t *testing.T, root *cobra.Command, project string, exempt []string) {
	manual := string(must.Get(os.ReadFile(filepath.Join(project, "docs/reference/command-line.md"))))
	var paths []string
	Walk(root, func(path string, c *cobra.Command) {
		paths = append(paths, path)
		changing := commandline.IsChanging(c)
		if changing == slices.Contains(exempt, path) {
			t.Errorf("%s: either declare it with commandline.Changes, or list it in this test", path)
		}
		if changing != strings.HasPrefix(c.Long, "Changes ") || changing != (c.Flags().Lookup("yes") != nil) {
			t.Errorf("%s: exactly the changing commands take --yes, and begin their help with what they change", path)
		}
		c.LocalFlags().VisitAll(func(f *pflag.Flag) { checkFlag(t, path, f) })
		for old, instead := range commandline.OldSpellings(c) {
			row := fmt.Sprintf("`%s`.*\\| `%s` \\| `%s` \\|", path, cmp.Or(old, path), instead)
			if !regexp.MustCompile(row).MatchString(manual) {
				t.Errorf("%s %s is missing from the old spellings in docs/reference/command-line.md", path, old)
			}
			if old != "" && regexp.MustCompile(old+`([^-a-z]|$)`).MatchString(c.Long+c.UsageString()) {
				t.Errorf("the help of %s shows the old spelling %s", path, old)
			}
		}
	})
	for _, path := range exempt {
		if !slices.Contains(paths, path) {
			t.Errorf("this test lists %q, which is not a command", path)
		}
	}
	checkManual(t, root, project)
}

func checkFlag(t *testing.T, path string, f *pflag.Flag) {
	switch entry := f.Name + " " + f.Value.Type(); {
	case f.Hidden, entry == "wait bool": // That is no time limit.
	case synonyms[f.Name] != "":
		t.Errorf("%s --%s: call it --%s", path, f.Name, synonyms[f.Name])
	case !strings.Contains(f.Usage, meanings[f.Name]):
		t.Errorf("%s --%s has another meaning than %q", path, f.Name, meanings[f.Name])
	case !slices.Contains(strings.Split(vocabulary, "\n"), entry):
		t.Errorf("%s: the flag %q is new: use the flag in commandtest/flags.txt that means the same, or add it", path, entry)
	}
}

func checkManual(t *testing.T, root *cobra.Command, project string) {
	for _, page := range docstest.Pages(t, project) {
		for _, call := range page.Calls(t, root.Name()) {
			c, words, _ := root.Find(call.Args) // Another test reports unknown commands.
			for old, instead := range commandline.OldSpellings(c) {
				if old == "" || slices.Contains(words, old) {
					t.Errorf("%s: %s: write %s", page.Name, call.Text, instead)
				}
			}
		}
	}
}
