package conventions

import (
	"go/ast"
	"go/token"
	"go/types"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/strongroom/strongroom/internal/testkit/sourcetest"
)

// foreignWording is what other programs write, and what some message of ours happens to contain too.
var foreignWording = []string{
	"json: ", "json: unknown field ", "unknown field", "yaml: ", // the decoders
	"certificate", "remote error: ", "tls: ", // crypto/tls
	"not a directory",                     // the kernel; a capture stores its errors as text
	"no space left",                       // the kernel, through the server
	"already in use", "permission denied", // Vault
	"Signature expired", "delet", // AWS
	"-upgrade",         // Terraform
	"guest-shutdown",   // QEMU
	"refused",          // gVisor
	"the evidence is ", // the procedures of the catalogue, which reports store
	"[redacted]",       // a marker, and no wording
}

var (
	messageName = regexp.MustCompile(`(?i)(error|message|problem|reason|hint|detail|sentence)(\(\w*\)|\.text)?$`)
	textSearch  = regexp.MustCompile(`^strings\.(Contains|Index|Cut|(Has|Cut|Trim)(Prefix|Suffix)|Replace|ReplaceAll)$`)
	hasWord     = regexp.MustCompile(`[a-z]{3}`)
)

// Other programs offer only their text. Our own code has typed errors and fields, and agent/operator/known.go
// interprets the texts of nodes.
func TestNoCodeSearchesOurOwnMessages(t *testing.T) {
	source := sourcetest.Load(t, "imagebuild", "hostcheck")
	searched := map[token.Position]string{}
	var texts []sourcetest.Text
	for _, file := range source.Files {
		texts = append(texts, source.Texts(file)...)
		for n := range ast.Preorder(file) {
			for _, pattern := range patternsForMessages(source, n) {
				searched[source.Position(pattern)] = source.Constant(pattern)
			}
		}
	}
	for at, pattern := range searched {
		if !hasWord.MatchString(pattern) || slices.Contains(foreignWording, pattern) {
			continue
		}
		writes := func(text sourcetest.Text) bool {
			return strings.Contains(text.Value, pattern) && searched[text.At] == ""
		}
		if i := slices.IndexFunc(texts, writes); i >= 0 {
			t.Errorf("%s searches a message for %q, which %s writes: use a typed error or a field", at, pattern, texts[i].At)
		}
	}
}

// patternsForMessages returns what an expression compares with a message, or replaces in it.
func patternsForMessages(source *sourcetest.Source, n ast.Node) []ast.Expr {
	isMessage := func(e ast.Expr) bool { return messageName.MatchString(types.ExprString(e)) }
	switch n := n.(type) {
	case *ast.BinaryExpr:
		_, isLiteral := n.Y.(*ast.BasicLit) // A constant that both sides share is a value, and may be reworded.
		if (n.Op == token.EQL || n.Op == token.NEQ) && isLiteral && isMessage(n.X) {
			return []ast.Expr{n.Y}
		}
	case *ast.CallExpr:
		callee := source.Callee(n)
		if textSearch.MatchString(callee) && isMessage(n.Args[0]) {
			return n.Args[1:2]
		}
		if callee == "strings.NewReplacer" {
			isOneWord := func(e ast.Expr) bool { return len(strings.Fields(source.Constant(e))) < 2 }
			return slices.DeleteFunc(slices.Clone(n.Args), isOneWord)
		}
	}
	return nil
}
