package conventions

import (
	"bytes"
	"encoding/json"
	"maps"
	"os"
	"path/filepath"
	"reflect"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/Azure/azure-sdk-for-go/sdk/resourcemanager/compute/armcompute/v6"
	"github.com/hashicorp/hcl/v2"
	"github.com/hashicorp/hcl/v2/hclsyntax"
	"github.com/zclconf/go-cty/cty"
	"github.com/zclconf/go-cty/cty/function"
	"github.com/zclconf/go-cty/cty/function/stdlib"
	ctyjson "github.com/zclconf/go-cty/cty/json"

	"github.com/strongroom/strongroom/internal/base/docstest"
	"github.com/strongroom/strongroom/internal/node"
)

// No test can apply the examples. This one evaluates them with the values of their README, and holds each block, attribute and reference against the
// schemas of the providers.
func TestExamples(t *testing.T) {
	known := readSchema(t)
	for _, cloud := range []string{"aws", "azure", "google"} {
		t.Run(cloud, func(t *testing.T) {
			e := &example{T: t, schema: known, directory: "../../examples/" + cloud, blocks: map[string]*hclsyntax.Block{}, locals: hclsyntax.Attributes{}, values: map[string]cty.Value{}, used: map[string]bool{}}
			e.load()
			for name, block := range e.blocks {
				switch block.Type {
				case "variable":
					e.variable(name)
				case "output":
					e.value(block.Body.Attributes["value"].Expr, nil)
				default:
					e.instances(name)
				}
			}
			for name, block := range e.blocks {
				if block.Type == "variable" && !e.used[name] {
					t.Errorf("%s is declared, and not used", name)
				}
			}
			if len(e.nodes) != 1 {
				t.Fatalf("%d templates of node.hcl were rendered", len(e.nodes))
			}
			if _, err := node.Parse("node.hcl", []byte(e.nodes[0]), node.Image{Server: "vault", ClusterPort: 8201}); err != nil {
				t.Errorf("%v\n%s", err, e.nodes[0])
			}
		})
	}
}

// schema has the attributes of each "resource TYPE", "data TYPE" and block in them, "resource TYPE.BLOCK", as in testdata/terraform-schema.txt.
type schema map[string]map[string]attribute

type attribute struct{ required, readOnly, block bool }

func readSchema(t *testing.T) schema {
	t.Helper()
	text, err := os.ReadFile("testdata/terraform-schema.txt")
	if err != nil {
		t.Fatal(err)
	}
	all := schema{}
	for line := range strings.Lines(string(text)) {
		name, attributes, ok := strings.Cut(strings.TrimSpace(line), ": ")
		if !ok || strings.HasPrefix(line, "#") {
			continue
		}
		all[name] = map[string]attribute{}
		for _, word := range strings.Fields(attributes) {
			all[name][strings.TrimRight(word, "!={}")] = attribute{strings.Contains(word, "!"), strings.HasSuffix(word, "="), strings.HasSuffix(word, "{}")}
		}
	}
	return all
}

// example is one directory of Terraform.
type example struct {
	*testing.T
	schema
	directory string
	blocks    map[string]*hclsyntax.Block // "resource TYPE.NAME", "data TYPE.NAME", "variable NAME", "output NAME"
	locals    hclsyntax.Attributes
	values    map[string]cty.Value // of variables; of resources and data sources, once they are evaluated
	used      map[string]bool      // variables
	nodes     []string             // rendered node.hcl
}

func (e *example) load() {
	files, err := filepath.Glob(e.directory + "/*.tf")
	if err != nil || len(files) != 3 {
		e.Fatal(files, err)
	}
	for _, file := range files {
		for _, block := range e.parse(file).Blocks {
			switch block.Type {
			case "terraform", "provider":
			case "locals":
				maps.Copy(e.locals, block.Body.Attributes)
			default:
				e.blocks[block.Type+" "+strings.Join(block.Labels, ".")] = block
			}
		}
	}
	readme, err := os.ReadFile(e.directory + "/README.md")
	if err != nil {
		e.Fatal(err)
	}
	for _, code := range (docstest.Page{Text: string(readme)}).Blocks() {
		if code.Language != "hcl" {
			continue
		}
		file, problems := hclsyntax.ParseConfig([]byte(code.Text), "terraform.tfvars", hcl.InitialPos)
		if problems.HasErrors() {
			e.Fatal(problems)
		}
		for name, a := range file.Body.(*hclsyntax.Body).Attributes {
			if e.blocks["variable "+name] == nil {
				e.Errorf("README.md sets %s, which is no variable", name)
			}
			e.values["variable "+name] = e.value(a.Expr, nil)
		}
	}
}

func (e *example) parse(file string) *hclsyntax.Body {
	text, err := os.ReadFile(file)
	if err != nil {
		e.Fatal(err)
	}
	parsed, problems := hclsyntax.ParseConfig(text, filepath.Base(file), hcl.InitialPos)
	if problems.HasErrors() {
		e.Fatal(problems)
	}
	return parsed.Body.(*hclsyntax.Body)
}

func (e *example) variable(name string) cty.Value {
	if v, ok := e.values[name]; ok {
		return v
	}
	block := e.blocks[name]
	if block == nil {
		e.Errorf("%s is not declared", name)
		return cty.DynamicVal
	}
	if standard := block.Body.Attributes["default"]; standard != nil {
		return e.value(standard.Expr, nil)
	}
	e.Errorf("README.md does not set %s", name)
	return cty.DynamicVal
}

// value evaluates an expression. scope has each, count, and what dynamic blocks iterate over.
func (e *example) value(expr hclsyntax.Expression, scope map[string]cty.Value) cty.Value {
	references := map[string]map[string]cty.Value{}
	sources := map[string]map[string]cty.Value{} // of data
	add := func(to map[string]map[string]cty.Value, group, name string, v cty.Value) {
		if to[group] == nil {
			to[group] = map[string]cty.Value{}
		}
		to[group][name] = v
	}
	for _, reference := range expr.Variables() {
		word := func(i int) string {
			if i < len(reference) {
				if a, ok := reference[i].(hcl.TraverseAttr); ok {
					return a.Name
				}
			}
			return ""
		}
		switch root := reference.RootName(); root {
		case "path":
			add(references, root, "module", cty.StringVal(e.directory))
		case "var":
			e.used["variable "+word(1)] = true
			add(references, root, word(1), e.variable("variable "+word(1)))
		case "local":
			if local := e.locals[word(1)]; local != nil {
				add(references, root, word(1), e.value(local.Expr, nil))
			}
		case "data":
			add(sources, word(1), word(2), e.instances("data "+word(1)+"."+word(2)))
		default:
			if _, ok := scope[root]; !ok {
				add(references, root, word(1), e.instances("resource "+root+"."+word(1)))
			}
		}
	}
	context := &hcl.EvalContext{Variables: maps.Clone(scope), Functions: e.functions()}
	if context.Variables == nil {
		context.Variables = map[string]cty.Value{}
	}
	for name, group := range references {
		context.Variables[name] = cty.ObjectVal(group)
	}
	data := map[string]cty.Value{}
	for name, group := range sources {
		data[name] = cty.ObjectVal(group)
	}
	context.Variables["data"] = cty.ObjectVal(data)
	v, problems := expr.Value(context)
	if problems.HasErrors() {
		e.Error(problems)
		return cty.DynamicVal
	}
	return v
}

// instances checks a resource or data source and returns its value: an object, or several with count or for_each.
func (e *example) instances(name string) cty.Value {
	if v, ok := e.values[name]; ok {
		return v
	}
	block := e.blocks[name]
	if block == nil {
		e.Errorf("there is no %s", name)
		return cty.DynamicVal
	}
	kind, _, _ := strings.Cut(name, ".")
	var v cty.Value
	if count := block.Body.Attributes["count"]; count != nil {
		n, _ := e.value(count.Expr, nil).AsBigFloat().Int64()
		var all []cty.Value
		for i := range n {
			all = append(all, e.object(kind, block.Body, map[string]cty.Value{"count": cty.ObjectVal(map[string]cty.Value{"index": cty.NumberIntVal(i)})}))
		}
		v = cty.TupleVal(all)
	} else if forEach := block.Body.Attributes["for_each"]; forEach != nil {
		all := map[string]cty.Value{}
		for i := e.value(forEach.Expr, nil).ElementIterator(); i.Next(); {
			key, each := i.Element()
			all[key.AsString()] = e.object(kind, block.Body, map[string]cty.Value{"each": cty.ObjectVal(map[string]cty.Value{"key": key, "value": each})})
		}
		v = cty.ObjectVal(all)
	} else {
		v = e.object(kind, block.Body, nil)
	}
	e.values[name] = v
	return v
}

// meta are arguments of Terraform's own, which every resource has.
var meta = []string{"count", "for_each", "depends_on", "lifecycle"}

// object checks a block against the schema, and returns its attributes. What the provider would add has a value of the right form.
func (e *example) object(kind string, body *hclsyntax.Body, scope map[string]cty.Value) cty.Value {
	known, ok := e.schema[kind]
	if !ok {
		e.Errorf("%s: unknown: %s. If it exists, run tools/terraform-schema", body.SrcRange, kind)
		return cty.DynamicVal
	}
	set := map[string]bool{}
	object := map[string]cty.Value{}
	for name, a := range body.Attributes {
		set[name] = true
		v := e.value(a.Expr, scope)
		if slices.Contains(meta, name) {
			continue
		}
		if k, ok := known[name]; !ok || k.readOnly || k.block {
			e.Errorf("%s: %s has no attribute %s that can be set", a.SrcRange, kind, name)
		}
		object[name] = v
	}
	for _, block := range body.Blocks {
		name, content, inner := block.Type, block.Body, scope
		if name == "dynamic" {
			name, content, inner = block.Labels[0], block.Body.Blocks[0].Body, maps.Clone(scope)
			if inner == nil {
				inner = map[string]cty.Value{}
			}
			for i := e.value(block.Body.Attributes["for_each"].Expr, scope).ElementIterator(); i.Next(); {
				key, each := i.Element()
				inner[name] = cty.ObjectVal(map[string]cty.Value{"key": key, "value": each})
			}
		}
		set[name] = true
		switch {
		case slices.Contains(meta, name):
		case !known[name].block:
			e.Errorf("%s: %s has no block %s", block.TypeRange, kind, name)
		default:
			e.object(kind+"."+name, content, inner)
		}
	}
	for name, k := range known {
		if k.required && !set[name] {
			e.Errorf("%s: %s requires %s", body.SrcRange, kind, name)
		}
		if _, ok := object[name]; !ok && !k.block {
			object[name] = provided(name)
		}
	}
	if kind == "resource azapi_resource" {
		e.checkScaleSet(object["body"])
	}
	return cty.ObjectVal(object)
}

// provided stands for an attribute that the provider sets.
func provided(name string) cty.Value {
	switch name {
	case "cidr_block", "ip_cidr_range":
		return cty.StringVal("10.1.2.0/24")
	case "address_prefixes":
		return cty.ListVal([]cty.Value{cty.StringVal("10.1.2.0/24")})
	}
	return cty.StringVal("example")
}

// checkScaleSet finds names in the body of a request that Azure's API does not have: its SDK drops them.
func (e *example) checkScaleSet(body cty.Value) {
	sent, err := ctyjson.Marshal(body, body.Type())
	if err != nil {
		e.Fatal(err)
	}
	var set armcompute.VirtualMachineScaleSet
	if err := json.Unmarshal(sent, &set); err != nil {
		e.Error(err)
		return
	}
	understood, err := json.Marshal(set)
	if err != nil {
		e.Fatal(err)
	}
	var want, got any
	if json.Unmarshal(sent, &want) != nil || json.Unmarshal(understood, &got) != nil || !reflect.DeepEqual(got, want) {
		e.Errorf("the scale set is\n%s\nand Azure understands\n%s", sent, understood)
	}
}

// functions are those of Terraform that the examples call.
func (e *example) functions() map[string]function.Function {
	same := function.New(&function.Spec{
		Params: []function.Parameter{{Name: "text", Type: cty.String}}, Type: function.StaticReturnType(cty.String),
		Impl: func(args []cty.Value, _ cty.Type) (cty.Value, error) { return args[0], nil },
	})
	all := map[string]function.Function{
		"concat": stdlib.ConcatFunc, "jsonencode": stdlib.JSONEncodeFunc, "keys": stdlib.KeysFunc, "length": stdlib.LengthFunc, "replace": stdlib.ReplaceFunc, "substr": stdlib.SubstrFunc,
		"toset": stdlib.MakeToFunc(cty.Set(cty.DynamicPseudoType)),
		// Their results are opaque.
		"base64encode": same, "base64decode": same, "sha256": same,
	}
	all["templatefile"] = function.New(&function.Spec{
		Params: []function.Parameter{{Name: "path", Type: cty.String}, {Name: "vars", Type: cty.DynamicPseudoType}}, Type: function.StaticReturnType(cty.String),
		Impl: func(args []cty.Value, _ cty.Type) (cty.Value, error) {
			text, err := e.render(args[0].AsString(), args[1].AsValueMap(), all)
			return cty.StringVal(text), err
		},
	})
	return all
}

func (e *example) render(path string, variables map[string]cty.Value, functions map[string]function.Function) (string, error) {
	text, err := os.ReadFile(path)
	if err != nil {
		return "", err
	}
	for name := range variables {
		if !regexp.MustCompile(`[{(]` + name + `[)}]|in ` + name + ` `).Match(text) {
			e.Errorf("node.hcl.tftpl does not use %s", name)
		}
	}
	template, problems := hclsyntax.ParseTemplate(text, filepath.Base(path), hcl.InitialPos)
	if problems.HasErrors() {
		return "", problems
	}
	v, problems := template.Value(&hcl.EvalContext{Variables: variables, Functions: functions})
	if problems.HasErrors() {
		return "", problems
	}
	e.nodes = append(e.nodes, v.AsString())
	return v.AsString(), nil
}

// The versions that the examples allow are those whose schema they are held against.
func TestExampleProviders(t *testing.T) {
	text, err := os.ReadFile("testdata/terraform-schema.txt")
	if err != nil {
		t.Fatal(err)
	}
	versions := regexp.MustCompile(`(?m)^# (\S+/\S+) (\d+(?:\.\d+)?)`).FindAllSubmatch(text, -1)
	if len(versions) != 5 {
		t.Fatalf("%q", versions)
	}
	for _, v := range versions {
		files, err := filepath.Glob("../../examples/*/main.tf")
		if err != nil {
			t.Fatal(err)
		}
		found := slices.ContainsFunc(files, func(file string) bool {
			source, err := os.ReadFile(file)
			return err == nil && regexp.MustCompile(`source  = "`+string(v[1])+`"\n +version = "~> `+regexp.QuoteMeta(string(v[2]))+`(\.0)?"`).Match(bytes.TrimSpace(source))
		})
		if !found {
			t.Errorf("no example has %s ~> %s", v[1], v[2])
		}
	}
}
