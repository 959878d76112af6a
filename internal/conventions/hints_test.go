package conventions

import (
	"go/ast"
	"go/parser"
	"go/types"
	"path"
	"regexp"
	"strings"
	"testing"

	"github.com/strongroom/strongroom/internal/testkit/must"
)

var (
	showsText  = regexp.MustCompile(`(?i)(^|\.)(say|sayOnce|print|println|printf|PrintErrln|printErrLine|Fprintln|Fprintf)$`)
	namesError = regexp.MustCompile(`^(err|[\w.]+Err)$`)
	wrapVerb   = regexp.MustCompile(`%[.\d]*w`)
)

// dropsHints reports whether a call logs, wraps or shows an error in a way that leaves out its hints. It knows an error
// only by its name.
func dropsHints(call *ast.CallExpr) bool {
	function := types.ExprString(call.Fun)
	var hasError, wraps bool
	for _, argument := range call.Args {
		text := types.ExprString(argument)
		hasError = hasError || namesError.MatchString(text) || strings.Contains(text, ".Error()")
		wraps = wraps || wrapVerb.MatchString(text)
	}
	switch {
	case function == "slog.NewTextHandler", function == "slog.NewJSONHandler", function == "slog.Default":
		return true
	case showsText.MatchString(function):
		return hasError
	case strings.HasSuffix(function, "Errorf"), function == "failed":
		return hasError && !wraps
	}
	return false
}

func TestProductKeepsHints(t *testing.T) {
	eachProductFile(t, func(name string, file *ast.File) {
		if path.Dir(name) == "internal/base/hints" || strings.HasPrefix(name, "internal/conventions/") {
			return
		}
		for n := range ast.Preorder(file) {
			if call, ok := n.(*ast.CallExpr); ok && dropsHints(call) {
				t.Errorf("%s: %s drops hints: wrap with %%w, show with hints.Render, and log with hints.NewTextHandler", name, types.ExprString(call))
			}
		}
	})
}

func TestDroppedHintsAreRecognized(t *testing.T) {
	for code, want := range map[string]bool{
		`fmt.Errorf("a: %v", err)`:               true,
		`fmt.Errorf("a: %s", n.Err.Error())`:     true,
		`r.Say("warning: " + err.Error())`:       true,
		`fmt.Fprintln(os.Stderr, err)`:           true,
		`slog.NewTextHandler(os.Stderr, nil)`:    true,
		`fmt.Errorf("a: %w", err)`:               false,
		`fmt.Errorf("a: %s", hints.Line(err))`:   false,
		`r.Say("warning: " + hints.Render(err))`: false,
	} {
		if got := dropsHints(must.Get(parser.ParseExpr(code)).(*ast.CallExpr)); got != want {
			t.Errorf("%s: %v, want %v", code, got, want)
		}
	}
}
