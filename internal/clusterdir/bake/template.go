package bake

import (
	"cmp"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"

	"github.com/hashicorp/hcl/v2"
	"github.com/hashicorp/hcl/v2/hclsyntax"
	"github.com/zclconf/go-cty/cty"
	"github.com/zclconf/go-cty/cty/convert"
	"github.com/zclconf/go-cty/cty/function"
	"github.com/zclconf/go-cty/cty/function/stdlib"
	"github.com/zclconf/go-cty/cty/gocty"

	"github.com/strongroom/strongroom/internal/base/atomicfile"
	"github.com/strongroom/strongroom/internal/base/hcldepth"
	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/base/text"
	"github.com/strongroom/strongroom/internal/clusterdir"
)

const (
	maxTemplateSize = 1 << 20
	versionVariable = "image_version"
)

// template is the HCL in [clusterdir.TemplateDir], evaluated as far as that is possible without Packer.
type template struct {
	dir    clusterdir.Directory
	files  map[string][]byte // by path
	blocks hclsyntax.Blocks
	// definitions are the expressions behind names such as "var.mirror" and "local.packages".
	definitions map[string]hclsyntax.Expression
	scope       *hcl.EvalContext
	budget      hcldepth.Budget
	outside     outside
}

// readTemplate behaves as if the input of [outside] that withheld names were missing. That may be empty.
func readTemplate(dir clusterdir.Directory, withheld string) (*template, error) {
	entries, err := os.ReadDir(dir.Path(clusterdir.TemplateDir))
	if err != nil {
		return nil, hints.With(fmt.Errorf("read the Packer template: %w", err), "restore it from version control")
	}
	t := &template{dir: dir, files: map[string][]byte{}, definitions: map[string]hclsyntax.Expression{}, outside: outside{withheld: withheld}}
	assigned := hclsyntax.Attributes{}
	for _, entry := range entries {
		path := dir.Path(clusterdir.TemplateDir + "/" + entry.Name())
		if strings.HasSuffix(path, ".pkr.json") || strings.HasSuffix(path, ".auto.pkrvars.json") {
			return nil, hints.With(fmt.Errorf("%s is JSON, which only Packer would read", path), "write it in HCL")
		}
		isHCL := strings.HasSuffix(path, ".pkr.hcl") || strings.HasSuffix(path, ".auto.pkrvars.hcl")
		isEmacsLock := strings.HasPrefix(entry.Name(), ".#")
		if !isHCL || isEmacsLock {
			continue
		}
		t.files[path], err = text.ReadFileUpTo(path, maxTemplateSize)
		if err != nil {
			return nil, err
		}
		body, err := t.budget.Parse(t.files[path], path)
		if err != nil {
			return nil, err
		}
		t.blocks = append(t.blocks, body.Blocks...)
		maps.Copy(assigned, body.Attributes)
	}
	t.define(assigned)
	if err := t.evaluate(); err != nil {
		return nil, err
	}
	return t, nil
}

// define collects locals and variables. As in Packer, a file of variables overrides the environment, which overrides a default.
func (t *template) define(assigned hclsyntax.Attributes) {
	for _, b := range t.blocks {
		if b.Type == "locals" {
			for name, a := range b.Body.Attributes {
				t.definitions["local."+name] = a.Expr
			}
		}
		if b.Type != "variable" || len(b.Labels) != 1 || b.Labels[0] == versionVariable {
			continue
		}
		name := b.Labels[0]
		if a := b.Body.Attributes["default"]; a != nil {
			t.definitions["var."+name] = a.Expr
		}
		if value, set := t.outside.lookupEnv("PKR_VAR_" + name); set {
			t.definitions["var."+name] = &hclsyntax.LiteralValueExpr{Val: cty.StringVal(value)}
		}
		if a := assigned[name]; a != nil {
			t.definitions["var."+name] = a.Expr
		}
	}
}

// evaluate fills the scope. Definitions may refer to each other in any order, and those that only Packer knows stay out.
func (t *template) evaluate() error {
	t.scope = &hcl.EvalContext{
		Variables: map[string]cty.Value{"path": cty.ObjectVal(map[string]cty.Value{"root": cty.StringVal(clusterdir.TemplateDir)})},
		Functions: map[string]function.Function{
			"file":   t.textFunction(t.readText),
			"env":    t.textFunction(t.readEnv),
			"concat": stdlib.ConcatFunc, "join": t.joinFunction(), "merge": stdlib.MergeFunc, "trimspace": stdlib.TrimSpaceFunc,
		},
	}
	values := map[string]map[string]cty.Value{"var": {}, "local": {}}
	pending := maps.Clone(t.definitions)
	for progress := true; progress; {
		progress = false
		for reference, expression := range pending {
			value, wrong := t.budget.Value(expression, t.scope)
			if err := t.budget.Err(); err != nil {
				return fmt.Errorf("%s:%d: %s: %w", expression.Range().Filename, expression.Range().Start.Line, reference, err)
			}
			if wrong.HasErrors() {
				continue
			}
			kind, name, _ := strings.Cut(reference, ".")
			values[kind][name] = value
			t.scope.Variables[kind] = cty.ObjectVal(values[kind])
			delete(pending, reference)
			progress = true
			_ = t.budget.Spend(len(values[kind])) // That was a copy of them all. The next evaluation reports an excess.
		}
	}
	return nil
}

// joinFunction pays for the separators in advance, because it repeats them.
func (t *template) joinFunction() function.Function {
	return function.New(&function.Spec{
		Params:   stdlib.JoinFunc.Params(),
		VarParam: stdlib.JoinFunc.VarParam(),
		Type:     function.StaticReturnType(cty.String),
		Impl: func(arguments []cty.Value, _ cty.Type) (cty.Value, error) {
			separator := arguments[0].AsString()
			for _, list := range arguments[1:] {
				if err := t.budget.Spend(len(separator) * list.LengthInt()); err != nil {
					return cty.NilVal, err
				}
			}
			return stdlib.JoinFunc.Call(arguments)
		},
	})
}

func (t *template) textFunction(call func(string) (string, error)) function.Function {
	return function.New(&function.Spec{
		Params: []function.Parameter{{Type: cty.String}},
		Type:   function.StaticReturnType(cty.String),
		Impl: func(arguments []cty.Value, _ cty.Type) (cty.Value, error) {
			if err := t.budget.Err(); err != nil {
				return cty.NilVal, err
			}
			result, err := call(arguments[0].AsString())
			return cty.StringVal(result), cmp.Or(err, t.budget.Spend(len(result)))
		},
	})
}

// readEnv is Packer's function env.
func (t *template) readEnv(name string) (string, error) {
	value, _ := t.outside.lookupEnv(name)
	return value, nil
}

// readText is Packer's function file, whose paths begin at the template.
func (t *template) readText(name string) (string, error) {
	if !filepath.IsAbs(name) {
		name = t.dir.Path(clusterdir.TemplateDir + "/" + name)
	} else if !t.outside.use(name) {
		return "", fs.ErrNotExist
	}
	content, err := text.ReadFileUpTo(name, maxTemplateSize)
	return string(content), err
}

// locate returns the path of a file that an attribute names. Packer runs in the cluster's directory.
func (t *template) locate(name string) string {
	if name == "" {
		return ""
	}
	if filepath.IsAbs(name) {
		t.outside.located = append(t.outside.located, name)
		return name
	}
	return t.dir.Path(name)
}

// reference returns the first two names of a traversal, such as "var.mirror".
func reference(traversal hcl.Traversal) string {
	if len(traversal) < 2 {
		return ""
	}
	attribute, _ := traversal[1].(hcl.TraverseAttr)
	return traversal.RootName() + "." + attribute.Name
}

// literal returns the place of the string that gives an attribute its value, directly or through a variable or a local.
func (t *template) literal(a *hclsyntax.Attribute) (hcl.Range, error) {
	expression := a.Expr
	if name, isName := expression.(*hclsyntax.ScopeTraversalExpr); isName {
		expression = t.definitions[reference(name.Traversal)]
	}
	if quoted, isQuoted := expression.(*hclsyntax.TemplateExpr); isQuoted && quoted.IsStringLiteral() {
		return quoted.Range(), nil
	}
	return hcl.Range{}, hints.With(fmt.Errorf("%s: up cannot change %s, because it is computed", a.NameRange, a.Name),
		"write its value in quotes")
}

// rewrite gives an attribute another value, and leaves the rest of its file as it is.
func (t *template) rewrite(a *hclsyntax.Attribute, value string, files *atomicfile.Group) error {
	place, err := t.literal(a)
	if err != nil {
		return err
	}
	old := t.files[place.Filename]
	content := slices.Concat(old[:place.Start.Byte], []byte(strconv.Quote(value)), old[place.End.Byte:])
	return files.WriteFile(place.Filename, content, 0o644)
}

// block reads the attributes of a block, and collects the mistakes.
type block struct {
	*hclsyntax.Body
	template *template
	mistakes *[]error
}

// all returns the blocks of a type whose labels begin with the given ones.
func (b block) all(kind string, labels ...string) (found []block) {
	for _, inner := range b.Blocks {
		if inner.Type == "dynamic" && slices.Contains(inner.Labels, kind) {
			b.refuse(inner.TypeRange, "up cannot read a dynamic block "+kind, "write each block out")
		}
		if inner.Type == kind && len(inner.Labels) >= len(labels) && slices.Equal(inner.Labels[:len(labels)], labels) {
			found = append(found, block{inner.Body, b.template, b.mistakes})
		}
	}
	return found
}

func (b block) refuse(place hcl.Range, problem, hint string) {
	*b.mistakes = append(*b.mistakes, hints.With(fmt.Errorf("%s:%d: %s", place.Filename, place.Start.Line, problem), hint))
}

// decode stores the value of an attribute in target, if the attribute is set.
func (b block) decode(name string, kind cty.Type, target any) {
	a := b.Attributes[name]
	if a == nil {
		return
	}
	value, wrong := b.template.budget.Value(a.Expr, b.template.scope)
	if wrong.HasErrors() {
		functions := strings.Join(slices.Sorted(maps.Keys(b.template.scope.Functions)), ", ")
		b.refuse(a.NameRange, name+": "+wrong[0].Detail,
			"up reads this attribute without Packer: use values, variables, locals and the functions "+functions)
		return
	}
	value, err := convert.Convert(value, kind)
	if err == nil && !value.IsNull() {
		err = gocty.FromCtyValue(value, target)
	}
	if err != nil {
		b.refuse(a.NameRange, name+": "+err.Error(), "write a "+kind.FriendlyName())
	}
}

func (b block) text(name string) (value string) {
	b.decode(name, cty.String, &value)
	return value
}

func (b block) flag(name string) (value bool) {
	b.decode(name, cty.Bool, &value)
	return value
}

func (b block) list(name string) (values []string) {
	b.decode(name, cty.List(cty.String), &values)
	return values
}

func (b block) path(name string) string { return b.template.locate(b.text(name)) }

func (b block) paths(name string) (paths []string) {
	for _, value := range b.list(name) {
		paths = append(paths, b.template.locate(value))
	}
	return paths
}

// refersTo reports whether an attribute is a name that begins with a reference such as "var.mirror".
func (b block) refersTo(name, wanted string) bool {
	a := b.Attributes[name]
	if a == nil {
		return false
	}
	traversal, wrong := hcl.AbsTraversalForExpr(a.Expr)
	return !wrong.HasErrors() && reference(traversal) == wanted
}
