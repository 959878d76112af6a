package commandtest

import (
	"fmt"
	"path"
	"regexp"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/strongroom/strongroom/internal/testkit/sourcetest"
)

// mention is a command, a flag of a command, or a bare flag in a message.
type mention struct {
	sourcetest.Text
	command []string // the program and the words that follow it; empty for a bare flag
	flag    string   // without its dashes
}

func (m mention) isBare() bool { return len(m.command) == 0 }

var (
	endOfClause = regexp.MustCompile(`[,;.:](\s|$)|\n`)
	flagWord    = regexp.MustCompile(`^--([a-z][a-z0-9-]*)(=|$)`)
	commandWord = regexp.MustCompile(`^[a-z][a-z-]*$`)
	placeholder = regexp.MustCompile(`^(CLOUD|COMMAND)$`)
)

// mentions finds the commands and flags in a text. A flag belongs to the last program before it in its clause.
func (r hintRules) mentions(text sourcetest.Text) []mention {
	if isHelpOrFile := strings.Count(text.Value, "\n") > 2; isHelpOrFile {
		return nil
	}
	isScript := slices.ContainsFunc(r.Scripts, func(prefix string) bool { return strings.HasPrefix(text.At.Filename, prefix) })
	// Such a text is an argument for a program, or an error about a flag that the user has passed.
	beginsWithFlag := strings.HasPrefix(strings.TrimSpace(text.Value), "-")
	var all []mention
	for _, clause := range endOfClause.Split(text.Value, -1) {
		words := strings.FieldsFunc(clause, func(c rune) bool { return strings.ContainsRune(" \t\"'`()", c) })
		var command []string
		for i, word := range words {
			flag := flagWord.FindStringSubmatch(word)
			switch {
			case slices.Contains(r.Programs, path.Base(word)):
				command = words[i:]
				all = append(all, mention{text, command, ""})
			case flag == nil:
			case command == nil && i > 0 && isVariable(words[i-1]) && !isScript:
				all = append(all, mention{text, []string{sourcetest.Unknown}, flag[1]})
			case command != nil || !isScript && !beginsWithFlag:
				all = append(all, mention{text, command, flag[1]})
			}
		}
	}
	return all
}

// check returns an error if a command of root, or a flag, does not exist.
func (r hintRules) check(m mention, root *cobra.Command) error {
	if m.isBare() || isVariable(m.command[0]) {
		return checkAnyHas(m.flag)
	}
	if m.command[0] != root.Name() {
		return nil
	}
	c, rest := find(root, m.command[1:])
	if c.HasSubCommands() && len(rest) > 0 {
		next := rest[0]
		if isVariable(next) {
			return checkAnyHas(m.flag)
		}
		if commandWord.MatchString(next) && next != "help" && !slices.Contains(r.Prose, next) {
			return fmt.Errorf("%s has no command %q", c.CommandPath(), next)
		}
	}
	if m.flag != "" && !hasFlag(c, m.flag) {
		return fmt.Errorf("%s has no flag --%s", c.CommandPath(), m.flag)
	}
	return nil
}

// isVariable reports whether a word is filled in at run time, or by the reader.
func isVariable(word string) bool {
	return word == sourcetest.Unknown || strings.HasPrefix(word, "%") || placeholder.MatchString(word)
}

// find returns the command that the first words name, and the other words.
func find(c *cobra.Command, words []string) (*cobra.Command, []string) {
	for _, child := range c.Commands() {
		if len(words) > 0 && child.Name() == words[0] {
			return find(child, words[1:])
		}
	}
	return c, words
}

func isBuiltIn(flag string) bool { return flag == "help" || flag == "version" }

func hasFlag(c *cobra.Command, name string) bool { return isBuiltIn(name) || c.Flag(name) != nil }

func checkAnyHas(flag string) error {
	if flag != "" && !isBuiltIn(flag) && !strings.Contains("\n"+vocabulary, "\n"+flag+" ") {
		return fmt.Errorf("no help shows the flag --%s", flag)
	}
	return nil
}
