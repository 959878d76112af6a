package docs

import (
	"io/fs"
	"os"
	"slices"
	"strings"
	"testing"

	"github.com/strongroom/strongroom/internal/testkit/must"
)

func TestEveryPageIsATopicAndNamesAreUnique(t *testing.T) {
	pages := map[string]string{}
	must.NoError(t, fs.WalkDir(os.DirFS("."), ".", func(page string, _ fs.DirEntry, err error) error {
		if err != nil || !strings.HasSuffix(page, ".md") {
			return err
		}
		content := string(must.Get(os.ReadFile(page)))
		topics := topicsOf(page, content)
		if len(topics) == 0 || !topics[0].IsPage {
			t.Errorf("%s has no topic after its title", page)
		}
		if marks := strings.Count(content, "\n<!-- topic:"); marks != len(topics) {
			t.Errorf("%s has %d marks, but %d topics", page, marks, len(topics))
		}
		for _, topic := range topics {
			if other, ok := pages[topic.Name]; ok {
				t.Errorf("the topic %s is in %s and in %s", topic.Name, other, page)
			}
			pages[topic.Name] = page
			if _, ok := Find(topic.Name); !ok && !strings.HasPrefix(page, "development/") {
				t.Errorf("%s is not embedded", page)
			}
		}
		return nil
	}))
}

// Nodes and alerts of one release name topics that people look up with the imagebuild of a later one.
func TestRecordedTopicsRemain(t *testing.T) {
	recorded := strings.Fields(string(must.Get(os.ReadFile("testdata/topics.txt"))))
	for _, name := range recorded {
		if _, ok := Find(name); !ok {
			t.Errorf("the topic %s is promised: mark the section that now has its content", name)
		}
	}
	for _, topic := range Topics() {
		if !slices.Contains(recorded, topic.Name) {
			t.Errorf("the topic %s is new: add it to testdata/topics.txt", topic.Name)
		}
	}
}

func TestSectionAsText(t *testing.T) {
	const page = `# Page
<!-- topic: page -->

## The ~first~ task
<!-- topic: first -->

<!-- generated: table -->
| Key | Meaning |
|---|---|
| ~a\|b~ | One of **both** |
<!-- end -->

1. Read [the
   details](#details), [the stores](../operate/backups.md#retention) and [the modules](../../modules/README.md#variables).

   ~~~sh
   # [no](heading)
   ~~~

### Details

## The second task
`
	const want = `The first task
==============

* ~a|b~
    Meaning: One of both

1. Read the details, the stores (imagebuild help retention) and the modules
   (https://github.com/strongroom/strongroom/blob/main/modules/README.md#variables).

       # [no](heading)

Details
-------
`
	backquotes := strings.NewReplacer("~", "`")
	if got := topicsOf("start/page.md", backquotes.Replace(page))[1].Text(); got != backquotes.Replace(want) {
		t.Errorf("got\n%s\nwant\n%s", got, want)
	}
}

func TestNoMarkupRemains(t *testing.T) {
	for _, topic := range Topics() {
		text := topic.Text()
		for _, markup := range []string{"<!--", "](", "```", "|---", "<br"} {
			if strings.Contains(text, markup) {
				t.Errorf("the text of %s contains %s", topic.Name, markup)
			}
		}
	}
}
