package conventions

import (
	"go/ast"
	"go/parser"
	"go/token"
	"go/types"
	"io/fs"
	"os"
	"path"
	"slices"
	"strings"
	"testing"
)

// ownWaiting lists the functions that wait without a wait.Schedule, each with its reason.
var ownWaiting = map[string]string{
	"internal/agent.watchRelease":             "a periodic job at a fixed rate",
	"internal/agent/logs.Run":                 "a periodic job at a fixed rate",
	"internal/node/outbound.maintain":         "a lease is renewed at a fixed rate, however long a renewal takes",
	"internal/agent.watchToken":               "each pause depends on what was read",
	"internal/operate/holder.Wait":            "each pause depends on how long the nodes took to answer",
	"internal/platform/lab/drill.start":       "each pause depends on how long the write took",
	"internal/agent/operator/listener.accept": "it pauses only after a failure",
	"internal/agent/operator/listener.wait":   "a rate limit, which a client must not cut short",
	"internal/agent/syslogdevice.Run":         "each pause depends on the size of the last batch",
	"internal/agent/syslogdevice.deliver":     "a last attempt follows the end of the context",
	"cmd/hostcheck.pause":                     "it is the timer of a wait.Schedule",
}

// eachProductFile visits the Go files of the two programs.
func eachProductFile(t *testing.T, visit func(name string, file *ast.File)) {
	check := func(name string, entry fs.DirEntry, err error) error {
		if err != nil {
			return err
		}
		isTestHelper := strings.HasSuffix(name, "test") && entry.Name() != "attest"
		forTests := isTestHelper || entry.Name() == "testdata" || name == "internal/testkit" || name == "internal/e2e"
		if entry.IsDir() && forTests {
			return fs.SkipDir
		}
		if !strings.HasSuffix(name, ".go") || strings.HasSuffix(name, "_test.go") {
			return nil
		}
		file, err := parser.ParseFile(token.NewFileSet(), "../../"+name, nil, parser.SkipObjectResolution)
		if err != nil {
			return err
		}
		visit(name, file)
		return nil
	}
	for _, top := range []string{"cmd", "internal"} {
		if err := fs.WalkDir(os.DirFS("../.."), top, check); err != nil {
			t.Fatal(err)
		}
	}
}

func TestProductWaitsWithPackageWait(t *testing.T) {
	found := map[string]bool{}
	eachProductFile(t, func(name string, file *ast.File) {
		if path.Dir(name) == "internal/base/wait" {
			return
		}
		for _, declaration := range file.Decls {
			function, ok := declaration.(*ast.FuncDecl)
			if !ok || !waitsByHand(function) {
				continue
			}
			key := path.Dir(name) + "." + function.Name.Name
			found[key] = true
			if ownWaiting[key] == "" {
				t.Errorf("%s: %s waits by hand: use internal/base/wait, or add the reason to ownWaiting", name, function.Name)
			}
		}
	})
	for key := range ownWaiting {
		if !found[key] {
			t.Errorf("%s no longer waits by hand: remove it from ownWaiting", key)
		}
	}
}

func TestWaitingByHandIsRecognized(t *testing.T) {
	for body, want := range map[string]bool{
		"for !ok() { time.Sleep(d) }":                                       true,
		"for wait.Sleep(ctx, d) == nil {}":                                  true,
		"for range 3 { wait.Sleep(ctx, d) }":                                true,
		"for range time.Tick(d) {}":                                         true,
		"select { case <-ctx.Done(): ; case <-time.After(d): }":             true,
		"t := time.NewTimer(d); <-t.C":                                      true,
		"select { case <-ctx.Done(): ; case <-c: ; case <-time.After(d): }": false,
		"wait.Sleep(ctx, d)":                                                false,
		"for range wait.Every(d).Attempts(ctx) {}":                          false,
	} {
		function, err := parser.ParseExpr("func() {" + body + "}")
		if err != nil {
			t.Fatal(err)
		}
		if got := waitsByHand(function); got != want {
			t.Errorf("%s: %v, want %v", body, got, want)
		}
	}
}

// waitsByHand reports whether a function calls time.Sleep, calls wait.Sleep in a loop, or uses a timer without also
// selecting on an event.
func waitsByHand(function ast.Node) bool {
	awaitsEvents := false
	for n := range ast.Preorder(function) {
		switch n := n.(type) {
		case *ast.ForStmt, *ast.RangeStmt:
			if containsCall(n, "wait.Sleep") {
				return true
			}
		case *ast.SelectStmt:
			awaitsEvents = awaitsEvents || channelsBesideContexts(n) > 1
		}
	}
	usesTimer := containsCall(function, "time.After", "time.NewTimer", "time.NewTicker", "time.Tick")
	return containsCall(function, "time.Sleep") || (usesTimer && !awaitsEvents)
}

func channelsBesideContexts(s *ast.SelectStmt) int {
	count := 0
	for _, clause := range s.Body.List {
		operation := clause.(*ast.CommClause).Comm
		receive, ok := operation.(*ast.ExprStmt)
		isContext := ok && strings.HasSuffix(types.ExprString(receive.X), ".Done()")
		if operation != nil && !isContext {
			count++
		}
	}
	return count
}

func containsCall(root ast.Node, names ...string) bool {
	for n := range ast.Preorder(root) {
		call, ok := n.(*ast.CallExpr)
		if ok && slices.Contains(names, types.ExprString(call.Fun)) {
			return true
		}
	}
	return false
}
