// Package commandtest holds the commands of both programs to docs/reference/command-line.md, and runs them on a terminal.
package commandtest

import (
	_ "embed"
	"slices"
	"strings"
	"testing"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/strongroom/strongroom/internal/base/commandline"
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
func Conventions(t *testing.T, root *cobra.Command, exempt []string) {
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
	})
	for _, path := range exempt {
		if !slices.Contains(paths, path) {
			t.Errorf("this test lists %q, which is not a command", path)
		}
	}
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
