package docstest

import (
	"testing"

	"github.com/spf13/cobra"

	"github.com/strongroom/strongroom/internal/base/commandline"
)

// SuggestsNoChange mistypes each command that reads, and some usual words for reading, below every group of commands.
func SuggestsNoChange(t *testing.T, root *cobra.Command) {
	words := []string{"read", "report", "show", "get", "info", "state", "stats", "health", "top", "test", "view"}
	var groups []*cobra.Command
	var visit func(*cobra.Command)
	visit = func(c *cobra.Command) {
		switch {
		case c.HasSubCommands():
			groups = append(groups, c)
		case c.IsAvailableCommand() && !commandline.IsChanging(c):
			words = append(words, slips(c.Name())...)
		}
		for _, child := range c.Commands() {
			visit(child)
		}
	}
	visit(root)
	for _, group := range groups {
		for _, word := range words {
			for _, meant := range commandline.Suggestions(group, word) {
				if commandline.IsChanging(meant) {
					t.Errorf("%s %s leads to %s", group.CommandPath(), word, meant.CommandPath())
				}
			}
		}
	}
}

// slips returns a word, and that word with each of its letters left out or replaced.
func slips(word string) []string {
	all := []string{word}
	for i := range len(word) {
		all = append(all, word[:i]+word[i+1:], word[:i]+"o"+word[i+1:])
	}
	return all
}
