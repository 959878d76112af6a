package policies

import (
	"flag"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/strongroom/strongroom/internal/testkit/docstest"
)

var update = flag.Bool("update", false, "write the policy files into the pages that quote them")

// quote matches a block of code that begins like a policy file, with a comment that names the policy.
var quote = regexp.MustCompile("(?ms)^(```hcl[ a-z]*\n)# (strongroom-[a-z-]+):.*?^```$")

// Each block of the manual that begins with the first line of a policy file is that file, and a page quotes or links
// each file.
func TestManualQuotesPolicies(t *testing.T) {
	const root = "../../../.."
	files, documented := map[string]string{}, map[string]bool{}
	for _, p := range For("cert") {
		files[p.Name] = p.Text
	}
	for _, page := range docstest.Pages(t, root) {
		for name := range files {
			if strings.Contains(page.Text, "/policies/"+name+".hcl)") {
				documented[name] = true
			}
		}
		want := quote.ReplaceAllStringFunc(page.Text, func(block string) string {
			parts := quote.FindStringSubmatch(block)
			fence, name := parts[1], parts[2]
			if files[name] == "" {
				t.Errorf("%s quotes the policy %s, which has no file", page.Name, name)
				return block
			}
			documented[name] = true
			return fence + files[name] + "```"
		})
		switch {
		case want == page.Text:
		case *update:
			if err := os.WriteFile(filepath.Join(root, page.Name), []byte(want), 0o644); err != nil {
				t.Fatal(err)
			}
		default:
			t.Errorf("%s quotes a policy that differs from its file: change the file, then run make generate", page.Name)
		}
	}
	for name, text := range files {
		if !strings.HasPrefix(text, "# "+name+":") || !documented[name] {
			t.Errorf("%s.hcl has to begin with \"# %[1]s:\", and a page has to quote or link it", name)
		}
	}
}
