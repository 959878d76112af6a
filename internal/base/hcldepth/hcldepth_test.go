package hcldepth

import (
	"fmt"
	"strings"
	"testing"

	"github.com/hashicorp/hcl/v2"
	"github.com/hashicorp/hcl/v2/hclsyntax"

	"github.com/strongroom/strongroom/internal/testkit/must"
)

func TestEveryWayToNestIsLimited(t *testing.T) {
	for _, link := range []string{"[", "(", "{a=", `"${`, "f(", "!", "-", "1+", "a?b:", "a||", "[0]", "a.*.", `"%{if a}`} {
		err := Check([]byte("\na = "+strings.Repeat(link, maxOperators+1)), "file")
		if !strings.HasPrefix(fmt.Sprint(err), "file:2: ") {
			t.Errorf("%s: got %v", link, err)
		}
	}
}

func TestWhatPassesCanBeEvaluated(t *testing.T) {
	for _, expression := range []string{
		strings.Repeat("[", maxDepth) + strings.Repeat("]", maxDepth),
		strings.Repeat("!", maxOperators) + "true",
		`"` + strings.Repeat("[", maxOperators+1) + `"`,
	} {
		content := []byte("a = " + expression)
		must.NoError(t, Check(content, "file"))
		file, wrong := hclsyntax.ParseConfig(content, "file", hcl.InitialPos)
		if wrong.HasErrors() {
			t.Fatal(wrong)
		}
		if _, wrong := file.Body.(*hclsyntax.Body).Attributes["a"].Expr.Value(nil); wrong.HasErrors() {
			t.Error(wrong)
		}
	}
}
