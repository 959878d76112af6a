package hcldepth

import (
	"fmt"
	"strings"
	"testing"

	"github.com/hashicorp/hcl/v2"
	"github.com/zclconf/go-cty/cty"

	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/testkit/must"
)

func TestEveryWayToNestIsLimited(t *testing.T) {
	for _, link := range []string{"[", "(", "{a=", `"${`, "f(", "!", "-", "1+", "a?b:", "a||", "[0]", "a.*.", `"%{if a}`} {
		_, err := Parse([]byte("\na = "+strings.Repeat(link, maxOperators+1)), "file")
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
		body := must.Get(Parse([]byte("a = "+expression), "file"))
		if _, wrong := body.Attributes["a"].Expr.Value(nil); wrong.HasErrors() {
			t.Error(wrong)
		}
	}
}

func TestHugeNumberIsRefused(t *testing.T) {
	if _, err := Parse([]byte("a = 1e999999999"), "file"); hints.Render(err) != "file:1: the number is out of range" {
		t.Errorf("got %v", err)
	}
}

func TestExpressionThatGrowsWithoutBoundFails(t *testing.T) {
	const digits = "[0,1,2,3,4,5,6,7,8,9]"
	for name, expression := range map[string]string{
		"loops":      strings.Repeat("[for x in "+digits+" : ", 20) + "x" + strings.Repeat("]", 20),
		"directives": `"` + strings.Repeat("%{for x in "+digits+"}", 20) + "x" + strings.Repeat("%{endfor}", 20) + `"`,
		"doubling":   strings.Repeat(`[for x in `, 40) + `["x"]` + strings.Repeat(` : "${x}${x}"]`, 40),
		"a product":  `"is ${` + strings.Repeat("1e999*", 10_000) + `1}"`,
	} {
		body := must.Get(Parse([]byte("a = "+expression), "file"))
		if _, wrong := body.Attributes["a"].Expr.Value(nil); !strings.Contains(fmt.Sprint(wrong), "too large") {
			t.Errorf("%s: got %.200v", name, wrong)
		}
	}
}

func TestMeteredExpressionKeepsItsValueAndItsVariables(t *testing.T) {
	e := must.Get(Parse([]byte(`a = "%{for x in [{n = 1}, {n = 2}][*].n}${x * factor}%{endfor}"`), "file")).Attributes["a"].Expr
	value, wrong := e.Value(&hcl.EvalContext{Variables: map[string]cty.Value{"factor": cty.NumberIntVal(3)}})
	if wrong.HasErrors() || value.AsString() != "36" || len(e.Variables()) != 1 {
		t.Errorf("got %#v and %v, with the variables %v", value, wrong, e.Variables())
	}
}
