package settings

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/strongroom/strongroom/internal/catalogue/secrets"
	"github.com/strongroom/strongroom/internal/vault/config"
)

// Read checks the content of the server block of node.hcl. It returns what is to be passed on to the server, and the
// problems in the order of their lines.
func (i Image) Read(items []config.Item) (*Block, []Problem) {
	return (&reader{image: i}).all(items)
}

// Verify checks a server's configuration. The settings of ours are left out, since their own controls verify them, and
// references are files by now.
func (i Image) Verify(items []config.Item) (*Block, []Problem) {
	return (&reader{image: i, inEffect: true}).all(items)
}

type reader struct {
	image    Image
	inEffect bool
	problems []Problem
}

// mostProblems limits the work for a file that is not a configuration at all.
const mostProblems = 100

func (r *reader) all(items []config.Item) (*Block, []Problem) {
	top := &Block{}
	r.body(top, items)
	r.relate(top)
	slices.SortStableFunc(r.problems, func(a, b Problem) int { return cmp.Compare(a.Line, b.Line) })
	return top, r.problems
}

// fail reports a problem whose text follows the name of the setting.
func (r *reader) fail(line int, name, hint, format string, args ...any) {
	r.problems = append(r.problems, Problem{
		Name: name, Line: line, Topic: Find(r.image.Server, name).Topic, Hint: hint,
		Text: name + " " + fmt.Sprintf(format, args...),
	})
}

func (r *reader) report(line int, p *Problem) {
	p.Line = line
	r.problems = append(r.problems, *p)
}

func (r *reader) body(in *Block, items []config.Item) {
	lines := map[string]int{}
	for _, item := range items {
		if len(r.problems) >= mostProblems && !r.inEffect {
			return
		}
		if in.Name == "" {
			item = labelled(item)
		}
		if !r.plainNames(in, item) {
			continue
		}
		if item.Block {
			r.block(in, item)
			continue
		}
		name := join(in.Name, strings.ToLower(strings.Join(item.Names, ".")))
		if first, twice := lines[name]; twice && !r.inEffect { // vault-config-single reports it
			r.fail(item.Line, name, "keep one of them", "is set twice, first at line %d", first)
			continue
		}
		lines[name] = item.Line
		r.value(in, name, item)
	}
}

// plainNames refuses a name that could be mistaken for several, or that would need quotes.
func (r *reader) plainNames(in *Block, item config.Item) bool {
	// The labels of an audit device or a plugin can be any text.
	if first := Find(r.image.Server, join(in.Name, strings.ToLower(item.Names[0]))); first.Class == Ours && item.Block {
		return true
	}
	for n, name := range item.Names {
		isStatus := (in.Name == Headers || n > 0) && status().MatchString(name)
		if !headerName().MatchString(name) && !isStatus {
			hint := "use letters, digits, dashes and underscores"
			if in.Name == Headers {
				_, hint = checkHeader("", "", nil)
			}
			r.fail(item.Line, cmp.Or(in.Name, "the configuration"), hint, "contains an invalid name")
			return false
		}
	}
	return true
}

// labelled returns a top-level block in its usual spelling. The servers also read old names, a label in a block of its
// own, and a label as the setting type. In a listener and in a lockout, that setting replaces the label.
func labelled(item config.Item) config.Item {
	kind := strings.ToLower(item.Names[0])
	kind = cmp.Or(map[string]string{"backend": "storage", "ha_backend": "ha_storage", "hsm": "seal", "kms": "seal"}[kind], kind)
	item.Names = append([]string{kind}, item.Names[1:]...)
	if !isLabelled(kind) || len(item.Names) > 2 || len(item.Names) == 2 && kind != "listener" && kind != "user_lockout" {
		return item
	}
	isType := func(inner config.Item) bool {
		return strings.EqualFold(inner.Names[0], "type") && len(inner.Values) == 1
	}
	for _, inner := range item.Items {
		if isType(inner) && inner.Values[0] != "" {
			item.Names = []string{kind, inner.Values[0]}
		}
	}
	item.Items = slices.DeleteFunc(slices.Clone(item.Items), isType)
	if len(item.Names) == 1 && len(item.Items) == 1 && item.Items[0].Block {
		item.Names, item.Items = append(item.Names, item.Items[0].Names...), item.Items[0].Items
		return labelled(item)
	}
	return item
}

func (r *reader) block(in *Block, item config.Item) {
	header := slices.Clone(item.Names)
	for i := range header {
		header[i] = strings.ToLower(header[i])
	}
	length := 1
	if in.Name == "" && isLabelled(header[0]) {
		if length = 2; len(header) < 2 {
			r.fail(item.Line, header[0], `write it as in: listener "tcp" { … }`, "needs a label")
			return
		}
	}
	name := join(in.Name, strings.Join(header[:length], "."))
	switch s := Find(r.image.Server, name); {
	case isBlock(name) && r.hasRows(name) || in.Name == Headers:
		if len(header) > length { // a { b { … } } can be written as a "b" { … }
			item.Items = []config.Item{{Names: item.Names[length:], Line: item.Line, Block: true, Items: item.Items}}
		}
		header = header[:length]
	case s.Class == Ours && r.inEffect && !strings.HasPrefix(s.Name, "storage") && s.Name != "ha_storage":
		return
	case s.Class == Ours || s.Class == Unsafe:
		r.report(item.Line, r.image.problem(s, name, refusal(s)))
		return
	case s.Class != Unknown:
		r.fail(item.Line, name, "write "+s.Type.Values, "is a setting, not a block")
		return
	case header[0] == "listener" && in.Name == "":
		r.fail(item.Line, name, `write it as in: listener "tcp" { … }`, "is a listener of an unknown type")
		return
	case header[0] == "user_lockout" && in.Name == "":
		r.fail(item.Line, name, "use all, approle, ldap or userpass", "is for an auth method without lockout")
		return
	default:
		name = join(in.Name, strings.Join(header, "."))
		if len(item.Items) == 0 {
			r.fail(item.Line, name, "remove it", "is unknown, and empty")
			return
		}
	}
	if first := in.Block(name); first != nil && name != Listener && !r.inEffect {
		r.fail(item.Line, name, "keep one of them, with all the settings that you need", "is there twice, first at line %d", first.Line)
		return
	}
	b := &Block{Name: name, Header: header, Line: item.Line}
	in.Blocks = append(in.Blocks, b)
	r.body(b, item.Items)
}

// containsSecret reports whether a text contains a token or a key of a known format.
func containsSecret(text string) bool {
	if len(text) < 20 { // each format is longer
		return false
	}
	found, _ := secrets.Summarize(strings.NewReader(text))
	return len(found.Shapes) > 0 || secrets.HasServerToken(text)
}

// hasRows reports whether the server has a block that is in the list of blocks.
func (r *reader) hasRows(block string) bool {
	return block != Consul || r.image.Server == "vault"
}

func (r *reader) value(in *Block, name string, item config.Item) {
	if isBlock(name) || in.Name == Headers || in.Name == "" && isLabelled(name) {
		r.fail(item.Line, name, "write its settings between { and }", "is a block, not a setting")
		return
	}
	v := r.image.Evaluate(name, item.Values)
	switch s := v.Setting; {
	case s.Class == Ours && r.inEffect, v.Harmless:
	case v.Problem != nil:
		r.report(item.Line, v.Problem)
	case !s.Type.Reference && containsSecret(strings.Join(v.Values, " ")):
		if !r.inEffect { // vault-config-secretless reports it
			r.fail(item.Line, name, "remove it and rotate it: node.hcl is not secret", "contains a secret")
		}
	default:
		value := &Value{
			Name: name, Key: strings.ToLower(item.Names[0]), Line: item.Line, Texts: v.Values,
			List: s.Type.List, Bare: s.Type.bare, Reference: s.Type.Reference, Secret: s.Type.Secret,
		}
		if s.Class == Unknown {
			value.List, value.Bare = item.List, item.Bare
		}
		if strings.HasPrefix(name, Headers+".") {
			value.Key = item.Names[0]
		}
		in.Values = append(in.Values, value)
	}
}
