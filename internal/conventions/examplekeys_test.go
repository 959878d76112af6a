package conventions

import (
	"regexp"
	"testing"

	"github.com/strongroom/strongroom/internal/testkit/docstest"
	"github.com/strongroom/strongroom/internal/testkit/tooltest"
)

func TestTheManualHasNoKeyThatAReaderCouldKeep(t *testing.T) {
	key := regexp.MustCompile(`age1[a-z0-9]{58}|ssh-ed25519 AAAA\S{64}`)
	root := tooltest.Root(t)
	for _, page := range append(docstest.Pages(t, root), docstest.Read(t, root, "examples/*/README.md", "modules/*/README.md")...) {
		if found := key.FindString(page.Text); found != "" {
			t.Errorf("%s contains %s: use a placeholder of docstest.WithKeys", page.Name, found)
		}
	}
}
