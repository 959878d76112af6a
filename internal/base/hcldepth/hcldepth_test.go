package hcldepth

import (
	"fmt"
	"strings"
	"testing"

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
