// Package lazy defers work that would otherwise be done at every start of a program.
package lazy

import (
	"os"
	"regexp"
	"strings"
	"sync"
)

// Regexp returns a function that compiles the expression at its first call, and panics if it is invalid. A compiled
// expression takes up to hundreds of kilobytes, and most commands of hostcheck use few of them.
func Regexp(expression string) func() *regexp.Regexp {
	compile := sync.OnceValue(func() *regexp.Regexp { return regexp.MustCompile(expression) })
	if inTest() {
		compile() // An invalid expression fails the tests of its package, even if none of them uses it.
	}
	return compile
}

// inTest does without package testing, which the programs must not link.
func inTest() bool {
	return len(os.Args) > 0 && strings.HasSuffix(os.Args[0], ".test")
}
