package node

import (
	"errors"
	"slices"
	"strings"
	"testing"

	"github.com/hashicorp/hcl/v2"
	"github.com/hashicorp/hcl/v2/hclsyntax"

	"github.com/strongroom/strongroom/internal/testkit/docstest"
)

// Each snippet of node.hcl in the documentation has only known blocks and keys. It may be incomplete.
func TestDocumentedSnippets(t *testing.T) {
	var blocks []string
	for _, b := range wholeSchema().Blocks {
		blocks = append(blocks, b.Name)
	}
	checked := 0
	for _, page := range docstest.Pages(t, "../..") {
		for _, b := range page.Blocks() {
			if b.Language != "hcl" {
				continue
			}
			file, problems := hclsyntax.ParseConfig([]byte(b.Text), page.Name, hcl.InitialPos)
			if problems.HasErrors() {
				t.Errorf("%s:%d: %v", page.Name, b.Line, problems)
				continue
			}
			body := file.Body.(*hclsyntax.Body)
			if len(body.Blocks) == 0 || slices.ContainsFunc(body.Blocks, func(block *hclsyntax.Block) bool { return !slices.Contains(blocks, block.Type) }) {
				continue // a template, a policy, a server's configuration
			}
			checked++
			_, err := Parse(page.Name, []byte(b.Text), Image{})
			if errs, ok := errors.AsType[ConfigErrors](err); ok {
				for _, m := range errs {
					if strings.HasPrefix(m.Problem, "unknown ") {
						t.Errorf("%s:%d: %s", page.Name, b.Line-1+m.Line, m.Problem)
					}
				}
			}
		}
	}
	if _, err := Parse("", []byte("telemetry {\n  nonsense = 1\n}\n"), Image{}); err == nil || !strings.Contains(err.Error(), `unknown key "nonsense"`) {
		t.Errorf("the message for unknown keys has changed: %v", err)
	}
	if checked < 5 {
		t.Errorf("only %d snippets of node.hcl in the documentation", checked)
	}
}
