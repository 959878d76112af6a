package commandtest

import (
	"go/ast"
	"strings"
	"testing"

	"github.com/spf13/cobra"

	"github.com/strongroom/strongroom/internal/testkit/sourcetest"
)

// commandCode relates the commands of a program to its source. A command's constructor is the declaration that contains
// its summary.
type commandCode struct {
	source        *sourcetest.Source
	texts         map[ast.Node][]sourcetest.Text // of each declaration in the main package
	constructors  map[*cobra.Command]ast.Node
	isConstructor map[ast.Node]bool
}

func findCode(t *testing.T, source *sourcetest.Source, root *cobra.Command) commandCode {
	code := commandCode{source, map[ast.Node][]sourcetest.Text{}, map[*cobra.Command]ast.Node{}, map[ast.Node]bool{}}
	for _, declaration := range source.Declarations("cmd/" + root.Name()) {
		code.texts[declaration] = source.Texts(declaration)
	}
	code.isConstructor[code.containing(root.Short)] = true
	Walk(root, func(path string, c *cobra.Command) {
		if isBackgroundProcess := c.Hidden && c.Short == ""; isBackgroundProcess {
			return
		}
		constructor := code.containing(c.Short)
		if constructor == nil {
			t.Errorf("%s: exactly one declaration must contain the summary %q", path, c.Short)
			return
		}
		code.constructors[c] = constructor
		code.isConstructor[constructor] = true
	})
	return code
}

// containing returns the declaration with the longest text that matches a summary. It is nil unless there is exactly one.
func (code commandCode) containing(summary string) ast.Node {
	var best ast.Node
	longest := len(summary) / 3 // A shorter text matches by chance.
	for declaration, texts := range code.texts {
		for _, text := range texts {
			known := len(strings.ReplaceAll(text.Value, sourcetest.Unknown, ""))
			switch {
			case known < longest || !text.Matches(summary):
			case known > longest:
				best = declaration
				longest = known
			case declaration != best:
				best = nil
			}
		}
	}
	return best
}

// reachableFrom returns the code that a command may run. That includes the callers of its constructor, which may pass
// functions to it, and excludes the constructors of other commands.
func (code commandCode) reachableFrom(c *cobra.Command) []ast.Node {
	own := code.constructors[c]
	isGroup := c.HasSubCommands() && !c.LocalNonPersistentFlags().HasFlags()
	if own == nil || isGroup {
		return nil
	}
	roots := []ast.Node{own}
	for declaration := range code.texts {
		if code.source.Uses(declaration, own) {
			roots = append(roots, declaration)
		}
	}
	return code.source.Reachable(roots, func(n ast.Node) bool { return code.isConstructor[n] && n != own })
}
