package clusterdir

import (
	"bytes"
	"strings"
	"text/template"

	"github.com/hashicorp/hcl/v2/hclwrite"
	"github.com/zclconf/go-cty/cty"
)

// RenderHCL executes a template, and formats the result. The template must pass all text of users through the function
// "string" or "list", so that it stays text.
func RenderHCL(source string, data any) ([]byte, error) {
	t, err := template.New("").Funcs(template.FuncMap{"string": hclString, "list": HCLList}).Parse(source)
	if err != nil {
		return nil, err
	}
	var rendered bytes.Buffer
	if err := t.Execute(&rendered, data); err != nil {
		return nil, err
	}
	return hclwrite.Format(rendered.Bytes()), nil
}

func hclString(value string) string {
	return string(hclwrite.TokensForValue(cty.StringVal(value)).Bytes())
}

// HCLList returns a list of strings as HCL.
func HCLList(values []string) string {
	var quoted []string
	for _, value := range values {
		quoted = append(quoted, hclString(value))
	}
	return "[" + strings.Join(quoted, ", ") + "]"
}
