package commandline

import (
	"fmt"
	"slices"
	"strings"

	"github.com/agext/levenshtein"
	"github.com/spf13/cobra"
)

// unknownCommand suggests what a word below c may have meant.
func unknownCommand(c *cobra.Command, word string) error {
	var paths []string
	for _, meant := range Suggestions(c, word) {
		paths = append(paths, `"`+meant.CommandPath()+`"`)
	}
	return mistake(c, fmt.Errorf("unknown command %q for %q", word, c.CommandPath()), paths)
}

// Suggestions returns the commands that an unknown word below c may have meant. If it may mean a command
// that reads, none of them changes anything. SuggestFor may list a word, or a whole path such as "node report".
func Suggestions(c *cobra.Command, word string) []*cobra.Command {
	word = strings.ToLower(word)
	all := descendants(c.Root())
	path := strings.Join(append(strings.Fields(c.CommandPath())[1:], word), " ")
	listsPath := func(other *cobra.Command) bool {
		return slices.ContainsFunc(other.SuggestFor, func(listed string) bool {
			return strings.Contains(listed, " ") && Resembles(path, listed) && Resembles(word, listed[strings.LastIndex(listed, " ")+1:])
		})
	}
	readsAndFits := func(other *cobra.Command) bool {
		return !IsChanging(other) && (Resembles(word, other.Name()) || slices.Contains(other.SuggestFor, word))
	}
	readsWithThatName := func(other *cobra.Command) bool { return !IsChanging(other) && other.Name() == word }
	mayMeanReading := slices.ContainsFunc(all, func(other *cobra.Command) bool { return readsAndFits(other) && !other.HasSubCommands() })
	fits := func(other *cobra.Command) bool {
		if IsChanging(other) {
			return !mayMeanReading && isSlipOf(word, other.Name())
		}
		return readsAndFits(other)
	}

	if listed := matching(all, listsPath); len(listed) > 0 {
		return listed
	}
	if near := nearest(c, word, fits); len(near) > 0 {
		return near
	}
	return matching(all, readsWithThatName)
}

// nearest returns the commands that fit on the first level below c that has any.
func nearest(c *cobra.Command, word string, fits func(*cobra.Command) bool) []*cobra.Command {
	for level := children(c); len(level) > 0; level = children(level...) {
		similar := matching(level, fits)
		exact := matching(similar, func(other *cobra.Command) bool { return other.Name() == word })
		if len(exact) > 0 { // Only its parent was left out.
			return exact
		}
		if len(similar) > 0 {
			return similar
		}
	}
	return nil
}

func children(parents ...*cobra.Command) []*cobra.Command {
	var all []*cobra.Command
	for _, parent := range parents {
		all = append(all, matching(parent.Commands(), (*cobra.Command).IsAvailableCommand)...)
	}
	return all
}

func descendants(c *cobra.Command) []*cobra.Command {
	var all []*cobra.Command
	for level := children(c); len(level) > 0; level = children(level...) {
		all = append(all, level...)
	}
	return all
}

func matching(commands []*cobra.Command, matches func(*cobra.Command) bool) []*cobra.Command {
	return slices.DeleteFunc(slices.Clone(commands), func(c *cobra.Command) bool { return !matches(c) })
}

// Resembles reports whether a word is the start of a name, or the name with a slip of the fingers. A short word may
// differ by one letter only, because two changes turn it into almost any other.
func Resembles(word, name string) bool {
	word = strings.ToLower(word)
	slips := 1
	if len(word) > 4 {
		slips = 2
	}
	return len(word) > 1 && strings.HasPrefix(name, word) || levenshtein.Distance(word, name, nil) <= slips
}

// isSlipOf is stricter than [Resembles], so that another word, such as "read" or "top", leads to neither reload nor stop.
func isSlipOf(word, name string) bool {
	if len(word) < 2 || word[0] != name[0] {
		return false
	}
	distance := levenshtein.Distance(word, name, nil)
	hasSameLetters := slices.Equal(slices.Sorted(slices.Values([]byte(word))), slices.Sorted(slices.Values([]byte(name))))
	return strings.HasPrefix(name, word) || distance <= 1 || (distance == 2 && hasSameLetters)
}
