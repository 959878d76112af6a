package docstest

import (
	"regexp"
	"slices"
	"strings"
)

var (
	blanks    = regexp.MustCompile(`[ \t]+`)
	omissions = strings.NewReplacer(" … ", " (.* )?", "… ", ".* ?", " …", " ?.*", "…", ".*")
)

// Missing returns those lines of a page that a command's output does not contain. In a line, "…" stands for any text, and
// the widths of columns do not count.
func Missing(output string, lines []string) []string {
	output = blanks.ReplaceAllString(output, " ")
	return slices.DeleteFunc(slices.Clone(lines), func(line string) bool {
		pattern := regexp.QuoteMeta(strings.Join(strings.Fields(line), " "))
		return regexp.MustCompile(omissions.Replace(pattern)).MatchString(output)
	})
}
