// Package docs embeds the manual, so that imagebuild prints it without a network. A line "<!-- topic: NAME -->" after a
// heading makes that page or section a topic.
package docs

import (
	"embed"
	"io/fs"
	"regexp"
	"slices"
	"strings"
	"sync"
)

// The folder development is left out, because no program refers to it.
//
//go:embed *.md start operate emergencies existing standalone concepts reference/*.md
var files embed.FS

// Topic is a page of the manual, or a section with its subsections.
type Topic struct {
	Name   string
	Title  string
	IsPage bool

	page    string
	level   int
	lines   []string
	anchors []string // of all its headings
}

// Topics returns all topics. The sections of a page follow the page.
var Topics = sync.OnceValue(func() []Topic {
	var all []Topic
	// The files are embedded, so reading them cannot fail.
	_ = fs.WalkDir(files, ".", func(name string, entry fs.DirEntry, _ error) error {
		if strings.HasSuffix(entry.Name(), ".md") {
			content, _ := files.ReadFile(name)
			all = append(all, topicsOf(name, string(content))...)
		}
		return nil
	})
	return all
})

// Find returns the topic with a name.
func Find(name string) (Topic, bool) {
	i := slices.IndexFunc(Topics(), func(t Topic) bool { return t.Name == name })
	if i < 0 {
		return Topic{}, false
	}
	return Topics()[i], true
}

var (
	heading     = regexp.MustCompile(`^(#{1,6}) (.+)$`)
	topicMark   = regexp.MustCompile(`^<!-- topic: (\S+) -->$`)
	notInAnchor = regexp.MustCompile(`[^a-z0-9 _-]`)
)

func topicsOf(page, content string) []Topic {
	var open, all []*Topic // Every heading opens a section, which a mark may then name.
	inCode := false
	for line := range strings.SplitSeq(content, "\n") {
		if isFence(line) {
			inCode = !inCode
		}
		if m := heading.FindStringSubmatch(line); m != nil && !inCode {
			section := &Topic{Title: plainTitle(m[2]), IsPage: m[1] == "#", page: page, level: len(m[1])}
			open = append(slices.DeleteFunc(open, func(t *Topic) bool { return t.level >= section.level }), section)
			for _, t := range open {
				t.anchors = append(t.anchors, Anchor(m[2]))
			}
		}
		if m := topicMark.FindStringSubmatch(line); m != nil && !inCode && len(open) > 0 {
			open[len(open)-1].Name = m[1]
			all = append(all, open[len(open)-1])
		}
		for _, t := range open {
			t.lines = append(t.lines, line)
		}
	}
	topics := make([]Topic, len(all))
	for i, t := range all {
		topics[i] = *t
	}
	return topics
}

func isFence(line string) bool { return strings.HasPrefix(strings.TrimSpace(line), "```") }

func plainTitle(title string) string {
	return strings.ReplaceAll(link.ReplaceAllString(title, "$1"), "`", "")
}

// Anchor returns the fragment with which a link leads to a heading, whose title is in Markdown.
func Anchor(title string) string {
	return strings.ReplaceAll(notInAnchor.ReplaceAllString(strings.ToLower(plainTitle(title)), ""), " ", "-")
}

// topicAt returns the name of the smallest topic that contains a heading, or else of the page. It is empty for a file that
// is not embedded.
func topicAt(page, anchor string) string {
	name := ""
	for _, t := range Topics() {
		if t.page == page && (t.IsPage || slices.Contains(t.anchors, anchor)) {
			name = t.Name
		}
	}
	return name
}
