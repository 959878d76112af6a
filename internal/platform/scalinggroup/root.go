package scalinggroup

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"slices"
	"strings"

	"github.com/hashicorp/hcl/v2"
	"github.com/hashicorp/hcl/v2/hclsyntax"
	ctyjson "github.com/zclconf/go-cty/cty/json"

	"github.com/strongroom/strongroom/internal/base/digest"
	"github.com/strongroom/strongroom/internal/base/hcldepth"
	"github.com/strongroom/strongroom/internal/base/text"
	"github.com/strongroom/strongroom/internal/clusterdir"
	"github.com/strongroom/strongroom/internal/clusterdir/derived"
	"github.com/strongroom/strongroom/modules"
)

// RootFile is the file that init writes. People may add further files of Terraform beside it.
const RootFile = "main.tf"

const (
	maxFileSize  = 1 << 20
	sizeArgument = "node_count"
)

// Root is what can be read from a directory's Terraform files without Terraform: the plain values of the module. Those of
// the backend and of the providers have names such as "backend.bucket" and "aws.region".
type Root struct {
	values map[string]any // nil for an expression that only Terraform can evaluate
	// words is the text of the files without comments, layout and the number of nodes.
	words    []byte
	literals []string                 // the quoted strings of the files
	places   map[string]derived.Place // of the values
	// computed marks the arguments whose values come neither from the text nor from up.
	computed map[string]bool
	problems []error
}

func newRoot() *Root {
	return &Root{values: map[string]any{}, places: map[string]derived.Place{}, computed: map[string]bool{}}
}

func readRoot(dir clusterdir.Directory) (*Root, error) {
	root := newRoot()
	// Files of overrides are read again, because they win whatever their names are.
	for _, pattern := range []string{"[^.]*.tf", "override.tf", "[^.]*_override.tf", "[^.]*.tfvars"} {
		names, _ := fs.Glob(os.DirFS(string(dir)), pattern) // The patterns are valid.
		for _, name := range names {
			content, err := text.ReadFileUpTo(dir.Path(name), maxFileSize)
			if err != nil {
				return nil, err
			}
			if err := root.add(dir.Path(name), content); err != nil {
				return nil, err
			}
		}
	}
	return root, nil
}

func (r *Root) add(name string, content []byte) error {
	body, err := hcldepth.Parse(content, name)
	if err != nil {
		return err
	}
	var size hcl.Range
	for _, block := range body.Blocks {
		switch {
		case block.Type == "provider" && block.Body.Attributes["alias"] == nil:
			r.addProvider(block)
		case block.Type == "module" && slices.Equal(block.Labels, []string{"vault"}):
			r.addValues("", block)
			if argument := block.Body.Attributes[sizeArgument]; argument != nil {
				size = argument.Range()
			}
		case block.Type == "terraform":
			for _, inner := range block.Body.Blocks {
				r.addValues(inner.Type+".", inner)
			}
		}
	}
	r.words = append(r.words, wordsOf(content, size)...)
	r.literals = append(r.literals, literalsOf(content)...)
	return nil
}

// addProvider keeps providers apart, because people may add some whose arguments have the same names.
func (r *Root) addProvider(block *hclsyntax.Block) {
	r.addValues(strings.Join(block.Labels, ".")+".", block)
}

func (r *Root) addValues(prefix string, block *hclsyntax.Block) {
	for name, attribute := range block.Body.Attributes {
		value := plainValue(attribute.Expr)
		r.values[prefix+name] = value
		r.computed[prefix+name] = isComputed(attribute.Expr)
		r.places[prefix+name] = derived.Place{File: attribute.NameRange.Filename, Line: attribute.NameRange.Start.Line}
		fields, _ := value.(map[string]any)
		for field, inner := range fields {
			r.values[prefix+name+"."+field] = inner
		}
	}
}

func plainValue(expression hcl.Expression) (plain any) {
	value, problems := expression.Value(nil)
	if problems.HasErrors() {
		return nil
	}
	encoded, err := ctyjson.SimpleJSONValue{Value: value}.MarshalJSON()
	if err != nil || json.Unmarshal(encoded, &plain) != nil {
		return nil
	}
	return plain
}

func isComputed(expression hcl.Expression) bool {
	if _, problems := expression.Value(nil); !problems.HasErrors() {
		return false
	}
	isForeign := func(reference hcl.Traversal) bool {
		if reference.RootName() != "var" || len(reference) < 2 {
			return true
		}
		variable, _ := reference[1].(hcl.TraverseAttr)
		return variable.Name != "up"
	}
	references := expression.Variables()
	return len(references) == 0 || slices.ContainsFunc(references, isForeign)
}

// computedAmong returns those of some arguments that only Terraform can evaluate, sorted.
func (r *Root) computedAmong(names []string) []string {
	computed := slices.DeleteFunc(slices.Clone(names), func(name string) bool { return !r.computed[name] })
	slices.Sort(computed)
	return computed
}

// wordsOf returns HCL without its comments, its layout and one part.
func wordsOf(content []byte, without hcl.Range) []byte {
	var words []byte
	tokens, _ := hclsyntax.LexConfig(content, "", hcl.InitialPos) // The callers have parsed it.
	for _, token := range tokens {
		isLayout := token.Type == hclsyntax.TokenComment || token.Type == hclsyntax.TokenNewline
		if !isLayout && !without.ContainsOffset(token.Range.Start.Byte) {
			words = fmt.Appendf(words, "%q", bytes.ReplaceAll(token.Bytes, []byte("\r"), nil))
		}
	}
	return words
}

// inputs returns the digest of the root, and of the modules that this program would give it.
func (r *Root) inputs(module string) string {
	all := slices.Clone(r.words)
	for _, name := range moduleFiles(module) {
		content, _ := modules.Files.ReadFile(name) // It is embedded.
		all = append(all, content...)
	}
	return digest.Bytes(all)
}

// seal must keep its wording, because records contain it. The module's guard covers a key that is no plain value.
func (r *Root) seal() string {
	fields, isPlain := r.values["existing_key"].(map[string]any)
	if !isPlain {
		return "the module's key"
	}
	words := []string{"existing_key"}
	for _, name := range slices.Sorted(maps.Keys(fields)) {
		words = append(words, fmt.Sprintf("%s=%v", name, fields[name]))
	}
	return strings.Join(words, " ")
}

// Has reports whether an argument is set.
func (r *Root) Has(name string) bool {
	_, found := r.values[name]
	return found
}

// Text returns an argument that must be a string. Otherwise the directory cannot be opened.
func (r *Root) Text(name string) string { return argument[string](r, name, "text") }

// List is [Root.Text] for a list of strings.
func (r *Root) List(name string) []string { return texts(argument[[]any](r, name, "list")) }

// Map returns an argument that is a plain map, and is otherwise empty.
func (r *Root) Map(name string) map[string]string {
	fields, _ := r.values[name].(map[string]any)
	all := map[string]string{}
	for key, value := range fields {
		all[key] = fmt.Sprint(value)
	}
	return all
}

func texts(list []any) []string {
	var all []string
	for _, element := range list {
		all = append(all, fmt.Sprint(element))
	}
	return all
}

func argument[T any](r *Root, name, kind string) T {
	value, isPlain := r.values[name].(T)
	if !isPlain {
		r.problems = append(r.problems, fmt.Errorf("%s must be set to a plain %s, because up reads it without Terraform", name, kind))
	}
	return value
}

// ForCheck returns a provider's argument such as "aws.region", and passes it on to the check of the account.
func (r *Root) ForCheck(name string) string {
	_, variable, _ := strings.Cut(name, ".")
	value := r.Text(name)
	r.values[variable] = value
	return value
}

func (r *Root) err() error { return errors.Join(r.problems...) }
